using Broker.Protocol;

namespace Broker.Server.Handlers.Transactions;

/// <summary>Versions before 2 of the transaction APIs report a fenced producer with an older code.</summary>
internal static class FencingCode
{
    public static ErrorCode Known(ErrorCode error, short version) =>
        error == ErrorCode.ProducerFenced && version < 2 ? ErrorCode.InvalidProducerEpoch : error;
}
