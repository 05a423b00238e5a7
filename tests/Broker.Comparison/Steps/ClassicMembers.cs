using Broker.Comparison.Wire;
using Broker.Protocol;
using Broker.Protocol.Messages;

namespace Broker.Comparison.Steps;

/// <summary>The classic group protocol. No request is left waiting between two steps.</summary>
internal sealed class ClassicMembers(
    Session session, Topics topics, Offsets offsets, Member[] members, ConsumerMembers consumers)
{
    private const int TimeoutMs = 120_000;

    private Member? _leader;

    private Dice Dice => session.Dice;

    private Coordinator Group => offsets.Group;

    /// <summary>Joins one member. If that starts a rebalance, the other one rejoins, so that it completes.</summary>
    public async Task JoinAsync(Member member)
    {
        if (!member.HasJoined || Dice.Chance(50))
        {
            member.Topics = [.. Dice.Some(topics.Any(), topics.Any()).Distinct()];
            member.Assignors =
                consumers.WasUsed ? ["range"] : Dice.Mostly<string[]>(["range"], ["sticky", "range"], ["sticky"]);
        }

        string change = !member.IsClassic && member.Restarts > 0 ? "Downgrade" : "Join";
        member.IsClassic = true;
        short version = JoinVersionOf(member);
        if (!member.HasJoined && member.InstanceId is null && version >= 4)
        {
            JoinGroupResponse first = await SendJoinAsync(member, version);
            if (first.ErrorCode != ErrorCode.MemberIdRequired)
                return;
            member.Id = first.MemberId;
        }

        HashSet<string> before = [.. (await DescribeAsync()).Members.Select(each => each.MemberId)];
        bool isKnown = before.Contains(member.Id);
        List<(Member Member, Task<JoinGroupResponse> Response)> joins = [(member, SendJoinAsync(member, version))];
        await Session.UntilAsync(
            async () => joins[0].Response.IsCompleted
                || (await DescribeAsync() is { GroupState: "PreparingRebalance" } now
                && (isKnown || now.Members.Any(each => !before.Contains(each.MemberId)))),
            "the join has arrived");

        // A rebalance with two members cannot complete before the other one has joined.
        Member other = members.Single(each => each != member);
        if (!joins[0].Response.IsCompleted && other is { HasJoined: true, IsClassic: true } && before.Contains(other.Id)
            && !await IsRefusedAsync(joins[0].Response, member))
        {
            await HeartbeatAsync(other);
            joins.Add((other, SendJoinAsync(other, JoinVersionOf(other))));
        }

        foreach ((Member each, Task<JoinGroupResponse> pending) in joins)
        {
            JoinGroupResponse response = await pending;
            if (response.ErrorCode == ErrorCode.None)
                (each.Id, each.Epoch) = (response.MemberId, response.GenerationId);
            else if (!before.Contains(each.Id))
                each.Forget();
            _leader = Array.Find(members, one => one.HasJoined && one.Id == response.Leader) ?? _leader;
        }

        session.Note($"StateAfter{change}", JoinOf(member), (await DescribeAsync()).GroupState);
        await consumers.NoteTargetsAsync();
        if (Dice.Chance(70))
            await SyncAsync();
    }

    /// <summary>The leader goes first, since a follower would wait for it.</summary>
    public async Task SyncAsync()
    {
        Member[] joined = [.. members.Where(each => each is { HasJoined: true, IsClassic: true })];
        foreach (Member member in joined.OrderBy(each => each != _leader))
        {
            if (member != _leader && (await DescribeAsync()).GroupState == "CompletingRebalance")
                return;
            SyncGroupRequest request = new()
            {
                GroupId = Group.Key,
                GenerationId = Dice.Chance(5) ? member.Epoch + 1 : member.Epoch,
                MemberId = member.Id,
                GroupInstanceId = member.InstanceId,
                ProtocolType = "consumer",
                ProtocolName = Dice.Chance(5) ? "sticky" : "range",
            };
            foreach (Member each in member == _leader ? joined : [])
                request.Assignments.Add(new() { MemberId = each.Id, Assignment = AssignmentOf(each, joined) });
            await session.SendAsync(request, Group, lane: member.Name);
        }
    }

    public Task HeartbeatAsync(Member member) => session.SendAsync(
        new HeartbeatRequest
        {
            GroupId = Group.Key,
            GenerationId = Dice.Mostly(member.Epoch, member.Epoch - 1),
            MemberId = Dice.Mostly(member.Id, "stranger!"),
            GroupInstanceId = member.InstanceId,
        },
        Group);

    /// <summary>Also removes a member of the consumer protocol, as an administrator does.</summary>
    public async Task LeaveAsync(Member member)
    {
        short version = session.Version(ApiKey.LeaveGroup);
        LeaveGroupRequest request = new() { GroupId = Group.Key, MemberId = version < 3 ? member.Id : "" };
        if (version >= 3)
        {
            string id = member.InstanceId is null ? member.Id : Dice.Pick(member.Id, "");
            request.Members.Add(new() { MemberId = id, GroupInstanceId = member.InstanceId });
            if (Dice.Chance(20))
                request.Members.Add(new() { MemberId = "stranger!", GroupInstanceId = Dice.Pick(null, "nobody") });
        }

        await session.SendAsync(request, Group, version);
        member.Forget();
    }

    /// <summary>Whether both clusters would let a member of the consumer protocol join.</summary>
    public async Task<bool> CanUpgradeAsync() =>
        members.All(each => each is not { HasJoined: true, IsClassic: true, Assignors: not ["range"] })
        && (await DescribeAsync()).GroupState is not ("PreparingRebalance" or "CompletingRebalance");

    public Task InvalidJoinAsync()
    {
        JoinGroupRequest request = JoinOf(new("c") { Topics = [topics.Any()], Assignors = ["range"] });

        // Kafka creates an empty group even for a join that it refuses.
        Coordinator group = members.Any(each => each.HasJoined) ? Group : new($"other-{Group.Key}", 0);
        request.GroupId = group.Key;
        Dice.Pick<Action>(
            () => request.SessionTimeoutMs = 1,
            () => request.SessionTimeoutMs = int.MaxValue,
            () => request.GroupId = "",
            () => request.ProtocolType = "",
            () => request.Protocols.Clear())();
        return session.SendAsync(request, group);
    }

    // Gives a topic's first partition to its first subscriber, and the second partition of "a" to its last.
    private static byte[] AssignmentOf(Member member, Member[] all)
    {
        ConsumerProtocolAssignment assignment = new();
        foreach (string topic in member.Topics.Where(each => !each.EndsWith('c')).Order(StringComparer.Ordinal))
        {
            Member[] readers = [.. all.Where(each => each.Topics.Contains(topic))];
            ConsumerProtocolAssignment.TopicPartition entry = new() { Topic = topic };
            entry.Partitions.AddRange(readers[0] == member ? [0] : []);
            entry.Partitions.AddRange(readers[^1] == member && topic.EndsWith('a') ? [1] : []);
            if (entry.Partitions.Count > 0)
                assignment.AssignedPartitions.Add(entry);
        }

        return Payloads.Encode(assignment, 0);
    }

    // In a group that was already rebalancing, a known member's join may be refused instead of waiting.
    private async Task<bool> IsRefusedAsync(Task<JoinGroupResponse> join, Member member)
    {
        Member other = members.Single(each => each != member);
        return !member.Assignors.Intersect(other.Assignors).Any() && (await join).ErrorCode != ErrorCode.None;
    }

    private short JoinVersionOf(Member member) => session.Version(ApiKey.JoinGroup, member.InstanceId is null ? 0 : 5);

    private JoinGroupRequest JoinOf(Member member)
    {
        JoinGroupRequest request = new()
        {
            GroupId = Group.Key,
            SessionTimeoutMs = TimeoutMs,
            RebalanceTimeoutMs = TimeoutMs,
            MemberId = member.Id,
            GroupInstanceId = member.InstanceId,
            ProtocolType = "consumer",
        };
        ConsumerProtocolSubscription subscription = new();
        subscription.Topics.AddRange(member.Topics);
        foreach (string name in member.Assignors)
            request.Protocols.Add(new() { Name = name, Metadata = Payloads.Encode(subscription, 1) });
        return request;
    }

    private Task<JoinGroupResponse> SendJoinAsync(Member member, short version) =>
        session.SendAsync(JoinOf(member), Group, version, member.Name);

    private Task<DescribeGroupsResponse.DescribedGroup> DescribeAsync() => offsets.DescribeClassicAsync();
}
