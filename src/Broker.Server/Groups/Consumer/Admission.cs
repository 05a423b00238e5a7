using Broker.Protocol;

namespace Broker.Server.Groups.Consumer;

/// <summary>Validates a heartbeat and applies it to the group's membership, before partitions are assigned.</summary>
internal static class Admission
{
    private const string Rejoin = "The member must abandon its partitions and rejoin.";

    /// <summary>Returns the group with the member added, updated or removed; or unchanged, with an error.</summary>
    public static (ConsumerGroup Group, HeartbeatResult? Refusal) Admit(
        ConsumerGroup group, HeartbeatArgs ask, int maxSize)
    {
        ConsumerMember? member = group.Members.GetValueOrDefault(ask.MemberId);
        ConsumerMember? instance = ask.InstanceId is { } name ? group.FindInstance(name) : null;
        if (ask.IsJoin)
            return Join(group, ask, member, instance, maxSize);

        if (ask.InstanceId is not null && instance is not null && instance != member)
        {
            return (group, Refuse(
                ask, ErrorCode.FencedInstanceId,
                $"Instance id '{ask.InstanceId}' now belongs to member {instance.Id}."));
        }

        if (member is null || (ask.InstanceId is not null && instance is null))
        {
            return (group, Refuse(
                ask, ErrorCode.UnknownMemberId, $"{ask.MemberId} is not a member of group '{group.Id}'. {Rejoin}"));
        }

        if (ask.IsLeave)
            return (Leave(group, member, ask.Epoch), null);
        return IsKnownEpoch(member.Current, ask)
            ? (Update(group, member, ask), null)
            : (group, Refuse(
                ask,
                ErrorCode.FencedMemberEpoch,
                $"The member epoch is {member.Current.Epoch}, not {ask.Epoch}. {Rejoin}"));
    }

    private static (ConsumerGroup Group, HeartbeatResult? Refusal) Join(
        ConsumerGroup group, HeartbeatArgs ask, ConsumerMember? member, ConsumerMember? instance, int maxSize)
    {
        if (instance is not null && instance.Id != ask.MemberId)
        {
            // A static member of the classic protocol restarts without leaving first.
            if (instance.Current.Epoch != CurrentAssignment.Away && ask.Classic is null
                && instance.Subscription.Classic is null)
            {
                return (group, Refuse(
                    ask,
                    ErrorCode.UnreleasedInstanceId,
                    $"Instance id '{ask.InstanceId}' is in use by member {instance.Id}, which must leave or time out "
                    + "first."));
            }

            // The static member is back under a new member id, and takes over its old assignment.
            group = group.Without(instance.Id);
            member = instance with { Id = ask.MemberId, Current = Anew(instance.Current) };
        }

        if (member is null && group.Members.Count >= maxSize)
        {
            string setting = ask.Streams is null ? "group.consumer.max.size" : "group.streams.max.size";
            return (group, Refuse(
                ask,
                ErrorCode.GroupMaxSizeReached,
                $"Group '{group.Id}' has reached {setting} ({maxSize} members)."));
        }

        // A member that left temporarily, missed its join response or was fenced gets the partitions still kept for it.
        // Classic members rejoin at every rebalance, so they keep their epoch.
        member ??= new ConsumerMember(ask.MemberId);
        if (ask.Classic is null)
            member = member with { Current = Anew(member.Current) };
        return (Update(group, member, ask), null);
    }

    // The partitions keep their epochs, so that a commit from before the member owned them stays fenced.
    private static CurrentAssignment Anew(CurrentAssignment holding) => holding with
    {
        Epoch = 0,
        PreviousEpoch = 0,
        Since = new(holding.Assigned.Select(each => (each, Math.Max(0, holding.EpochOf(each)))), int.MaxValue),
    };

    private static ConsumerGroup Update(ConsumerGroup group, ConsumerMember member, HeartbeatArgs ask)
    {
        Subscription said = ask.Change(member.Subscription);
        ConsumerMember now = said.Equals(member.Subscription) ? member : member with { Subscription = said };
        return ReferenceEquals(now, group.Members.GetValueOrDefault(now.Id)) ? group : group.With(now);
    }

    private static ConsumerGroup Leave(ConsumerGroup group, ConsumerMember member, int epoch) =>
        epoch == CurrentAssignment.Away && member.Subscription.InstanceId is not null
            ? group.With(member with
            {
                Current = member.Current with
                {
                    Epoch = epoch,
                    Since = AssignmentEpochs.None,
                    State = MemberState.Stable,
                    Revoking = PartitionSet.Empty,
                },
            })
            : group.Without(member.Id);

    /// <summary>
    /// Accepts the current epoch. Accepts the previous one, in case a response was lost, if the member owns only
    /// partitions that are still assigned to it.
    /// </summary>
    private static bool IsKnownEpoch(CurrentAssignment holding, HeartbeatArgs ask) =>
        ask.Epoch == holding.Epoch
        || (ask.Epoch < holding.Epoch && ask.Epoch == holding.PreviousEpoch
            && ask.Owned is { } owned && owned.IsWithin(holding.Assigned));

    private static HeartbeatResult Refuse(HeartbeatArgs ask, ErrorCode error, string why) =>
        HeartbeatResult.Refuse(error, ask.MemberId, why);
}
