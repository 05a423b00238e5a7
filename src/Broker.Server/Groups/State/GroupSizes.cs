using Broker.Model;
using Broker.Server.Groups.Classic;
using Broker.Server.Groups.Consumer;
using Broker.Server.Groups.Log;
using Broker.Server.Groups.Share;
using Broker.Server.Groups.Streams;
using static Broker.Server.Budgets.StateBudget;

namespace Broker.Server.Groups.State;

/// <summary>
/// Estimates in bytes. Each covers what the coordinator needs, so a follower that takes over needs no more. Each is
/// also at least twice the size in a checkpoint, where every record repeats the group id.
/// </summary>
internal static class GroupSizes
{
    /// <summary>The timers and tables of a group that has members.</summary>
    public const int Active = 2048;

    public const int AssignedPartition = 96;

    // Rounding up means that small changes to an existing entry need no admission.
    private const int MinMember = 2048;
    private const int MinOffsetMetadata = 48;

    public static long Group(string id) => 512 + (3 * SizeOf(id));

    public static long Offset(string group, TopicPartition partition, CommittedOffset? offset) => offset is null
        ? 0
        : 112 + SizeOf(group) + SizeOf(partition.Topic) + Math.Max(MinOffsetMetadata, SizeOf(offset.Metadata));

    public static long Pending(OffsetRecord record) => 128 + Offset(record.Group, record.Partition, record.Offset);

    public static long Name(string name) => 96 + SizeOf(name);

    public static long Names(IEnumerable<string>? names) => names?.Sum(Name) ?? 0;

    public static long Classic(GroupMetadata? group) => group is not { Members.Count: > 0 } ? 0
        : Active + SizeOf(group.ProtocolName) + SizeOf(group.LeaderId) + group.Members.Sum(member => Member(
            SizeOf(member.MemberId) + SizeOf(member.InstanceId) + SizeOf(member.ClientId)
            + member.Subscription.Length + member.Assignment.Length));

    /// <summary>Without its assignment, which counts once it is stored.</summary>
    public static long Classic(GroupMember? member) => member is null ? 0
        : Member(SizeOf(member.Id) + SizeOf(member.InstanceId) + SizeOf(member.ClientId) + Of(member.Protocols));

    public static long Consumer(string group, ConsumerMember? member)
    {
        if (member is not { Subscription: var subscription, Current: var holding })
            return 0;

        long text = (2 * (SizeOf(group) + SizeOf(member.Id))) + SizeOf(subscription.InstanceId)
            + SizeOf(subscription.ClientId) + SizeOf(subscription.RackId) + SizeOf(subscription.Pattern)
            + Of(subscription.Process);
        long partitions = Math.Max(member.Target.Count, holding.Assigned.Count + holding.Revoking.Count);
        return Member(text + Names(subscription.Topics) + Of(subscription.Classic?.Protocols ?? []))
            + (partitions * AssignedPartition);
    }

    /// <summary>With its encoded form, its indexes and its layout.</summary>
    public static long Topology(Topology? topology) => topology is null ? 0
        : 1024 + (4L * topology.Encoded.Length) + topology.Subtopologies.Sum(part => 512
            + (192L * (part.Sources.Length + part.RepartitionSinks.Length))
            + part.CopartitionGroups.Sum(names => 32 + (8L * names.Length))
            + part.InternalTopics.Sum(topic => 320 + (80L * topic.Configs.Length)));

    public static long Share(string group, ShareMember? member) => member is null ? 0
        : Member(SizeOf(group) + SizeOf(member.ClientId) + SizeOf(member.RackId) + Names(member.Topics));

    private static long Member(long contents) => Math.Max(MinMember, 768 + (2 * contents));

    private static long Of(StreamsProcess? process) => process is null ? 0
        : Name(process.Id) + SizeOf(process.Endpoint?.Host) + process.Tags.Sum(t => Name(t.Key) + SizeOf(t.Value));

    private static long Of(IReadOnlyList<MemberProtocol> protocols) =>
        protocols.Sum(protocol => Name(protocol.Name) + protocol.Metadata.Length);
}
