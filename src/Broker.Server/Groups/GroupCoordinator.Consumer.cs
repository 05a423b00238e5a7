using Broker.Model;
using Broker.Protocol;
using Broker.Server.Budgets;
using Broker.Server.Groups.Classic;
using Broker.Server.Groups.Consumer;
using Broker.Server.Groups.Log;
using Broker.Server.Groups.Moving;

namespace Broker.Server.Groups;

/// <summary>The requests of the consumer protocol (KIP-848) and the streams protocol (KIP-1071).</summary>
internal sealed partial class GroupCoordinator
{
    private readonly ConsumerGroups _consumers;
    private readonly TopicWatch _topics;

    /// <summary>Completes when the state in the response is durable.</summary>
    public Task<HeartbeatResult> HeartbeatAsync(string group, HeartbeatArgs ask, BudgetClient client = default)
    {
        lock (_gate)
        {
            if (Check() is var error && error != ErrorCode.None)
                return Task.FromResult(HeartbeatResult.Refuse(error, ask.MemberId));
            if (_shares.Contains(group))
            {
                string type = ask.Streams is null ? "consumer" : "streams";
                string message = $"Group '{group}' is a share group, not a {type} group; use another group id.";
                return Task.FromResult(HeartbeatResult.Refuse(ErrorCode.GroupIdNotFound, ask.MemberId, message));
            }

            int standbys = ask.IsJoin ? _resources.Groups.Streams.For(group, _resources.Image()).StandbyReplicas : 0;
            if (_budget.Admit(group, client, ask, standbys, out long growth) is { } full)
                return Task.FromResult(HeartbeatResult.Refuse(ErrorCode.PolicyViolation, ask.MemberId, full));

            ConsumerGroup? moved = null;
            if (_groups.Find(group) is { } classic)
            {
                (error, string? why, moved) = Move(classic, ask);
                if (error != ErrorCode.None)
                    return Task.FromResult(HeartbeatResult.Refuse(error, ask.MemberId, why));
                _groups.Release(classic);
            }

            Task<HeartbeatResult> answer = _consumers.AskAsync(group, ask, moved);
            return growth > 0 ? _resources.Budgets.Members.HoldAsync(FairShare.OwnerOf(group), growth, answer) : answer;
        }
    }

    /// <summary>The streams groups with members, if this is the active coordinator.</summary>
    public ConsumerGroup[] StreamsGroups()
    {
        lock (_gate)
            return _consumers.StreamsGroups();
    }

    /// <summary>Converts a classic group to the consumer protocol, if allowed. An idle group yields null.</summary>
    private (ErrorCode Error, string? Why, ConsumerGroup? Moved) Move(LiveGroup live, HeartbeatArgs ask)
    {
        ClassicGroup group = live.Group;
        if (!group.IsIdle && ask.Streams is not null)
        {
            return (ErrorCode.GroupIdNotFound, $"Group '{group.GroupId}' has classic protocol members. Stop them, and "
                + "wait until their sessions have timed out, before you use group.protocol=streams.", null);
        }

        if (!group.IsIdle && (!ask.IsJoin || group.ProtocolType is not (null or Subscriptions.ProtocolType)))
            return (ErrorCode.GroupIdNotFound, $"Group '{group.GroupId}' does not use the consumer protocol.", null);
        if (!group.IsIdle && !_resources.Groups.Consumers.CanUpgrade)
        {
            return (ErrorCode.GroupIdNotFound, $"Group '{group.GroupId}' has classic protocol members, and "
                + "group.consumer.migration.policy forbids an online upgrade. Stop them, or change the policy.", null);
        }

        // The stored state is not current while a write or rebalance is in progress. The client retries.
        if (live.Writes > 0 || !(group.IsIdle || group.State == GroupState.Stable))
            return (ErrorCode.CoordinatorNotAvailable, null, null);
        if (group.IsIdle)
            return (ErrorCode.None, null, null);
        return GroupMigration.ToConsumer(group.Describe(), _topics.Current) is { } moved
            ? (ErrorCode.None, null, moved)
            : (ErrorCode.GroupIdNotFound, $"The member metadata of group '{group.GroupId}' cannot be parsed.", null);
    }

    private bool IsLive(string group) => _groups.Find(group) is not null || _consumers.IsLive(group);

    private ErrorCode CheckFetch(string group, MemberClaim? claim) =>
        claim is { } made && _table.ConsumerOf(group) is { } consumer ? Check(consumer, made) : ErrorCode.None;

    private static ErrorCode Check(ConsumerGroup group, MemberClaim claim)
    {
        if (!group.Members.TryGetValue(claim.MemberId, out ConsumerMember? member))
            return ErrorCode.UnknownMemberId;
        if (claim.Generation == member.Current.Epoch)
            return ErrorCode.None;
        return member.Subscription.Classic is null ? ErrorCode.StaleMemberEpoch : ErrorCode.IllegalGeneration;
    }

    /// <summary>
    /// A commit can race with the heartbeat that raises the member's epoch. It is safe for partitions that the member
    /// has owned ever since the epoch that it names (KIP-1251).
    /// </summary>
    private bool OwnsSinceClaimedEpoch(ConsumerGroup group, MemberClaim claim, IReadOnlyList<OffsetRecord> offsets) =>
        group.Members.TryGetValue(claim.MemberId, out ConsumerMember? member)
        && claim.Generation < member.Current.Epoch
        && offsets.All(offset => AssignedIdsOf(group, offset.Partition.Topic)
            .Any(id => member.Current.EpochOf(new PartitionId(id, offset.Partition.Partition)) <= claim.Generation));

    /// <summary>The ids under which a group's assignments list a topic's partitions.</summary>
    private IEnumerable<TopicId> AssignedIdsOf(ConsumerGroup group, string topic) =>
        group.Topology?.ReadersOf(topic).Select(part => part.Key)
        ?? (_topics.Current.Shapes.TryGetValue(topic, out TopicShape shape) ? [shape.Id] : []);

    private void Expire(LiveConsumerGroup live)
    {
        lock (_gate)
            _consumers.Expire(live);
    }
}
