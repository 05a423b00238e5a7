using Broker.Model;
using Broker.Server.Groups.Classic;
using Broker.Server.Groups.Consumer;

namespace Broker.Server.Groups;

/// <summary>A copy of a consumer group's offsets and members, for use outside its coordinator's lock.</summary>
/// <param name="Commits">Sorted by topic and partition.</param>
internal sealed record GroupReads(
    string Id, (TopicPartition Partition, long Offset)[] Commits, GroupMetadata? Classic, ConsumerGroup? Consumer)
{
    /// <summary>The topics to which members subscribe, and the longest max.poll.interval.ms among them.</summary>
    public (IReadOnlyCollection<string> Topics, TimeSpan MaxPollInterval) Subscription() => this switch
    {
        { Consumer: { Members.IsEmpty: false } group } => (
            [.. group.Topics.Keys.Where(group.Reads)],
            group.Members.Values.Max(member => member.Subscription.RebalanceTimeout)),
        { Classic: { ProtocolType: Subscriptions.ProtocolType, Members.Count: > 0 } group } => (
            Subscriptions.Of(group) ?? [], group.Members.Max(member => member.RebalanceTimeout)),
        _ => ([], TimeSpan.Zero),
    };
}
