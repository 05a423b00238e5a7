using Broker.Metadata;
using Broker.Model;
using Broker.Protocol;
using Broker.Protocol.Messages;
using Xunit;

namespace Broker.Server.Tests.Handlers.Groups;

/// <summary>The APIs of the newer group protocol (KIP-848), each error as Kafka gives it.</summary>
public sealed class ConsumerGroupHandlersTests : IDisposable
{
    private readonly CoordinatedBench _bench = new(
        "--group.consumer.max.size=2", "--group.initial.rebalance.delay.ms=0");

    public ConsumerGroupHandlersTests() => _bench.Log.Lead(1);

    public void Dispose() => _bench.Dispose();

    [Theory]
    [InlineData(0)]
    [InlineData(1)]
    public async Task Two_members_share_a_topic_without_ever_reading_the_same(short version)
    {
        ConsumerGroupHeartbeatResponse one = await AskAsync(JoinOf(version == 0 ? "" : "one"), version);
        Assert.Equal((ErrorCode.None, 1, 5000), (one.ErrorCode, one.MemberEpoch, one.HeartbeatIntervalMs));
        Assert.Equal("0,1", AssignedTo(one));
        string id = one.MemberId!;

        // The second waits until the first has let go.
        ConsumerGroupHeartbeatResponse two = await AskAsync(JoinOf("two"), version);
        Assert.Equal((ErrorCode.None, 2), (two.ErrorCode, two.MemberEpoch));
        Assert.Equal("", AssignedTo(two));
        one = await AskAsync(BeatOf(id, 1, 0, 1), version);
        Assert.Equal(1, one.MemberEpoch);
        int kept = int.Parse(AssignedTo(one)!);
        Assert.Equal("", AssignedTo(await AskAsync(BeatOf("two", 2), version)) ?? "");

        one = await AskAsync(BeatOf(id, 1, kept), version);
        Assert.Equal(2, one.MemberEpoch);
        Assert.Null(one.Assignment);
        Assert.Equal($"{1 - kept}", AssignedTo(await AskAsync(BeatOf("two", 2), version)));
        Assert.Null((await AskAsync(BeatOf("two", 2, 1 - kept), version)).Assignment);

        Assert.Equal(-1, (await AskAsync(LeaveOf("two"), version)).MemberEpoch);
        Assert.Equal("0,1", AssignedTo(await AskAsync(BeatOf(id, 2), version)));
    }

    [Fact]
    public async Task Nothing_is_answered_before_it_is_committed_and_what_comes_meanwhile_is_written_together()
    {
        Task<ConsumerGroupHeartbeatResponse> first = _bench.Handlers.AskAsync(JoinOf("one"), 1);
        _bench.Log.TakeProposals();
        Assert.False(first.IsCompleted);
        LogIndex before = _bench.Log.LastIndex;
        Task<ConsumerGroupHeartbeatResponse> second = _bench.Handlers.AskAsync(JoinOf("two"), 1);
        Task<ConsumerGroupHeartbeatResponse> again = _bench.Handlers.AskAsync(JoinOf("one"), 1);
        _bench.Log.TakeProposals();
        Assert.Equal(before, _bench.Log.LastIndex);

        _bench.Log.CommitAll();
        Assert.Equal("0,1", AssignedTo(await first));
        _bench.Log.TakeProposals();
        Assert.Equal(before + 1, _bench.Log.LastIndex);
        _bench.Log.CommitAll();
        Assert.Equal((ErrorCode.None, ErrorCode.None), ((await second).ErrorCode, (await again).ErrorCode));
    }

    [Fact]
    public async Task Members_go_on_with_the_next_coordinator()
    {
        await AskAsync(JoinOf("one"), 1);
        _bench.Log.Lead(2, ready: false);
        Assert.Equal(
            ErrorCode.CoordinatorLoadInProgress, (await _bench.Handlers.AskAsync(BeatOf("one", 1), 1)).ErrorCode);
        _bench.Log.CommitAll();
        ConsumerGroupHeartbeatResponse going = await AskAsync(BeatOf("one", 1), 1);
        Assert.Equal((ErrorCode.None, 1), (going.ErrorCode, going.MemberEpoch));

        Task<ConsumerGroupHeartbeatResponse> waiting = _bench.Handlers.AskAsync(JoinOf("two"), 1);
        Task<ConsumerGroupHeartbeatResponse> behind = _bench.Handlers.AskAsync(BeatOf("one", 1), 1);
        _bench.Log.Lead(3);
        _bench.Log.TakeProposals();
        Assert.Equal(ErrorCode.NotCoordinator, (await behind).ErrorCode);
        Assert.Equal(ErrorCode.NotCoordinator, (await waiting).ErrorCode);
    }

    [Fact]
    public async Task Who_is_no_member_or_is_behind_is_told_so()
    {
        Assert.Equal(ErrorCode.UnknownMemberId, await ErrorOf(BeatOf("one", 1)));
        Assert.Equal(ErrorCode.UnknownMemberId, await ErrorOf(LeaveOf("one")));
        await AskAsync(JoinOf("one"), 1);
        await AskAsync(JoinOf("two"), 1);
        Assert.Equal(ErrorCode.FencedMemberEpoch, await ErrorOf(BeatOf("one", 9)));
        Assert.Equal(ErrorCode.FencedMemberEpoch, await ErrorOf(BeatOf("two", 1)));
        ConsumerGroupHeartbeatResponse full = await AskAsync(JoinOf("three"), 1);
        Assert.Equal(ErrorCode.GroupMaxSizeReached, full.ErrorCode);
        Assert.Contains("group.consumer.max.size", full.ErrorMessage);

        // Whoever joins again has given up all, and is welcome.
        Assert.Equal(2, (await AskAsync(JoinOf("two"), 1)).MemberEpoch);
    }

    [Fact]
    public async Task A_static_member_finds_its_place_again_and_nobody_takes_it_meanwhile()
    {
        Assert.Equal("0,1", AssignedTo(await AskAsync(JoinOf("one", "i"), 1)));
        ConsumerGroupHeartbeatResponse taken = await AskAsync(JoinOf("other", "i"), 1);
        Assert.Equal(ErrorCode.UnreleasedInstanceId, taken.ErrorCode);

        ConsumerGroupHeartbeatRequest away = LeaveOf("one", "i");
        away.MemberEpoch = -2;
        Assert.Equal(-2, (await AskAsync(away, 1)).MemberEpoch);
        Assert.Equal("", AssignedTo(await AskAsync(JoinOf("two"), 1)));
        ConsumerGroupHeartbeatResponse back = await AskAsync(JoinOf("other", "i"), 1);
        Assert.Equal((2, 1), (back.MemberEpoch, AssignedTo(back)!.Length));

        ConsumerGroupHeartbeatRequest former = BeatOf("one", 1);
        former.InstanceId = "i";
        Assert.Equal(ErrorCode.FencedInstanceId, await ErrorOf(former));
    }

    [Fact]
    public async Task What_a_heartbeat_has_to_say_is_asked_for()
    {
        await CheckAsync(ErrorCode.InvalidRequest, request => request.GroupId = "");
        await CheckAsync(ErrorCode.InvalidRequest, request => request.MemberId = "");
        await CheckAsync(ErrorCode.InvalidRequest, request => request.InstanceId = "");
        await CheckAsync(ErrorCode.InvalidRequest, request => request.RackId = "");
        await CheckAsync(ErrorCode.InvalidRequest, request => request.MemberEpoch = -3);
        await CheckAsync(ErrorCode.InvalidRequest, request => request.MemberEpoch = -2);
        await CheckAsync(ErrorCode.InvalidRequest, request => request.RebalanceTimeoutMs = -1);
        await CheckAsync(ErrorCode.InvalidRequest, request => request.TopicPartitions = null);
        await CheckAsync(ErrorCode.InvalidRequest, request => request.SubscribedTopicNames = null);
        await CheckAsync(ErrorCode.UnsupportedAssignor, request => request.ServerAssignor = "sticky");
        await CheckAsync(ErrorCode.InvalidRegularExpression, request => request.SubscribedTopicRegex = "a)|(b");
        await CheckAsync(ErrorCode.InvalidRegularExpression, request => request.SubscribedTopicRegex = @"(a)\1");
        Assert.Empty((await _bench.Handlers.AskAsync(new ListGroupsRequest(), 5)).Groups);
    }

    [Fact]
    public async Task A_pattern_reads_the_topics_that_it_matches_also_those_that_come_later()
    {
        ConsumerGroupHeartbeatRequest join = JoinOf("one");
        (join.SubscribedTopicNames, join.SubscribedTopicRegex) = (null, "ord.*|.*offsets");
        Assert.Equal("0,1", AssignedTo(await AskAsync(join, 1)));
        _bench.Handlers.Cluster.AddTopic("ordered", 1);
        _bench.Handlers.Cluster.AddTopic("disorder", 1);
        ConsumerGroupHeartbeatResponse more = await AskAsync(BeatOf("one", 1, 0, 1), 1);
        Assert.Equal((2, 3), (more.MemberEpoch, AssignedTo(more)!.Split(',').Length));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_static_member_that_restarts_has_only_its_new_subscription(bool isClassic)
    {
        _bench.Handlers.Cluster.AddTopic("audit", 1);
        await AskAsync(JoinOf("other"), 1);
        ConsumerGroupHeartbeatRequest old = JoinOf("old", "instance");
        (old.SubscribedTopicRegex, old.ServerAssignor, old.RackId) = ("aud.*", "range", "east");
        await AskAsync(old, 1);
        await AskAsync(LeaveOf("old", "instance"), 1);

        if (isClassic)
            await ClassicAsync(_bench, "", "instance");
        else
            await AskAsync(JoinOf("new", "instance"), 1);

        var group = (await _bench.AskAsync(new ConsumerGroupDescribeRequest { GroupIds = { "g" } }, 1)).Groups[0];
        var member = group.Members.Single(each => each.InstanceId == "instance");
        Assert.Equal(("uniform", null, null), (group.AssignorName, member.SubscribedTopicRegex, member.RackId));
        Assert.DoesNotContain(member.TargetAssignment.TopicPartitions, each => each.TopicName == "audit");
    }

    [Theory]
    [InlineData(true, null, "orders")]
    [InlineData(false, null, "orders")]
    [InlineData(true, false, "audit,orders")]
    [InlineData(false, false, "audit,orders")]
    public async Task A_running_group_loses_only_old_offsets_of_other_topics(bool isClassic, bool? isOn, string kept)
    {
        _bench.Handlers.Cluster.AddTopic("audit", 1);
        var commit = new OffsetCommitRequest { GroupId = "g" };
        commit.Topics.Add(new() { Name = "audit", Partitions = { new() } });
        commit.Topics.Add(new() { Name = "orders", Partitions = { new() } });
        await _bench.AskAsync(commit, 9);
        if (isClassic)
        {
            string member = (await ClassicAsync("")).MemberId;
            int generation = (await ClassicAsync(member)).GenerationId;
            Assert.Equal("audit,orders", await ExpireAsync(-TimeSpan.FromHours(1)));
            await SyncAsync(member, generation, 0, 1);
        }
        else
            await AskAsync(JoinOf("one"), 1);

        Assert.Equal("audit,orders", await ExpireAsync(TimeSpan.FromHours(1)));
        Assert.Equal(kept, await ExpireAsync(-TimeSpan.FromHours(1)));

        async Task<string> ExpireAsync(TimeSpan retention)
        {
            _bench.Handlers.Services.Groups.Expire(retention, isOn);
            _bench.Log.TakeProposals();
            _bench.Log.CommitAll();
            var fetch = new OffsetFetchRequest { Groups = { new() { GroupId = "g", Topics = null } } };
            return string.Join(',', (await _bench.AskAsync(fetch, 9)).Groups[0].Topics.Select(each => each.Name));
        }
    }

    [Fact]
    public async Task Offsets_are_committed_and_fetched_in_the_epoch_that_a_member_is_in()
    {
        await AskAsync(JoinOf("one"), 1);
        Assert.Equal(ErrorCode.None, await CommitAsync("one", 1, 9));
        Assert.Equal(ErrorCode.StaleMemberEpoch, await CommitAsync("one", 2, 9));
        Assert.Equal(ErrorCode.IllegalGeneration, await CommitAsync("one", 2, 8));
        Assert.Equal(ErrorCode.UnknownMemberId, await CommitAsync("", -1, 9));
        Assert.Equal(ErrorCode.None, await FetchAsync("one", 1));
        Assert.Equal(ErrorCode.None, await FetchAsync(null, -1));
        Assert.Equal(ErrorCode.StaleMemberEpoch, await FetchAsync("one", 0));
        Assert.Equal(ErrorCode.UnknownMemberId, await FetchAsync("two", 1));

        await AskAsync(LeaveOf("one"), 1);
        Assert.Equal(ErrorCode.UnknownMemberId, await CommitAsync("one", 1, 9));
        Assert.Equal(ErrorCode.None, await CommitAsync("", -1, 9));
    }

    [Fact]
    public async Task A_classic_group_moves_while_it_runs_and_comes_back_when_nobody_else_is_left()
    {
        string old = (await ClassicAsync("")).MemberId;
        JoinGroupResponse joined = await ClassicAsync(old);
        Assert.Equal((1, old), (joined.GenerationId, joined.Leader));
        Assert.Equal("0,1", await SyncAsync(old, 1, 0, 1));

        // It has what it had, until it is asked to join again.
        ConsumerGroupHeartbeatResponse first = await AskAsync(JoinOf("new"), 1);
        Assert.Equal((ErrorCode.None, 2), (first.ErrorCode, first.MemberEpoch));
        Assert.Equal("", AssignedTo(first));
        Assert.Equal(ErrorCode.RebalanceInProgress, await HeartbeatAsync(old, 1));
        joined = await ClassicAsync(old);
        Assert.Equal((ErrorCode.None, 2, ""), (joined.ErrorCode, joined.GenerationId, joined.Leader));
        int kept = int.Parse(await SyncAsync(old, 2));
        Assert.Equal(ErrorCode.None, await HeartbeatAsync(old, 2));
        Assert.Equal($"{1 - kept}", AssignedTo(await AskAsync(BeatOf("new", 2), 1)));
        Assert.Equal(ErrorCode.None, await CommitAsync(old, 2, 8));
        Assert.Equal(ErrorCode.IllegalGeneration, await CommitAsync(old, 1, 8));
        var request = new ConsumerGroupDescribeRequest();
        request.GroupIds.Add("g");
        ConsumerGroupDescribeResponse described = await _bench.Handlers.AskAsync(request, 1);
        Assert.Equal([0, 1], described.Groups[0].Members.Select(member => (int)member.MemberType).Order());

        await AskAsync(LeaveOf("new"), 1);
        Assert.Equal(ErrorCode.RebalanceInProgress, await HeartbeatAsync(old, 2));
        joined = await ClassicAsync(old);
        Assert.Equal((3, old), (joined.GenerationId, joined.Leader));
        Assert.Equal("classic", (await _bench.Handlers.AskAsync(new ListGroupsRequest(), 5)).Groups[0].GroupType);
    }

    [Fact]
    public async Task A_classic_member_joins_a_group_of_the_newer_protocol_and_leaves_it()
    {
        await AskAsync(JoinOf("one"), 1);
        string old = (await ClassicAsync("")).MemberId;
        Assert.Equal(2, (await ClassicAsync(old)).GenerationId);
        Assert.Equal("", await SyncAsync(old, 2));
        int kept = int.Parse(AssignedTo(await AskAsync(BeatOf("one", 1, 0, 1), 1))!);
        Assert.Equal(ErrorCode.None, await HeartbeatAsync(old, 2));
        await AskAsync(BeatOf("one", 1, kept), 1);
        Assert.Equal(ErrorCode.RebalanceInProgress, await HeartbeatAsync(old, 2));
        await ClassicAsync(old);
        Assert.Equal($"{1 - kept}", await SyncAsync(old, 2));

        var leave = new LeaveGroupRequest { GroupId = "g" };
        leave.Members.Add().MemberId = old;
        Assert.Equal(ErrorCode.None, (await _bench.AskAsync(leave, 3)).Members[0].ErrorCode);
        _bench.Log.TakeProposals();
        _bench.Log.CommitAll();
        Assert.Equal("0,1", AssignedTo(await AskAsync(BeatOf("one", 2, kept), 1)));
    }

    [Fact]
    public async Task Where_groups_must_not_move_who_comes_with_the_other_protocol_is_told_so()
    {
        using var bench = new CoordinatedBench(
            "--group.consumer.migration.policy=disabled", "--group.initial.rebalance.delay.ms=0");
        bench.Log.Lead(1);
        string old = (await ClassicAsync(bench, "")).MemberId;
        await ClassicAsync(bench, old);
        ConsumerGroupHeartbeatResponse refused = await bench.AskAsync(JoinOf("one"), 1);
        Assert.Equal(ErrorCode.GroupIdNotFound, refused.ErrorCode);
        Assert.Contains("group.consumer.migration.policy", refused.ErrorMessage);

        // Empty, it is whatever its next member speaks.
        var leave = new LeaveGroupRequest { GroupId = "g" };
        leave.Members.Add().MemberId = old;
        await bench.AskAsync(leave, 3);
        bench.Log.TakeProposals();
        bench.Log.CommitAll();
        Assert.Equal("0,1", AssignedTo(await bench.AskAsync(JoinOf("one"), 1)));
    }

    [Fact]
    public async Task Groups_are_shown_in_both_ways_and_deleted_when_they_are_empty()
    {
        await AskAsync(JoinOf("one"), 1);
        await AskAsync(JoinOf("two"), 1);
        var request = new ConsumerGroupDescribeRequest();
        request.GroupIds.AddRange(["g", "none"]);
        ConsumerGroupDescribeResponse described = await _bench.Handlers.AskAsync(request, 1);
        Assert.Equal(ErrorCode.GroupIdNotFound, described.Groups[1].ErrorCode);
        ConsumerGroupDescribeResponse.DescribedGroup group = described.Groups[0];
        Assert.Equal(("Reconciling", 2, 2, "uniform"),
            (group.GroupState, group.GroupEpoch, group.AssignmentEpoch, group.AssignorName));
        Assert.Equal(["one", "two"], group.Members.Select(member => member.MemberId));
        Assert.Equal("orders", group.Members[0].Assignment.TopicPartitions[0].TopicName);
        Assert.Single(group.Members[1].TargetAssignment.TopicPartitions[0].Partitions);

        ListGroupsResponse listed = await _bench.Handlers.AskAsync(new ListGroupsRequest(), 5);
        Assert.Equal(("g", "consumer", "consumer"),
            (listed.Groups[0].GroupId, listed.Groups[0].ProtocolType, listed.Groups[0].GroupType));
        var old = new DescribeGroupsRequest();
        old.Groups.Add("g");
        DescribeGroupsResponse classic = await _bench.Handlers.AskAsync(old, 5);
        Assert.Equal(2, classic.Groups[0].Members.Count);

        var delete = new DeleteGroupsRequest();
        delete.GroupsNames.Add("g");
        Assert.Equal(ErrorCode.NonEmptyGroup, (await _bench.AskAsync(delete, 2)).Results[0].ErrorCode);
        await AskAsync(LeaveOf("one"), 1);
        await AskAsync(LeaveOf("two"), 1);
        Assert.Equal(ErrorCode.None, (await _bench.AskAsync(delete, 2)).Results[0].ErrorCode);
        Assert.Empty((await _bench.Handlers.AskAsync(new ListGroupsRequest(), 5)).Groups);
    }

    private static ConsumerGroupHeartbeatRequest JoinOf(string member, string? instance = null) => new()
    {
        GroupId = "g",
        MemberId = member,
        InstanceId = instance,
        RebalanceTimeoutMs = 30_000,
        SubscribedTopicNames = ["orders"],
        TopicPartitions = new(),
    };

    private static ConsumerGroupHeartbeatRequest LeaveOf(string member, string? instance = null) =>
        new() { GroupId = "g", MemberId = member, InstanceId = instance, MemberEpoch = -1 };

    private static string? AssignedTo(ConsumerGroupHeartbeatResponse response) => response.Assignment is null
        ? null
        : string.Join(',', response.Assignment.TopicPartitions.SelectMany(topic => topic.Partitions));

    private ConsumerGroupHeartbeatRequest BeatOf(string member, int epoch, params int[] owned)
    {
        var request = new ConsumerGroupHeartbeatRequest
        {
            GroupId = "g",
            MemberId = member,
            MemberEpoch = epoch,
            TopicPartitions = new(),
        };
        if (owned.Length == 0)
            return request;
        ConsumerGroupHeartbeatRequest.OwnedPartitions topic = request.TopicPartitions.Add();
        topic.TopicId = _bench.Handlers.Cluster.Image.FindTopic("orders")!.Id;
        topic.Partitions.AddRange(owned);
        return request;
    }

    private Task<ConsumerGroupHeartbeatResponse> AskAsync(ConsumerGroupHeartbeatRequest request, short version) =>
        _bench.AskAsync(request, version);

    private async Task<ErrorCode> ErrorOf(ConsumerGroupHeartbeatRequest request) =>
        (await AskAsync(request, 1)).ErrorCode;

    private async Task CheckAsync(ErrorCode expected, Action<ConsumerGroupHeartbeatRequest> spoil)
    {
        ConsumerGroupHeartbeatRequest request = JoinOf("one");
        spoil(request);
        ConsumerGroupHeartbeatResponse response = await AskAsync(request, 1);
        Assert.Equal(expected, response.ErrorCode);
        Assert.NotEmpty(response.ErrorMessage!);
    }

    private Task<JoinGroupResponse> ClassicAsync(string member) => ClassicAsync(_bench, member);

    private static Task<JoinGroupResponse> ClassicAsync(CoordinatedBench bench, string member, string? instance = null)
    {
        var request = new JoinGroupRequest
        {
            GroupId = "g",
            MemberId = member,
            GroupInstanceId = instance,
            ProtocolType = "consumer",
            SessionTimeoutMs = 30_000,
            RebalanceTimeoutMs = 60_000,
        };
        var subscription = new ConsumerProtocolSubscription();
        subscription.Topics.Add("orders");
        JoinGroupRequest.JoinGroupRequestProtocol protocol = request.Protocols.Add();
        (protocol.Name, protocol.Metadata) = ("range", BytesOf(subscription));
        return bench.AskAsync(request, 5);
    }

    /// <summary>What it is given, and gives to itself if it leads.</summary>
    private async Task<string> SyncAsync(string member, int generation, params int[] assigned)
    {
        var request = new SyncGroupRequest { GroupId = "g", MemberId = member, GenerationId = generation };
        if (assigned.Length > 0)
        {
            var assignment = new ConsumerProtocolAssignment();
            ConsumerProtocolAssignment.TopicPartition topic = assignment.AssignedPartitions.Add();
            topic.Topic = "orders";
            topic.Partitions.AddRange(assigned);
            SyncGroupRequest.SyncGroupRequestAssignment own = request.Assignments.Add();
            (own.MemberId, own.Assignment) = (member, BytesOf(assignment));
        }

        SyncGroupResponse response = await _bench.AskAsync(request, 3);
        Assert.Equal(ErrorCode.None, response.ErrorCode);
        var reader = new ProtocolReader(response.Assignment);
        var given = new ConsumerProtocolAssignment();
        given.Read(ref reader, reader.ReadInt16());
        return string.Join(',', given.AssignedPartitions.SelectMany(topic => topic.Partitions));
    }

    private static byte[] BytesOf(IMessagePart message)
    {
        using var writer = new ProtocolWriter();
        writer.WriteInt16(0);
        message.Write(writer, 0);
        return writer.ToArray();
    }

    private async Task<ErrorCode> HeartbeatAsync(string member, int generation) => (await _bench.Handlers.AskAsync(
        new HeartbeatRequest { GroupId = "g", MemberId = member, GenerationId = generation }, 3)).ErrorCode;

    private async Task<ErrorCode> CommitAsync(string member, int epoch, short version)
    {
        var request = new OffsetCommitRequest { GroupId = "g", MemberId = member, GenerationId = epoch };
        OffsetCommitRequest.OffsetCommitRequestTopic topic = request.Topics.Add();
        topic.Name = "orders";
        topic.Partitions.Add().CommittedOffset = 3;
        return (await _bench.AskAsync(request, version)).Topics[0].Partitions[0].ErrorCode;
    }

    private async Task<ErrorCode> FetchAsync(string? member, int epoch)
    {
        var request = new OffsetFetchRequest();
        OffsetFetchRequest.OffsetFetchRequestGroup group = request.Groups.Add();
        (group.GroupId, group.MemberId, group.MemberEpoch, group.Topics) = ("g", member, epoch, null);
        return (await _bench.AskAsync(request, 9)).Groups[0].ErrorCode;
    }
}
