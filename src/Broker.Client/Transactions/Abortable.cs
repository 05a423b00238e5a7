using Broker.Protocol;

namespace Broker.Client.Transactions;

/// <summary>The errors after which a transaction may succeed if it is aborted and repeated.</summary>
internal static class Abortable
{
    public static bool Is(ErrorCode code) => code is
        ErrorCode.IllegalGeneration or ErrorCode.UnknownMemberId or ErrorCode.RebalanceInProgress
        or ErrorCode.StaleMemberEpoch or ErrorCode.FencedMemberEpoch or ErrorCode.TransactionAbortable
        or ErrorCode.InvalidProducerEpoch or ErrorCode.ProducerFenced or ErrorCode.InvalidTxnState
        or ErrorCode.InvalidProducerIdMapping or ErrorCode.OutOfOrderSequenceNumber or ErrorCode.UnknownProducerId;
}
