using Broker.Client.Connections;
using Broker.Model;
using Broker.Protocol;
using Broker.Protocol.Messages;

namespace Broker.Client.Membership;

/// <summary>Builds the requests that commit and fetch offsets, and reads their responses.</summary>
internal static class OffsetRequests
{
    /// <summary>The first OffsetCommit version that identifies topics by id.</summary>
    public const short CommitById = 10;

    public static OffsetCommitRequest Commit(string group, Generation member, PartitionOffset[] offsets)
    {
        OffsetCommitRequest request = new() { GroupId = group };
        (request.MemberId, request.GenerationId, request.GroupInstanceId) = member;
        foreach (var byTopic in offsets.GroupBy(each => (each.Partition.Topic, each.TopicId)))
        {
            var topic = request.Topics.Add();
            (topic.Name, topic.TopicId) = (byTopic.Key.Topic, byTopic.Key.TopicId.GetValueOrDefault());
            foreach (PartitionOffset each in byTopic)
            {
                var partition = topic.Partitions.Add();
                partition.PartitionIndex = each.Partition.Partition;
                (partition.CommittedOffset, partition.CommittedLeaderEpoch) = (each.Offset.Value, each.Epoch);
                partition.CommittedMetadata = each.Metadata;
            }
        }

        return request;
    }

    public static void Fill(TxnOffsetCommitRequest request, Generation member, PartitionOffset[] offsets)
    {
        (request.MemberId, request.GenerationId, request.GroupInstanceId) = member;
        foreach (var byTopic in offsets.GroupBy(each => (each.Partition.Topic, each.TopicId)))
        {
            var topic = request.Topics.Add();
            (topic.Name, topic.TopicId) = (byTopic.Key.Topic, byTopic.Key.TopicId.GetValueOrDefault());
            foreach (PartitionOffset each in byTopic)
            {
                var partition = topic.Partitions.Add();
                partition.PartitionIndex = each.Partition.Partition;
                (partition.CommittedOffset, partition.CommittedLeaderEpoch) = (each.Offset.Value, each.Epoch);
                partition.CommittedMetadata = each.Metadata;
            }
        }
    }

    public static OffsetFetchRequest Fetch(string group, IEnumerable<TopicPartition> partitions, bool requireStable)
    {
        OffsetFetchRequest request = new() { RequireStable = requireStable };
        var entry = request.Groups.Add();
        entry.GroupId = group;
        foreach (var byTopic in partitions.GroupBy(each => each.Topic, each => each.Partition))
        {
            var topic = entry.Topics!.Add();
            topic.Name = byTopic.Key;
            topic.PartitionIndexes.AddRange(byTopic);
        }

        return request;
    }

    public static IEnumerable<PartitionOffset> OffsetsOf(OffsetFetchResponse response) =>
        from topic in response.Groups.Single().Topics
        from each in topic.Partitions
        where each.CommittedOffset >= 0
        select new PartitionOffset(
            new(topic.Name, each.PartitionIndex), new Offset(each.CommittedOffset), each.CommittedLeaderEpoch)
        {
            Metadata = each.Metadata ?? "",
        };

    public static ErrorCode ErrorOf(OffsetCommitResponse response) => CoordinatorChannel.FirstError(
        response.Topics.SelectMany(topic => topic.Partitions).Select(partition => partition.ErrorCode));

    public static ErrorCode ErrorOf(TxnOffsetCommitResponse response) => CoordinatorChannel.FirstError(
        response.Topics.SelectMany(topic => topic.Partitions).Select(partition => partition.ErrorCode));

    public static ErrorCode ErrorOf(OffsetFetchResponse response) => CoordinatorChannel.FirstError(
        response.Groups.Single().Topics.SelectMany(topic => topic.Partitions).Select(partition => partition.ErrorCode)
            .Prepend(response.Groups[0].ErrorCode));
}
