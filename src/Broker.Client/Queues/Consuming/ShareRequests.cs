using Broker.Protocol.Messages;

namespace Broker.Client.Queues.Consuming;

/// <summary>Builds the requests of a share session.</summary>
internal static class ShareRequests
{
    // From this demand on, the broker may round it to whole batches.
    private const int WholeBatchesFrom = 500;
    private const sbyte BatchOptimized = 0;
    private const sbyte RecordLimit = 1;

    public static ShareFetchRequest Fetch(QueueState state, int epoch, int records, TimeSpan wait) => new()
    {
        GroupId = state.GroupId,
        MemberId = state.MemberId,
        ShareSessionEpoch = epoch,
        MaxWaitMs = (int)wait.TotalMilliseconds,
        MinBytes = 1,
        MaxBytes = state.Settings.MaxBytes,
        MaxRecords = records,
        BatchSize = records,
        IncludePolicy = true,
        DefaultToEarliest = state.Settings.DefaultToEarliest,
        Selector = state.Settings.Selector,
        MovesLocks = true,
        IsExclusive = state.Settings.Exclusive,
        ShareAcquireMode = records >= WholeBatchesFrom && state.Demand.Loops > 0 && state.Settings.MaxPrefetch > 0
            ? BatchOptimized
            : RecordLimit,
    };

    /// <summary>Lists all records that are held in the partitions, and adds those to the session.</summary>
    public static ShareFetchRequest Claim(QueueState state, int epoch, SessionPartition[] partitions)
    {
        ShareFetchRequest request = Fetch(state, epoch, 0, TimeSpan.Zero);
        request.ClaimsLocks = true;
        foreach (var byTopic in partitions.GroupBy(each => each.Topic))
        {
            var topic = request.Topics.Add();
            topic.TopicId = byTopic.Key;
            foreach (SessionPartition partition in byTopic)
            {
                var claimed = topic.Partitions.Add();
                (claimed.PartitionIndex, partition.IsInSession) = (partition.Name.Partition, true);
                foreach (RecordLock record in partition.Held.OrderBy(each => each.First))
                {
                    if (claimed.HeldRecords.Count == 0 || claimed.HeldRecords[^1].LastOffset + 1 != record.First)
                        claimed.HeldRecords.Add().FirstOffset = record.First;
                    claimed.HeldRecords[^1].LastOffset = record.Last;
                }
            }
        }

        return request;
    }

    /// <summary>Adds the partitions that are not in the session to it, and removes the others.</summary>
    public static void Toggle(ShareFetchRequest request, IEnumerable<SessionPartition> partitions)
    {
        foreach (var group in partitions.GroupBy(each => (each.Topic, each.IsInSession)))
        {
            if (group.Key.IsInSession)
                request.ForgottenTopicsData.Add().TopicId = group.Key.Topic;
            else
                request.Topics.Add().TopicId = group.Key.Topic;
            foreach (SessionPartition partition in group)
            {
                if (partition.IsInSession)
                    request.ForgottenTopicsData[^1].Partitions.Add(partition.Name.Partition);
                else
                    request.Topics[^1].Partitions.Add().PartitionIndex = partition.Name.Partition;
                partition.IsInSession = !partition.IsInSession;
            }
        }
    }

    /// <param name="sent">A sorted, non-empty list for each partition, all of the same transaction or none.</param>
    public static ShareAcknowledgeRequest Acknowledge(
        QueueState state, int epoch, List<RecordLock>[] sent, bool isRenewal)
    {
        ShareAcknowledgeRequest request = new()
        {
            GroupId = state.GroupId,
            MemberId = state.MemberId,
            ShareSessionEpoch = epoch,
            IsRenewAck = isRenewal,
        };
        if (!isRenewal && sent is [[{ Transaction: { } transaction }, ..], ..])
        {
            request.TransactionalId = transaction.Id;
            (request.ProducerId, request.ProducerEpoch) = transaction.Producer;
        }

        foreach (var byTopic in sent.GroupBy(records => records[0].Partition.Topic))
        {
            var topic = request.Topics.Add();
            topic.TopicId = byTopic.Key;
            foreach (List<RecordLock> records in byTopic)
                AddRanges(topic.Partitions.Add(), records, isRenewal);
        }

        return request;
    }

    private static void AddRanges(
        ShareAcknowledgeRequest.AcknowledgePartition partition, List<RecordLock> records, bool isRenewal)
    {
        partition.PartitionIndex = records[0].Partition.Name.Partition;
        ShareAcknowledgeRequest.AcknowledgementBatch? range = null;
        foreach (RecordLock record in records)
        {
            sbyte type = (sbyte)(isRenewal ? AckType.Renew : record.Type!.Value);
            bool isUnread = record is { Type: AckType.Release, IsRead: false };
            string? error = record.Type is AckType.Release or AckType.Reject ? record.Error : null;
            if (range is null || range.LastOffset + 1 != record.First || range.AcknowledgeTypes[0] != type
                || range.IsUnread != isUnread || range.ErrorMessage != error)
            {
                range = partition.AcknowledgementBatches.Add();
                (range.FirstOffset, range.IsUnread, range.ErrorMessage) = (record.First, isUnread, error);
                range.AcknowledgeTypes.Add(type);
            }

            range.LastOffset = record.Last;
        }
    }
}
