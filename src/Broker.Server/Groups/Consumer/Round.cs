using Broker.Model;
using Broker.Protocol;
using Broker.Server.Groups.Streams;

namespace Broker.Server.Groups.Consumer;

/// <summary>
/// One atomic step of a group: removes expired members, applies the heartbeats, recomputes the target assignment if
/// needed, and reconciles each member that sent a heartbeat. A pure function. No response may be sent before the
/// returned group is durable.
/// </summary>
internal static class Round
{
    /// <param name="group">The current state.</param>
    /// <param name="lost">The members whose session timeout or rebalance timeout has expired.</param>
    /// <param name="asks">The heartbeats, in arrival order.</param>
    /// <param name="topics">The cluster's topics.</param>
    /// <param name="areTopicsNew">The topics may have changed since the last round.</param>
    /// <param name="options">The broker's group settings.</param>
    /// <param name="streams">Applies to a streams group, and to heartbeats of that protocol.</param>
    /// <param name="access">The topics that pattern subscribers may see.</param>
    /// <param name="seen">The topics of the last round, or null. Patterns are tested only against the changes.</param>
    public static (ConsumerGroup Group, IReadOnlyList<HeartbeatResult> Answers) Decide(
        ConsumerGroup group,
        IReadOnlyList<string> lost,
        IReadOnlyList<HeartbeatArgs> asks,
        KnownTopics topics,
        bool areTopicsNew,
        ConsumerGroupOptions options,
        StreamsPolicy streams = default,
        PatternAccess? access = null,
        IReadOnlyDictionary<string, TopicShape>? seen = null)
    {
        ConsumerGroup now = lost.Aggregate(group, (left, member) => left.Without(member));
        bool isReplaced = false;
        var answers = new HeartbeatResult?[asks.Count];
        for (int i = 0; i < answers.Length; i++)
        {
            // A member that is removed and joins again in one round has lost its target assignment.
            string id = asks[i].MemberId;
            isReplaced |= asks[i].IsJoin && group.Members.ContainsKey(id) && !now.Members.ContainsKey(id);
            (now, answers[i]) = asks[i].Streams is null && now.Topology is null
                ? Admission.Admit(now, asks[i], options.MaxSize)
                : StreamsAdmission.Admit(now, asks[i], asks[i].Streams is null ? options.MaxSize : streams.MaxSize);
            if (asks[i].IsLeave)
                answers[i] ??= new HeartbeatResult(ErrorCode.None, null, asks[i].MemberId, asks[i].Epoch, null);
        }

        bool mustShare = isReplaced || now.Topology != group.Topology || HasNewWishes(group, now);
        if (now.Topology is not null)
            now = StreamsTarget.Update(now, topics, mustShare, areTopicsNew, streams);
        else if (mustShare || areTopicsNew)
            now = TargetAssignment.Share(now, topics, mustShare, options.Assignors, access, seen);

        var holders = new Holders(now);
        for (int i = 0; i < answers.Length; i++)
        {
            if (answers[i] is null)
                (now, answers[i]) = Reconcile(now, asks[i], holders, access);
        }

        return (now.Topology is null ? now : EndpointPartitions.Track(group, now), answers!);
    }

    private static (ConsumerGroup Group, HeartbeatResult Answer) Reconcile(
        ConsumerGroup group, HeartbeatArgs ask, Holders holders, PatternAccess? access)
    {
        // A later heartbeat of the same round may have replaced or removed the member.
        if (!group.Members.TryGetValue(ask.MemberId, out ConsumerMember? member))
            return (group, HeartbeatResult.Refuse(ErrorCode.UnknownMemberId, ask.MemberId));

        Predicate<PartitionId> isFree = group.Topology is null
            ? partition => holders.IsFreeFor(partition, member.Id)
            : TaskIds.FreeFor(group, member);
        PartitionSet? owned = ask.Owned ?? access?.MayOwn(group, member);
        CurrentAssignment next = Reconciliation.Next(member, owned, group.TargetEpoch, isFree);
        var answer = new HeartbeatResult(ErrorCode.None, null, member.Id, next.Epoch, next.Assigned);
        if (next.Equals(member.Current))
            return (group, answer);

        holders.Change(member.Id, member.Current, next);
        return (group.With(member with { Current = next }), answer);
    }

    private static bool HasNewWishes(ConsumerGroup before, ConsumerGroup after)
    {
        if (ReferenceEquals(before.Members, after.Members))
            return false;
        return before.Members.Count != after.Members.Count || after.Members.Values.Any(member =>
            Former(before, member) is not { } former || !former.Subscription.SharesAs(member.Subscription));
    }

    // A static member that rejoined under a new member id is matched by its instance id.
    private static ConsumerMember? Former(ConsumerGroup before, ConsumerMember member) =>
        before.Members.TryGetValue(member.Id, out ConsumerMember? same) ? same
        : member.Subscription.InstanceId is { } instance ? before.FindInstance(instance)
        : null;

    /// <summary>The owner of each partition, computed on first use.</summary>
    private sealed class Holders(ConsumerGroup group)
    {
        private Dictionary<PartitionId, string>? _members;

        public bool IsFreeFor(PartitionId partition, string member)
        {
            _members ??= group.Members.Values
                .SelectMany(each => each.Current.Assigned.Concat(each.Current.Revoking).Select(held => (held, each.Id)))
                .ToDictionary(each => each.held, each => each.Id);
            return !_members.TryGetValue(partition, out string? holder) || holder == member;
        }

        public void Change(string member, CurrentAssignment before, CurrentAssignment after)
        {
            if (_members is null)
                return;
            foreach (PartitionId gone in before.Assigned.Concat(before.Revoking))
                _members.Remove(gone);
            foreach (PartitionId held in after.Assigned.Concat(after.Revoking))
                _members.Add(held, member);
        }
    }
}
