using Broker.Model;
using Broker.Server.Groups.Classic;
using Broker.Server.Groups.Consumer;

namespace Broker.Server.Groups.Moving;

/// <summary>
/// Converts a running group between the protocols: upgrades it when the first consumer protocol member joins, and
/// downgrades it when the last one leaves. The conversion preserves every member's assignment.
/// </summary>
internal static class GroupMigration
{
    /// <summary>Returns null if a subscription or assignment cannot be parsed. The group then stays classic.</summary>
    /// <param name="group">A stable classic group.</param>
    /// <param name="topics">The cluster's topics.</param>
    public static ConsumerGroup? ToConsumer(GroupMetadata group, KnownTopics topics)
    {
        var moved = new ConsumerGroup(group.GroupId) { Epoch = group.Generation, TargetEpoch = group.Generation };
        PartitionSet taken = PartitionSet.Empty;
        foreach (MemberMetadata member in group.Members)
        {
            if (Subscriptions.Read(member.Subscription) is not { } said
                || Subscriptions.Read(member.Assignment, topics) is not { } assigned)
            {
                return null;
            }

            // If the leader assigned a partition twice, only the first member keeps it.
            assigned = assigned.Except(taken);
            taken = taken.With(assigned);
            moved = moved.With(new ConsumerMember(member.MemberId)
            {
                Subscription = new Subscription
                {
                    InstanceId = member.InstanceId,
                    RackId = said.RackId,
                    ClientId = member.ClientId,
                    ClientHost = member.ClientHost,
                    RebalanceTimeout = member.RebalanceTimeout,
                    Topics = [.. said.Topics.Distinct().Order(StringComparer.Ordinal)],
                    Classic = new ClassicSide(
                        member.SessionTimeout, [new MemberProtocol(group.ProtocolName ?? "", member.Subscription)]),
                },
                Target = assigned,
                Current = new CurrentAssignment(
                    group.Generation, group.Generation, MemberState.Stable, assigned, PartitionSet.Empty),
            });
        }

        return moved;
    }

    /// <summary>Whether all members are classic, and support a common assignment protocol.</summary>
    public static bool IsClassic(ConsumerGroup group) =>
        !group.Members.IsEmpty && group.Members.Values.All(member => member.Subscription.Classic is not null)
        && ProtocolOf(group) is not null;

    /// <summary>The result has no leader, which makes the restored group rebalance.</summary>
    public static GroupMetadata ToClassic(ConsumerGroup group)
    {
        string protocol = ProtocolOf(group)!;
        return new GroupMetadata(
            group.Id,
            group.Members.Values.Max(member => member.Current.Epoch),
            Subscriptions.ProtocolType,
            protocol,
            LeaderId: null,
            [
                .. group.Members.Values.Select(member => new MemberMetadata
                {
                    MemberId = member.Id,
                    InstanceId = member.Subscription.InstanceId,
                    ClientId = member.Subscription.ClientId,
                    ClientHost = member.Subscription.ClientHost,
                    RebalanceTimeout = member.Subscription.RebalanceTimeout,
                    SessionTimeout = member.Subscription.Classic!.SessionTimeout,
                    Subscription = member.Subscription.Classic.Protocols.First(each => each.Name == protocol).Metadata,
                    Assignment = Subscriptions.Write(member.Current.Assigned, group.Topics),
                }),
            ]);
    }

    private static string? ProtocolOf(ConsumerGroup group) => group.Members.Values.First().Subscription.Classic!
        .Protocols.Select(each => each.Name).FirstOrDefault(name => group.Members.Values.All(
            member => member.Subscription.Classic!.Protocols.Any(each => each.Name == name)));
}
