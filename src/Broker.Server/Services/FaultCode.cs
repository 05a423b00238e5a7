using Broker.Protocol;
using Broker.Server.Partitions;

namespace Broker.Server.Services;

/// <summary>
/// Maps partition faults to Kafka error codes. Clients read NOT_LEADER_OR_FOLLOWER and KAFKA_STORAGE_ERROR as "not
/// written", so a batch that may have been written never gets either. A busy partition returns NOT_ENOUGH_REPLICAS, the
/// one code that every client reads as "not written, retry later".
/// </summary>
internal static class FaultCode
{
    public static ErrorCode OfProduce(PartitionFault fault) => fault switch
    {
        PartitionFault.None => ErrorCode.None,
        PartitionFault.NotLeader or PartitionFault.LeaderNotReady or PartitionFault.Quarantined
            or PartitionFault.Stopping or PartitionFault.FencedEpoch or PartitionFault.UnknownEpoch =>
            ErrorCode.NotLeaderOrFollower,
        PartitionFault.TimedOut => ErrorCode.RequestTimedOut,
        PartitionFault.NotEnoughReplicas or PartitionFault.Busy => ErrorCode.NotEnoughReplicas,
        PartitionFault.NotEnoughReplicasAfterAppend => ErrorCode.NotEnoughReplicasAfterAppend,
        PartitionFault.Storage => ErrorCode.KafkaStorageError,
        PartitionFault.CorruptBatch => ErrorCode.CorruptMessage,
        PartitionFault.BacklogFull => ErrorCode.PolicyViolation,
        PartitionFault.InvalidRecord => ErrorCode.InvalidRecord,
        PartitionFault.BatchTooLarge => ErrorCode.MessageTooLarge,
        PartitionFault.InvalidTimestamp => ErrorCode.InvalidTimestamp,
        PartitionFault.OutOfOrderSequence => ErrorCode.OutOfOrderSequenceNumber,
        PartitionFault.InvalidProducerEpoch => ErrorCode.InvalidProducerEpoch,
        PartitionFault.NotOfTransaction => ErrorCode.InvalidTxnState,
        PartitionFault.UnknownTransaction => ErrorCode.InvalidProducerIdMapping,
        PartitionFault.OverBudget => ErrorCode.PolicyViolation,
        PartitionFault.UnknownProducer => ErrorCode.UnknownProducerId,
        PartitionFault.Unsupported => ErrorCode.UnsupportedForMessageFormat,
        _ => ErrorCode.UnknownServerError,
    };

    public static ErrorCode OfRead(PartitionFault fault) => fault switch
    {
        PartitionFault.None => ErrorCode.None,
        PartitionFault.FencedEpoch => ErrorCode.FencedLeaderEpoch,
        PartitionFault.UnknownEpoch => ErrorCode.UnknownLeaderEpoch,
        PartitionFault.OffsetOutOfRange => ErrorCode.OffsetOutOfRange,
        PartitionFault.OffsetNotAvailable => ErrorCode.OffsetNotAvailable,
        PartitionFault.Storage or PartitionFault.RemoteUnavailable => ErrorCode.KafkaStorageError,
        PartitionFault.TimedOut => ErrorCode.RequestTimedOut,
        PartitionFault.Unsupported => ErrorCode.UnsupportedForMessageFormat,
        PartitionFault.CorruptBatch or PartitionFault.RemoteCorrupt => ErrorCode.CorruptMessage,
        _ => ErrorCode.NotLeaderOrFollower,
    };

    public static ErrorCode OfDelete(PartitionFault fault) => fault switch
    {
        PartitionFault.None => ErrorCode.None,
        PartitionFault.OffsetOutOfRange => ErrorCode.OffsetOutOfRange,
        PartitionFault.Policy => ErrorCode.PolicyViolation,
        PartitionFault.TimedOut => ErrorCode.RequestTimedOut,
        PartitionFault.Busy => ErrorCode.ThrottlingQuotaExceeded,
        _ => ErrorCode.NotLeaderOrFollower,
    };
}
