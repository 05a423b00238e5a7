using Broker.Protocol;
using Broker.Server.Partitions.Transactions;

namespace Broker.Server.Transactions.Verifying;

/// <summary>The coordinator's response to a verification request.</summary>
/// <param name="Error">Kafka's error code; 0 if the write may proceed.</param>
internal sealed record VerificationReply(short Error, long Number, int CoordinatorEpoch)
{
    public PriorTransaction? Prior { get; init; }

    public static VerificationReply Refuse(ErrorCode error) => new((short)error, -1, -1);
}
