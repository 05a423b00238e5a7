using System.Collections.Immutable;
using System.Diagnostics.CodeAnalysis;
using Broker.Model;
using Broker.Protocol.Messages;
using Broker.Server.Groups.Classic;
using Broker.Server.Groups.Moving;

namespace Broker.Server.Groups.Consumer.Log;

/// <summary>Converts group state to and from Kafka's record values. Null maps to null.</summary>
internal static class MemberCodec
{
    public static ConsumerGroupPartitionMetadataValue ValueOf(ImmutableSortedDictionary<string, TopicShape> topics)
    {
        var value = new ConsumerGroupPartitionMetadataValue();
        foreach ((string name, TopicShape shape) in topics)
        {
            ConsumerGroupPartitionMetadataValue.TopicMetadata entry = value.Topics.Add();
            (entry.TopicName, entry.TopicId, entry.NumPartitions) = (name, shape.Id, shape.Partitions);
        }

        return value;
    }

    public static ImmutableSortedDictionary<string, TopicShape> TopicsOf(ConsumerGroupPartitionMetadataValue? value) =>
        value is null ? ConsumerGroup.NoTopics : ConsumerGroup.NoTopics.SetItems(value.Topics.Select(
            topic => KeyValuePair.Create(topic.TopicName, new TopicShape(topic.TopicId, topic.NumPartitions))));

    [return: NotNullIfNotNull(nameof(said))]
    public static ConsumerGroupMemberMetadataValue? ValueOf(Subscription? said)
    {
        if (said is null)
            return null;

        var value = new ConsumerGroupMemberMetadataValue
        {
            InstanceId = said.InstanceId,
            RackId = said.RackId,
            ClientId = said.ClientId,
            ClientHost = said.ClientHost,
            SubscribedTopicRegex = said.Pattern,
            RebalanceTimeoutMs = (int)Math.Min(said.RebalanceTimeout.TotalMilliseconds, int.MaxValue),
            ServerAssignor = said.Assignor,
            StreamsMemberMetadata = StreamsRecordCodec.MemberOf(said.Process),
        };
        value.SubscribedTopicNames.AddRange(said.Topics);
        if (said.Classic is not { } classic)
            return value;

        value.ClassicMemberMetadata = new() { SessionTimeoutMs = (int)classic.SessionTimeout.TotalMilliseconds };
        foreach (MemberProtocol protocol in classic.Protocols)
        {
            ConsumerGroupMemberMetadataValue.ClassicProtocol entry =
                value.ClassicMemberMetadata.SupportedProtocols.Add();
            (entry.Name, entry.Metadata) = (protocol.Name, protocol.Metadata);
        }

        return value;
    }

    public static Subscription? SubscriptionOf(ConsumerGroupMemberMetadataValue? value) => value is null ? null : new()
    {
        InstanceId = value.InstanceId,
        RackId = value.RackId,
        ClientId = value.ClientId,
        ClientHost = value.ClientHost,
        Topics = [.. value.SubscribedTopicNames],
        Pattern = string.IsNullOrEmpty(value.SubscribedTopicRegex) ? null : value.SubscribedTopicRegex,
        RebalanceTimeout = TimeSpan.FromMilliseconds(value.RebalanceTimeoutMs),
        Assignor = value.ServerAssignor,
        Process = StreamsRecordCodec.ProcessOf(value.StreamsMemberMetadata),
        Classic = value.ClassicMemberMetadata is { } classic
            ? new ClassicSide(
                TimeSpan.FromMilliseconds(classic.SessionTimeoutMs),
                [.. classic.SupportedProtocols.Select(each => new MemberProtocol(each.Name, each.Metadata))])
            : null,
    };

    public static ConsumerGroupTargetAssignmentMemberValue? ValueOf(PartitionSet? target)
    {
        if (target is null)
            return null;

        var value = new ConsumerGroupTargetAssignmentMemberValue();
        foreach (IGrouping<TopicId, int> topic in target.ByTopic())
        {
            ConsumerGroupTargetAssignmentMemberValue.TargetPartitions entry = value.TopicPartitions.Add();
            entry.TopicId = topic.Key;
            entry.Partitions.AddRange(topic);
        }

        return value;
    }

    public static PartitionSet? TargetOf(ConsumerGroupTargetAssignmentMemberValue? value) =>
        value is null ? null : PartitionSet.Of(value.TopicPartitions.Select(each => (each.TopicId, each.Partitions)));

    public static ConsumerGroupCurrentMemberAssignmentValue? ValueOf(CurrentAssignment? holding)
    {
        if (holding is null)
            return null;

        var value = new ConsumerGroupCurrentMemberAssignmentValue
        {
            MemberEpoch = holding.Epoch,
            PreviousMemberEpoch = holding.PreviousEpoch,
            State = (sbyte)holding.State,
        };
        foreach (IGrouping<TopicId, int> topic in holding.Assigned.ByTopic())
        {
            ConsumerGroupCurrentMemberAssignmentValue.OwnedPartitions entry = value.AssignedPartitions.Add();
            entry.TopicId = topic.Key;
            entry.Partitions.AddRange(topic);
            entry.AssignmentEpochs = EpochsOf(holding, topic);
        }

        foreach (IGrouping<TopicId, int> topic in holding.Revoking.ByTopic())
        {
            ConsumerGroupCurrentMemberAssignmentValue.RevokedPartitions entry = value.PartitionsPendingRevocation.Add();
            entry.TopicId = topic.Key;
            entry.Partitions.AddRange(topic);
            entry.AssignmentEpochs = EpochsOf(holding, topic);
        }

        return value;
    }

    public static CurrentAssignment? AssignmentOf(ConsumerGroupCurrentMemberAssignmentValue? value) =>
        value is null ? null : new(
        value.MemberEpoch,
        value.PreviousMemberEpoch,
        (MemberState)value.State,
        PartitionSet.Of(value.AssignedPartitions.Select(each => (each.TopicId, each.Partitions))),
        PartitionSet.Of(value.PartitionsPendingRevocation.Select(each => (each.TopicId, each.Partitions))))
        {
            Since = new AssignmentEpochs(
            [
                .. value.AssignedPartitions.SelectMany(t => Pair(t.TopicId, t.Partitions, t.AssignmentEpochs)),
                .. value.PartitionsPendingRevocation.SelectMany(t => Pair(t.TopicId, t.Partitions, t.AssignmentEpochs)),
            ],
            value.MemberEpoch),
        };

    // An absent field means the member's current epoch.
    private static List<int>? EpochsOf(CurrentAssignment holding, IGrouping<TopicId, int> topic)
    {
        List<int> epochs = [.. topic.Select(index => holding.EpochOf(new PartitionId(topic.Key, index)))];
        return epochs.TrueForAll(epoch => epoch == holding.Epoch) ? null : epochs;
    }

    private static IEnumerable<(PartitionId, int)> Pair(TopicId topic, List<int> partitions, List<int>? epochs) =>
        partitions.Zip(epochs ?? [], (index, epoch) => (new PartitionId(topic, index), epoch));
}
