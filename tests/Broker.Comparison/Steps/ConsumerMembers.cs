using Broker.Model;
using Broker.Protocol;
using Broker.Protocol.Messages;

namespace Broker.Comparison.Steps;

/// <summary>The consumer protocol (KIP-848).</summary>
internal sealed class ConsumerMembers(Session session, Topics topics, Offsets offsets)
{
    /// <summary>Whether the last join was that of a former classic member, and its targets are not noted yet.</summary>
    private bool _hasUpgraded;

    public bool WasUsed { get; private set; }

    private Dice Dice => session.Dice;

    private Coordinator Group => offsets.Group;

    public async Task JoinAsync(Member member)
    {
        _hasUpgraded = member.IsClassic;
        (member.IsClassic, WasUsed) = (false, true);
        member.Topics = [.. Dice.Some(topics.Any(), topics.Any()).Distinct()];
        ConsumerGroupHeartbeatRequest request = Request(member, epoch: 0);
        request.MemberId = member.HasJoined ? member.Id : $"{member.Name}!{member.Restarts++}";
        (request.RebalanceTimeoutMs, request.SubscribedTopicNames) = (120_000, [.. member.Topics]);
        request.TopicPartitions = [];
        if (Dice.Chance(12))
        {
            Dice.Pick<Action>(
                () => request.RebalanceTimeoutMs = -1,
                () => request.SubscribedTopicNames = null,
                () => request.TopicPartitions = null,
                () => request.ServerAssignor = "unknown",
                () => request.SubscribedTopicRegex = "(",
                () => request.RackId = "",
                () => request.MemberEpoch = -3)();
        }

        await SendAsync(member, request);
    }

    public async Task HeartbeatAsync(Member member, bool isValid = false)
    {
        ConsumerGroupHeartbeatRequest request =
            Request(member, !isValid && Dice.Chance(8) ? member.Epoch + 5 : member.Epoch);
        if (!isValid && Dice.Chance(20) && !await MayBeRevokingAsync(member))
            request.SubscribedTopicNames = [.. member.Topics = Dice.Mostly([topics.Any()], Array.Empty<string>())];
        if (Dice.Chance(75))
        {
            request.TopicPartitions = [];
            foreach ((TopicId topic, int[] partitions) in member.Assigned)
            {
                request.TopicPartitions.Add().TopicId = topic;
                request.TopicPartitions[^1].Partitions.AddRange(partitions);
            }
        }

        await SendAsync(member, request);
    }

    /// <param name="isTemporary">A static member keeps its assignment.</param>
    public async Task LeaveAsync(Member member, bool isTemporary)
    {
        await session.SendAsync(Request(member, isTemporary ? -2 : -1), Group, lane: member.Name);
        member.Forget();
    }

    /// <summary>After a change, Kafka computes the next assignment at a heartbeat, and this broker at once.</summary>
    public Task RefreshAsync(Member[] members) =>
        Array.Find(members, each => each is { HasJoined: true, IsClassic: false }) is { } member
            ? HeartbeatAsync(member, isValid: true)
            : Task.CompletedTask;

    public Task DescribeAsync() => session.SendAsync(
        new ConsumerGroupDescribeRequest { GroupIds = { Group.Key }, IncludeAuthorizedOperations = Dice.Chance(25) },
        Group);

    /// <summary>Records the target's partitions, the number of owners of each topic, and the owners.</summary>
    public async Task NoteTargetsAsync(bool explainsLast = false)
    {
        ConsumerGroupDescribeRequest request = new() { GroupIds = { Group.Key } };
        (string Partition, string Client)[] targets =
        [
            .. (from member in (await session.QueryAsync(request, Group)).Groups[0].Members
                from topic in member.TargetAssignment.TopicPartitions
                from index in topic.Partitions
                select ($"{topic.TopicName[^1]}{index}", member.ClientId)).Order(),
        ];
        string partitions = string.Concat(targets.Select(each => each.Partition));
        IEnumerable<int> spread = targets.GroupBy(each => each.Partition[0], each => each.Client)
            .Select(owners => owners.Distinct().Count());
        string text = $"{partitions}/{string.Concat(spread)}|{string.Concat(targets.Select(each => each.Client))}";
        if (targets is not [])
            session.Note(_hasUpgraded ? "TargetsAfterUpgrade" : "Targets", request, text, explainsLast);
        _hasUpgraded = false;
    }

    private ConsumerGroupHeartbeatRequest Request(Member member, int epoch) =>
        new() { GroupId = Group.Key, MemberId = member.Id, MemberEpoch = epoch, InstanceId = member.InstanceId };

    private async Task<bool> MayBeRevokingAsync(Member member)
    {
        var group = (await session.QueryAsync(new ConsumerGroupDescribeRequest { GroupIds = { Group.Key } }, Group))
            .Groups[0];
        return member.Epoch < group.GroupEpoch;
    }

    private async Task SendAsync(Member member, ConsumerGroupHeartbeatRequest request)
    {
        ConsumerGroupHeartbeatResponse response = await session.SendAsync(request, Group, lane: member.Name);
        if (response.ErrorCode != ErrorCode.None)
            return;
        bool repeatsStaticJoin = member.HasJoined && request is { MemberEpoch: 0, InstanceId: not null };
        (TopicId Topic, int[] Partitions)[] before = member.Assigned;
        (member.Id, member.Epoch) = (request.MemberId, response.MemberEpoch);
        if (response.Assignment is { } assignment)
            member.Assigned = [.. assignment.TopicPartitions.Select(each => (each.TopicId, each.Partitions.ToArray()))];
        session.Mark(repeatsStaticJoin, "repeated join");
        session.Mark(PartitionsOf(before).SetEquals(PartitionsOf(member.Assigned)), "same assignment");
        await NoteTargetsAsync(explainsLast: !repeatsStaticJoin);

        static HashSet<PartitionId> PartitionsOf((TopicId Topic, int[] Partitions)[] assigned) =>
            [.. assigned.SelectMany(each => each.Partitions, (each, index) => new PartitionId(each.Topic, index))];
    }
}
