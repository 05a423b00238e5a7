using Broker.Protocol;
using Broker.Server.Partitions;

namespace Broker.Server.Groups;

/// <summary>Maps a partition's refusal of a transactional offset commit to the client's error code.</summary>
internal static class TransactionFault
{
    public static ErrorCode OfOffsets(PartitionFault fault) => fault switch
    {
        PartitionFault.None => ErrorCode.None,
        PartitionFault.InvalidProducerEpoch => ErrorCode.InvalidProducerEpoch,
        PartitionFault.NotOfTransaction => ErrorCode.InvalidTxnState,
        PartitionFault.UnknownTransaction => ErrorCode.InvalidProducerIdMapping,
        PartitionFault.NotLeader => ErrorCode.NotCoordinator,
        PartitionFault.OverBudget => ErrorCode.PolicyViolation,
        _ => ErrorCode.CoordinatorNotAvailable,
    };
}
