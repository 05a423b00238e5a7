using System.Collections.Immutable;
using Broker.Metadata;
using Broker.Model;
using Broker.Model.Acls;
using Broker.Protocol;
using Broker.Protocol.Messages;
using Broker.Server.Controller;
using Broker.Server.Groups.Streams;
using Broker.Server.Monitoring;
using Broker.Server.Tests.Groups.Streams;
using Microsoft.Extensions.Time.Testing;
using Xunit;
using static Broker.Server.Tests.Security.SecuredBench;
using Request = Broker.Protocol.Messages.StreamsGroupHeartbeatRequest;
using Response = Broker.Protocol.Messages.StreamsGroupHeartbeatResponse;

namespace Broker.Server.Tests.Handlers.Groups;

/// <summary>The APIs of KIP-1071. A member's process and host are the first letter of its id.</summary>
public sealed class StreamsGroupHandlersTests : IDisposable
{
    private readonly FakeTimeProvider _time = new();
    private readonly CoordinatedBench _bench;

    public StreamsGroupHandlersTests()
    {
        _bench = new(
            _time, AuthorizerOn, "--group.streams.max.size=2", "--group.streams.initial.rebalance.delay.ms=0",
            "--group.initial.rebalance.delay.ms=0");
        _bench.Log.Lead(1);
        Handlers.Cluster.AddTopic("log", 2);
        Grant(Handlers, OnGroup(AclOperation.All), OnTopic(AclOperation.All, "*"));
    }

    private HandlerBench Handlers => _bench.Handlers;

    public void Dispose() => _bench.Dispose();

    [Fact]
    public async Task A_task_moves_after_its_revocation_and_old_commits_of_it_are_fenced()
    {
        Configure(GroupConfigTable.StreamsStandbyReplicas, "1");
        Assert.Equal("2: 0,1/", Tasks(await SendAsync(Join("a"))));
        Assert.Null((await SendAsync(Beat("a", 2, 0, 1))).ActiveTasks);
        Assert.Equal("3: /0", Tasks(await SendAsync(Join("b"))));
        Assert.Equal(ErrorCode.GroupMaxSizeReached, (await SendAsync(Join("c"))).ErrorCode);
        Assert.Equal("2: 0/", Tasks(await SendAsync(Beat("a", 2, 0, 1))));

        _bench.Log.Lead(2);
        Assert.Equal("3: /0", Tasks(await SendAsync(Beat("b", 3))));
        Assert.Equal(ErrorCode.None, await CommitAsync("a", 2, partition: 1));
        Assert.Equal("3: 0/1", Tasks(await SendAsync(Beat("a", 2, 0))));
        Assert.Equal("3: 1/0", Tasks(await SendAsync(Beat("b", 3))));

        Assert.Equal(ErrorCode.None, await CommitAsync("a", 2, partition: 0));
        Assert.Equal(ErrorCode.StaleMemberEpoch, await CommitAsync("a", 2, partition: 1));
        Assert.Equal(ErrorCode.UnknownMemberId, await CommitAsync("", -1, partition: 1));
        Assert.Equal(ErrorCode.FencedMemberEpoch, (await SendAsync(Beat("a", 2, 0, 1))).ErrorCode);
        Assert.Equal(ErrorCode.InvalidRequest, (await SendAsync(Beat("a", 3, 7))).ErrorCode);
        Assert.Equal("Stable", (await DescribeAsync()).GroupState);
    }

    [Fact]
    public async Task An_endpoint_has_the_partitions_of_all_its_threads_and_is_sent_when_it_changes()
    {
        await SendAsync(Join("a1"));
        await SendAsync(Join("a2"));
        await SendAsync(Beat("a1", 2, 0));
        Request beat = Beat("a2", 3);
        Response response = await SendAsync(beat);
        Assert.Equal([0, 1], Assert.Single(response.PartitionsByUserEndpoint!).ActivePartitions[0].Partitions);

        beat.EndpointInformationEpoch = response.EndpointInformationEpoch;
        _bench.Log.Lead(2);
        Assert.Null((await SendAsync(beat)).PartitionsByUserEndpoint);
        await SendAsync(Beat("a1", -1));
        Assert.NotNull((await SendAsync(beat)).PartitionsByUserEndpoint);
    }

    [Fact]
    public async Task The_group_configs_delay_the_first_assignment_and_end_sessions()
    {
        Configure(GroupConfigTable.StreamsInitialRebalanceDelayMs, "3000");
        Response joined = await SendAsync(Join("a"));
        Assert.Equal(("1: /", StreamsStatusCode.AssignmentDelayed), (Tasks(joined), StatusOf(joined)));
        Assert.Equal("Assigning", (await DescribeAsync()).GroupState);

        _time.Advance(TimeSpan.FromSeconds(3));
        Configure(GroupConfigTable.StreamsSessionTimeoutMs, "6000");
        Assert.Equal("2: 0,1/", Tasks(await SendAsync(Beat("a", 1))));
        _time.Advance(TimeSpan.FromSeconds(7));
        Assert.Equal(ErrorCode.UnknownMemberId, (await SendAsync(Beat("a", 2))).ErrorCode);
    }

    [Fact]
    public async Task Internal_topics_are_created_as_the_member_and_failures_are_reported()
    {
        var monitor = new StreamsGroupMonitor(Handlers.Services.Groups);
        AclBinding[] acls = [OnGroup(AclOperation.Read), OnTopic(AclOperation.Describe, "*")];
        Grant(Handlers, acls);
        Assert.Equal(StreamsStatusCode.MissingInternalTopics, StatusOf(await SendAsync(Join("a", "orders #new"))));
        Assert.Contains("Creating 'new' failed", (await DescribeAsync()).Problem, StringComparison.Ordinal);
        Assert.Empty(Handlers.Controller.Wishes);
        Assert.Null(monitor.Check());

        Grant(Handlers, [.. acls, OnTopic(AclOperation.Create, "new")]);
        Handlers.Controller.Fault = ControllerFault.Refused;
        Handlers.Controller.Refusal = new(RefusalReason.TeamLimit, "The team is full.");
        await SendAsync(Beat("a", 2));
        Assert.EndsWith("is full.", (await SendAsync(Beat("a", 2))).Status![0].StatusDetail, StringComparison.Ordinal);
        TopicWish spec = Assert.Single(Handlers.Controller.Wishes);
        Assert.Equal((2, -1, "User:alice"), (spec.Partitions, spec.ReplicationFactor, spec.Principal));
        Assert.Equal("retention.ms", Assert.Single(spec.Configs).Key);

        _time.Advance(TimeSpan.FromSeconds(30));
        await SendAsync(Beat("a", 2));
        Assert.NotNull(monitor.Check());
        Assert.Equal(2, Handlers.Controller.Wishes.Count);
        Handlers.Cluster.AddTopic("new", 2);
        Assert.Equal("3: 0,1/", Tasks(await SendAsync(Beat("a", 2))));
        Assert.Null(monitor.Check());
    }

    [Fact]
    public async Task An_application_that_keeps_restarting_shows_in_health_until_it_is_given_up()
    {
        var monitor = new StreamsGroupMonitor(Handlers.Services.Groups);
        foreach (string member in (string[])["a", "b"])
        {
            Assert.Null(monitor.Check());
            Assert.Equal(StreamsStatusCode.MissingSourceTopics, StatusOf(await SendAsync(Join(member, "absent"))));
            await SendAsync(Beat(member, -1));
            _time.Advance(TimeSpan.FromMinutes(5));
        }

        Assert.NotNull(monitor.Check());
        _time.Advance(TimeSpan.FromMinutes(5));
        Assert.Null(monitor.Check());
    }

    [Fact]
    public async Task A_task_that_the_member_has_not_reported_yet_is_revoked_explicitly()
    {
        await SendAsync(Join("a"));
        await SendAsync(Beat("a", 2, 0));
        await SendAsync(Join("b"));

        Assert.Equal("2: 0/", Tasks(await SendAsync(new() { GroupId = Name, MemberId = "a", MemberEpoch = 2 })));
        Assert.Equal("3: 0/", Tasks(await SendAsync(Beat("a", 2, 0))));
    }

    [Fact]
    public async Task Topics_of_the_topology_are_hidden_from_a_caller_without_Describe()
    {
        await SendAsync(Join("a"));
        Grant(Handlers, OnGroup(AclOperation.All), OnTopic(AclOperation.All));

        Assert.Equal(ErrorCode.TopicAuthorizationFailed, (await DescribeAsync()).ErrorCode);
        Assert.Equal(ErrorCode.TopicAuthorizationFailed, (await SendAsync(Join("b"))).ErrorCode);
        Assert.Equal(ErrorCode.TopicAuthorizationFailed, (await SendAsync(Beat("a", 2))).ErrorCode);
    }

    [Fact]
    public async Task A_shutdown_survives_a_failover_and_ends_with_the_last_member()
    {
        await SendAsync(Join("a"));
        await SendAsync(Join("b"));
        await SendAsync(new() { GroupId = Name, MemberId = "b", MemberEpoch = -1, ShutdownApplication = true });

        _bench.Log.Lead(2);
        Assert.Equal(StreamsStatusCode.ShutdownApplication, StatusOf(await SendAsync(Beat("a", 2))));
        await SendAsync(Beat("a", -1));
        Assert.Empty((await SendAsync(Join("a"))).Status!);
    }

    [Fact]
    public async Task Version_1_accepts_task_offsets_and_stores_no_topology_description()
    {
        Request join = Join("one");
        (join.TaskOffsets, join.TaskEndOffsets) = ([new() { SubtopologyId = "0", Offset = 7 }], []);
        Response joined = await _bench.AskAsync(join, 1);
        Assert.Equal(
            (ErrorCode.None, -1, false), (joined.ErrorCode, joined.MaxWarmupLag, joined.TopologyDescriptionRequired));

        foreach (bool includes in (bool[])[false, true])
        {
            StreamsGroupDescribeRequest request =
                new() { GroupIds = { join.GroupId }, IncludeTopologyDescription = includes };
            var group = (await _bench.AskAsync(request, 1)).Groups[0];
            Assert.Equal(("sticky", includes ? 1 : 0), (group.AssignorName, group.TopologyDescriptionStatus));
            Assert.Null(group.TopologyDescription);
        }
    }

    [Fact]
    public async Task Only_an_empty_group_changes_its_topology()
    {
        await SendAsync(Join("a", epoch: 1));
        Assert.Equal(ErrorCode.InvalidRequest, (await SendAsync(Join("b", "orders", epoch: 1))).ErrorCode);
        Assert.Equal(StreamsStatusCode.StaleTopology, StatusOf(await SendAsync(Join("b", "orders"))));

        await SendAsync(Beat("a", -1));
        await SendAsync(Beat("b", -1));
        Assert.Equal(2, (await DescribeAsync()).Topology!.Subtopologies![0].StateChangelogTopics[0].Partitions);
        await SendAsync(Join("b", "orders"));
        Assert.Empty((await DescribeAsync()).Topology!.Subtopologies![0].StateChangelogTopics);
    }

    [Fact]
    public async Task Only_an_empty_group_changes_its_type_and_it_keeps_its_offsets()
    {
        var consumer = new ConsumerGroupHeartbeatRequest { GroupId = Name, MemberId = "c", RebalanceTimeoutMs = 1 };
        (consumer.SubscribedTopicNames, consumer.TopicPartitions) = ([Name], []);
        var classic = new JoinGroupRequest { GroupId = Name, ProtocolType = "consumer", SessionTimeoutMs = 30_000 };
        classic.Protocols.Add().Name = "stream";
        await CommitAsync("", -1, partition: 0);

        await SendAsync(Join("a"));
        Assert.Equal(ErrorCode.GroupIdNotFound, (await _bench.AskAsync(consumer, 1)).ErrorCode);
        Assert.Equal(ErrorCode.InconsistentGroupProtocol, (await _bench.AskAsync(classic, 0)).ErrorCode);
        await RemoveAsync("a", "streams");
        Assert.Equal(ErrorCode.None, (await _bench.AskAsync(consumer, 1)).ErrorCode);
        Assert.Equal(ErrorCode.GroupIdNotFound, (await SendAsync(Join("a"))).ErrorCode);
        await RemoveAsync("c", "consumer");
        await SendAsync(Join("a"));
        await RemoveAsync("a", "streams");
        string member = (await _bench.AskAsync(classic, 0)).MemberId;
        Assert.Equal(ErrorCode.GroupIdNotFound, (await SendAsync(Join("a"))).ErrorCode);
        await RemoveAsync(member, "classic");
        await SendAsync(Join("a"));
        await RemoveAsync("a", "streams");

        Assert.Single((await _bench.AskAsync(new OffsetFetchRequest { GroupId = Name, Topics = null }, 5)).Topics);

        async Task RemoveAsync(string id, string type)
        {
            Assert.Equal(type, (await _bench.AskAsync(new ListGroupsRequest(), 5)).Groups[0].GroupType);
            await _bench.AskAsync(new LeaveGroupRequest { GroupId = Name, MemberId = id }, 0);
            _bench.Log.TakeProposals();
            _bench.Log.CommitAll();
        }
    }

    [Fact]
    public async Task Offsets_and_the_group_are_deleted_only_without_members()
    {
        var offsets = (OffsetDeleteRequest)RequestOf(ApiKey.OffsetDelete, 0, default);
        await SendAsync(Join("a"));
        await CommitAsync("a", 2, partition: 0);
        Assert.Equal((ErrorCode.GroupSubscribedToTopic, ErrorCode.NonEmptyGroup), await DeleteAsync());

        await SendAsync(Beat("a", -1));
        Assert.Equal((ErrorCode.None, ErrorCode.None), await DeleteAsync());
        Assert.Empty((await _bench.AskAsync(new ListGroupsRequest(), 5)).Groups);

        async Task<(ErrorCode, ErrorCode)> DeleteAsync() => (
            (await _bench.AskAsync(offsets, 0)).Topics[0].Partitions[0].ErrorCode,
            (await _bench.AskAsync(new DeleteGroupsRequest { GroupsNames = { Name } }, 2)).Results[0].ErrorCode);
    }

    [Fact]
    public async Task Invalid_joins_are_refused_and_create_no_group()
    {
        Action<Request>[] mistakes =
        [
            r => r.MemberId = " ", r => r.RackId = "", r => r.InstanceId = "i", r => r.RebalanceTimeoutMs = -1,
            r => r.Topology = null, r => r.MemberEpoch = 1, r => r.MemberEpoch = -2, r => r.StandbyTasks = null,
            r => r.ProcessId = new('p', 1001),
            r => r.Topology!.Subtopologies[0].SourceTopicRegex.Add(".*"),
        ];
        foreach (Action<Request> mistake in mistakes)
            await RefusedAsync(ErrorCode.InvalidRequest, Join("a"), mistake);

        string huge = string.Join(';', Enumerable.Repeat("a", TopologyRules.MaxSubtopologies + 1));
        foreach (string text in (string[])["__consumer_offsets", "a/b", "a #log:2", "#log", "-r +r", "-r:-1", huge])
            await RefusedAsync(ErrorCode.StreamsInvalidTopology, Join("a", text), _ => { });
        await RefusedAsync(
            ErrorCode.StreamsInvalidTopology, Join("a", "a; b"), r => r.Topology!.Subtopologies[1].SubtopologyId = "0");
        await RefusedAsync(
            ErrorCode.StreamsInvalidTopology,
            Join("a", "a b join"),
            r => r.Topology!.Subtopologies[0].CopartitionGroups[0].SourceTopics.Add(2));
        Assert.Equal(ErrorCode.GroupIdNotFound, (await DescribeAsync()).ErrorCode);

        async Task RefusedAsync(ErrorCode code, Request request, Action<Request> change)
        {
            change(request);
            Assert.Equal(code, (await SendAsync(request)).ErrorCode);
        }
    }

    [Fact]
    public async Task The_standby_limit_applies()
    {
        using var bench = new HandlerBench();
        var alter = new IncrementalAlterConfigsRequest();
        alter.Resources.Add(new() { ResourceType = 32, ResourceName = Name });
        alter.Resources[0].Configs.Add(new() { Name = GroupConfigTable.StreamsStandbyReplicas, Value = " 3" });

        string? refusal = (await bench.AskAsync(alter, 1)).Responses[0].ErrorMessage;
        Assert.Contains("group.streams.max.standby.replicas", refusal, StringComparison.Ordinal);
    }

    private static Request Join(string member, string topology = "orders #log", int epoch = 0)
    {
        Request request = Beat(member, 0);
        request.Topology = TopologyCodec.MessageOf(TestTopology.Parse(topology, epoch));
        (request.RebalanceTimeoutMs, request.ProcessId) = (60_000, member[..1]);
        request.UserEndpoint = new() { Host = member[..1], Port = 80 };
        return request;
    }

    private static Request Beat(string member, int epoch, params int[] active) => new()
    {
        GroupId = Name,
        MemberId = member,
        MemberEpoch = epoch,
        ActiveTasks = [.. active.Select(index => new Request.TaskIds { SubtopologyId = "0", Partitions = { index } })],
        StandbyTasks = [],
        WarmupTasks = [],
    };

    /// <summary>The member epoch, the active tasks and the standby tasks.</summary>
    private static string Tasks(Response response) =>
        $"{response.MemberEpoch}: {string.Join(',', response.ActiveTasks!.SelectMany(each => each.Partitions))}/"
        + string.Join(',', response.StandbyTasks!.SelectMany(each => each.Partitions));

    private static StreamsStatusCode StatusOf(Response response) =>
        (StreamsStatusCode)Assert.Single(response.Status!).StatusCode;

    private Task<Response> SendAsync(Request request) => _bench.AskAsync(request, 0);

    private async Task<StreamsGroupDescribeResponse.DescribedGroup> DescribeAsync() =>
        (await _bench.AskAsync(new StreamsGroupDescribeRequest { GroupIds = { Name } }, 0)).Groups[0];

    private void Configure(string key, string value) => Handlers.Cluster.Apply(
        new GroupConfigsChanged(Name, ImmutableSortedDictionary<string, string>.Empty.Add(key, value)));

    private async Task<ErrorCode> CommitAsync(string member, int epoch, int partition)
    {
        var request = new OffsetCommitRequest { GroupId = Name, MemberId = member, GenerationId = epoch };
        request.Topics.Add(new() { Name = Name, Partitions = { new() { PartitionIndex = partition } } });
        return (await _bench.AskAsync(request, 9)).Topics[0].Partitions[0].ErrorCode;
    }
}
