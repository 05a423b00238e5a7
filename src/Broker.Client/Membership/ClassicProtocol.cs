using Broker.Client.Groups;
using Broker.Client.Metadata;
using Broker.Model;
using Broker.Protocol;
using Broker.Protocol.Messages;

namespace Broker.Client.Membership;

/// <summary>The classic protocol: JoinGroup, SyncGroup and Heartbeat, rebalancing eagerly or cooperatively.</summary>
internal sealed class ClassicProtocol(GroupMember member, ConsumerOptions settings) : IMembershipProtocol
{
    private readonly string[] _assignors = settings.Assignor switch
    {
        AssignmentStrategy.Range => [Assignors.Range],
        AssignmentStrategy.CooperativeSticky => [Assignors.CooperativeSticky],
        _ => [Assignors.Range, Assignors.CooperativeSticky],
    };

    private string _memberId = "";
    private int _generation = -1;

    // The partition counts from which this member computed the assignment; empty unless it is the group leader.
    private Dictionary<string, int> _assignedCounts = [];

    public async Task RunAsync(CancellationToken token)
    {
        bool isEager = settings.Assignor != AssignmentStrategy.CooperativeSticky;
        while (true)
        {
            string[] topics = member.Subscription.Topics;
            if (await JoinAsync(topics, token).ConfigureAwait(false) is not { } assigned)
                continue;

            // Partitions that a cooperative member revokes are assigned in a second rebalance.
            bool mustRejoin = member.Owned.Except(assigned).Any();
            member.BeginChange(assigned);
            while (!mustRejoin || member.IsChanging || (isEager && member.Owned.Length > 0))
            {
                if (mustRejoin && isEager && !member.IsChanging)
                    member.BeginChange([]);
                if (!await member.WaitAsync(settings.HeartbeatInterval, token).ConfigureAwait(false))
                    return;
                mustRejoin |= !await HeartbeatAsync(token).ConfigureAwait(false)
                    || !topics.SequenceEqual(member.Subscription.Topics)
                    || _assignedCounts.Any(each => CountOf(member.Subscription.Cluster, each.Key) != each.Value);
            }
        }
    }

    public Task LeaveAsync(CancellationToken token)
    {
        if (_memberId.Length == 0 || settings.GroupInstanceId is not null)
            return Task.CompletedTask;
        LeaveGroupRequest request = new() { GroupId = member.GroupId };
        (request.Members.Add().MemberId, _memberId) = (_memberId, "");
        return member.CallAsync(request, each => each.ErrorCode, token);
    }

    private static int CountOf(ClusterSnapshot cluster, string topic) =>
        cluster.Topics.GetValueOrDefault(topic)?.Leaders.Length ?? 0;

    /// <summary>This member's partitions; null if it must join again.</summary>
    private async Task<IReadOnlyList<TopicPartition>?> JoinAsync(string[] topics, CancellationToken token)
    {
        JoinGroupRequest request = new()
        {
            GroupId = member.GroupId,
            SessionTimeoutMs = (int)settings.SessionTimeout.TotalMilliseconds,
            RebalanceTimeoutMs = (int)settings.MaxProcessingTime.TotalMilliseconds,
            MemberId = _memberId,
            GroupInstanceId = settings.GroupInstanceId,
            ProtocolType = Assignments.ProtocolType,
        };
        byte[] subscription = ClassicMember.WriteSubscription(topics, member.Owned, _generation, settings.Rack);
        foreach (string name in _assignors)
            request.Protocols.Add(new() { Name = name, Metadata = subscription });

        JoinGroupResponse joined = await member.CallAsync(request, each => each.ErrorCode, token).ConfigureAwait(false);
        if (joined.ErrorCode is ErrorCode.None or ErrorCode.MemberIdRequired)
            _memberId = joined.MemberId;
        if (joined.ErrorCode == ErrorCode.MemberIdRequired || !IsStable(joined.ErrorCode))
            return null;

        _generation = joined.GenerationId;
        member.Joined(_memberId, _generation);
        return await SyncAsync(joined, token).ConfigureAwait(false);
    }

    private async Task<IReadOnlyList<TopicPartition>?> SyncAsync(JoinGroupResponse joined, CancellationToken token)
    {
        SyncGroupRequest request = new()
        {
            GroupId = member.GroupId,
            GenerationId = _generation,
            MemberId = _memberId,
            GroupInstanceId = settings.GroupInstanceId,
            ProtocolType = Assignments.ProtocolType,
            ProtocolName = joined.ProtocolName,
        };
        _assignedCounts = [];
        if (joined.Leader == _memberId)
        {
            ClassicMember[] members = [.. joined.Members.Select(ClassicMember.Read)];
            string[] topics = [.. members.SelectMany(each => each.Topics).Distinct()];
            ClusterSnapshot cluster = await member.Subscription.DescribeAsync(topics, token).ConfigureAwait(false);
            _assignedCounts = topics.ToDictionary(topic => topic, topic => CountOf(cluster, topic));
            var plan = joined.SkipAssignment ? [] : Assignors.Assign(joined.ProtocolName, members, _assignedCounts);
            foreach ((string id, List<TopicPartition> share) in plan)
                request.Assignments.Add(new() { MemberId = id, Assignment = ClassicMember.WriteAssignment(share) });
        }

        SyncGroupResponse synced = await member.CallAsync(request, each => each.ErrorCode, token).ConfigureAwait(false);
        if (!IsStable(synced.ErrorCode))
            return null;
        return Assignments.Read(Assignments.ProtocolType, synced.Assignment)
            ?? throw new ProtocolException($"the leader of group '{member.GroupId}' sent a malformed assignment");
    }

    private async Task<bool> HeartbeatAsync(CancellationToken token)
    {
        HeartbeatRequest request = new()
        {
            GroupId = member.GroupId,
            GenerationId = _generation,
            MemberId = _memberId,
            GroupInstanceId = settings.GroupInstanceId,
        };
        HeartbeatResponse response = await member.CallAsync(request, each => each.ErrorCode, token)
            .ConfigureAwait(false);
        return IsStable(response.ErrorCode);
    }

    /// <summary>False if the group is rebalancing. Throws for any other error.</summary>
    private bool IsStable(ErrorCode code)
    {
        if (code == ErrorCode.RebalanceInProgress)
            return false;
        if (code == ErrorCode.UnknownMemberId)
            (_memberId, _generation) = ("", -1);
        member.Check(code);
        return true;
    }
}
