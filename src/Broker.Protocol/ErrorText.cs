using System.Collections.Frozen;
using System.Globalization;
using System.Text;
using Broker.Model;

namespace Broker.Protocol;

/// <summary>Error codes in words: Kafka's spelling of the name, and a sentence for those that people meet.</summary>
internal static class ErrorText
{
    private static readonly FrozenDictionary<ErrorCode, string> Names =
        Enum.GetValues<ErrorCode>().ToFrozenDictionary(code => code, code => UpperSnake(code.ToString()));

    /// <summary>As Kafka's documentation and tools write it: NOT_LEADER_OR_FOLLOWER.</summary>
    public static string NameOf(ErrorCode code) =>
        Names.TryGetValue(code, out string? name) ? name : ((short)code).ToString(CultureInfo.InvariantCulture);

    public static string NameOf(RefusalReason reason) => UpperSnake($"{reason}");

    /// <summary>
    /// A short sentence for an answer that has room for one; the name where nothing more is to be said.
    /// </summary>
    public static string MessageFor(ErrorCode code) => code switch
    {
        ErrorCode.UnknownServerError => "The broker hit an unexpected error; see its log.",
        ErrorCode.OffsetOutOfRange => "The offset is out of range for the partition.",
        ErrorCode.CorruptMessage => "The record batch is corrupt: its checksum or format is invalid.",
        ErrorCode.UnknownTopicOrPartition => "The topic or partition does not exist.",
        ErrorCode.LeaderNotAvailable => "The partition has no leader at the moment.",
        ErrorCode.NotLeaderOrFollower => "This broker is not the partition leader.",
        ErrorCode.RequestTimedOut => "The request timed out.",
        ErrorCode.MessageTooLarge => "The record batch is larger than the topic's max.message.bytes.",
        ErrorCode.CoordinatorLoadInProgress => "The coordinator is still loading; retry.",
        ErrorCode.CoordinatorNotAvailable => "The coordinator is not available; retry.",
        ErrorCode.NotCoordinator => "This broker is not the coordinator.",
        ErrorCode.InvalidTopicException => "The topic name is invalid.",
        ErrorCode.NotEnoughReplicas => "The ISR is smaller than min.insync.replicas; nothing was written.",
        ErrorCode.NotEnoughReplicasAfterAppend => "Written, but to fewer replicas than min.insync.replicas.",
        ErrorCode.InvalidRequiredAcks => "acks must be 0, 1 or -1 (all).",
        ErrorCode.InvalidTimestamp => "A timestamp is out of the topic's allowed range.",
        ErrorCode.UnsupportedVersion => "This API version is not supported.",
        ErrorCode.TopicAlreadyExists => "The topic already exists.",
        ErrorCode.InvalidPartitions => "The number of partitions is invalid.",
        ErrorCode.InvalidReplicationFactor => "The replication factor is invalid or exceeds the live brokers.",
        ErrorCode.InvalidReplicaAssignment => "The replica assignment is invalid.",
        ErrorCode.InvalidConfig => "A configuration value is invalid.",
        ErrorCode.NotController => "The metadata quorum has no available leader; retry.",
        ErrorCode.InvalidRequest => "The request is invalid.",
        ErrorCode.UnsupportedForMessageFormat => "Only record batches of format 2 are accepted.",
        ErrorCode.PolicyViolation => "A protection or a limit of this cluster does not allow the request.",
        ErrorCode.OutOfOrderSequenceNumber => "The producer's sequence number is out of order.",
        ErrorCode.DuplicateSequenceNumber => "A batch with this sequence number was already written.",
        ErrorCode.InvalidProducerEpoch => "The producer was fenced by a newer epoch.",
        ErrorCode.TopicAuthorizationFailed =>
            "This user is not authorized for the operation on the topic. Check the ACLs.",
        ErrorCode.GroupAuthorizationFailed =>
            "This user is not authorized for the operation on the group. Check the ACLs.",
        ErrorCode.ClusterAuthorizationFailed =>
            "This user is not authorized for the operation on the cluster. Check the ACLs.",
        ErrorCode.TransactionalIdAuthorizationFailed =>
            "This user is not authorized for the operation on the transactional id. Check the ACLs.",
        ErrorCode.KafkaStorageError =>
            "The broker is out of disk space, had a disk error or cannot read remote storage; nothing was written.",
        ErrorCode.UnknownProducerId => "The producer id is unknown.",
        ErrorCode.FencedLeaderEpoch => "The leader epoch in the request is older than the partition's.",
        ErrorCode.UnknownLeaderEpoch => "The leader epoch in the request is newer than the broker's.",
        ErrorCode.UnsupportedCompressionType => "This API version does not support the compression codec.",
        ErrorCode.OffsetNotAvailable => "The leader was just elected and does not know its high watermark yet.",
        ErrorCode.InvalidRecord => "A record in the batch is invalid.",
        ErrorCode.ThrottlingQuotaExceeded => "A quota was exceeded; retry later.",
        ErrorCode.NonEmptyGroup => "The group has members.",
        ErrorCode.GroupSubscribedToTopic => "A member of the group is subscribed to the topic; stop it first.",
        ErrorCode.GroupIdNotFound => "The group does not exist.",
        ErrorCode.TransactionalIdNotFound =>
            "The transactional id was never used, or has expired; `broker transaction list` shows those that exist.",
        ErrorCode.ProducerFenced => "A newer producer with the same transactional id has fenced this one.",
        ErrorCode.InvalidProducerIdMapping => "The producer id has expired, or is not that of the transactional id.",
        ErrorCode.InvalidTxnState => "The state of the transaction does not allow the request.",
        ErrorCode.ConcurrentTransactions => "The previous transaction of this id is still being completed; retry.",
        ErrorCode.UnknownMemberId => "The group has no member with this id.",
        ErrorCode.RebalanceInProgress => "The group is rebalancing; retry.",
        ErrorCode.NoReassignmentInProgress => "The partition is not being reassigned.",
        ErrorCode.SecurityDisabled => "The cluster has no authorizer, so it has no ACLs.",
        ErrorCode.UnknownTopicId => "The topic id does not exist.",
        ErrorCode.InvalidRecordState =>
            "This consumer does not hold the record's lock: it expired, or the record was already acknowledged.",
        ErrorCode.ShareSessionNotFound => "The share session does not exist; open a new one.",
        ErrorCode.InvalidShareSessionEpoch => "The share session epoch is out of sequence; open a new session.",
        ErrorCode.ShareSessionLimitReached => "The broker has reached group.share.max.share.sessions.",
        _ => NameOf(code),
    };

    private static string UpperSnake(string name)
    {
        var text = new StringBuilder(name.Length + 8);
        foreach (char letter in name)
        {
            if (char.IsUpper(letter) && text.Length > 0)
                text.Append('_');
            text.Append(char.ToUpperInvariant(letter));
        }

        return text.ToString();
    }
}
