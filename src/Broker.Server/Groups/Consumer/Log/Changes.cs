using Broker.Server.Groups.Streams;

namespace Broker.Server.Groups.Consumer.Log;

/// <summary>Computes the records that turn one state of a group into another.</summary>
internal static class Changes
{
    /// <summary>The records that create the group from scratch.</summary>
    public static IEnumerable<ConsumerGroupRecord> Of(ConsumerGroup group) =>
        Between(new ConsumerGroup(group.Id), group);

    /// <summary>The tombstones that delete an empty group.</summary>
    public static IEnumerable<ConsumerGroupRecord> End(ConsumerGroup group) =>
        Between(group, new ConsumerGroup(group.Id));

    public static IEnumerable<ConsumerGroupRecord> Between(ConsumerGroup before, ConsumerGroup after)
    {
        string group = after.Id;
        foreach (string gone in before.Members.Keys.Where(id => !after.Members.ContainsKey(id)))
        {
            yield return new AssignmentRecord(group, gone, null);
            yield return new TargetRecord(group, gone, null);
            yield return new SubscriptionRecord(group, gone, null);
        }

        // An unchanged member is the same instance.
        (ConsumerMember? Old, ConsumerMember New)[] changed =
        [
            .. after.Members.Values.Select(member => (Old: before.Members.GetValueOrDefault(member.Id), New: member))
                .Where(each => !ReferenceEquals(each.Old, each.New)),
        ];
        foreach ((ConsumerMember? old, ConsumerMember member) in changed)
        {
            if (!member.Subscription.Equals(old?.Subscription))
                yield return new SubscriptionRecord(group, member.Id, member.Subscription);
        }

        if (!Topology.AreEqual(before.Topology, after.Topology))
            yield return new TopologyRecord(group, after.Topology);
        if (after.Streams != before.Streams)
            yield return new StreamsStateRecord(group, after.Streams);
        if (!after.Topics.SequenceEqual(before.Topics))
            yield return new TopicsRecord(group, after.Topics);
        if (after.Epoch != before.Epoch)
            yield return new EpochRecord(group, after.Epoch, after.Since);
        foreach ((ConsumerMember? old, ConsumerMember member) in changed)
        {
            if (!member.Target.Equals(old?.Target))
                yield return new TargetRecord(group, member.Id, member.Target);
        }

        if (after.TargetEpoch != before.TargetEpoch)
            yield return new TargetEpochRecord(group, after.TargetEpoch);
        foreach ((ConsumerMember? old, ConsumerMember member) in changed)
        {
            if (!member.Current.Equals(old?.Current))
                yield return new AssignmentRecord(group, member.Id, member.Current);
        }
    }
}
