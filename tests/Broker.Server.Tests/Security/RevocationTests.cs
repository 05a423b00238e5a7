using Broker.Client;
using Broker.Model.Acls;
using Broker.Protocol;
using Broker.Protocol.Messages;
using Broker.Server.Tests.Handlers;
using Broker.Server.Tests.Handlers.Departing;
using Broker.Server.Tests.Handlers.Groups;
using Broker.Server.Tests.Queues;
using Broker.Testing;
using Xunit;
using static Broker.Model.Acls.AclOperation;
using static Broker.Server.Tests.Security.SecuredBench;

namespace Broker.Server.Tests.Security;

/// <summary>Kafka requests that are waiting when their access is revoked. No wait here ends by itself.</summary>
public sealed class RevocationTests
{
    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_fetch_ends_without_later_records(bool isRecordFirst)
    {
        using var bench = new HandlerBench(AuthorizerOn);
        FakePartition partition = bench.Partitions.Host(bench.Cluster.AddTopic(Name, 1), 0);
        Grant(bench, OnTopic(Read));
        FetchRequest request = DepartureTests.Fetching(int.MaxValue);
        request.SessionEpoch = 0;
        Task<FetchResponse> waiting = bench.AskAsync(request, 11);
        Assert.Equal(1, partition.Waiters);

        Grant(bench, OnTopic(Read), OnTopic(Read) with { Permission = AclPermission.Deny });
        if (isRecordFirst)
            partition.Append(50);
        else
            bench.Services.Authorizer.NotifyWatchers();

        FetchResponse.PartitionData data = (await waiting).Responses[0].Partitions[0];
        Assert.Equal(ErrorCode.TopicAuthorizationFailed, data.ErrorCode);
        Assert.Equal((0, -1, 0), (data.Records.Length, data.HighWatermark, partition.Waiters));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_session_loses_its_quiet_partitions(bool isWaiting)
    {
        using var bench = new HandlerBench(AuthorizerOn);
        bench.Partitions.Host(bench.Cluster.AddTopic(Name, 1), 0);
        Grant(bench, OnTopic(Read));
        FetchRequest request = DepartureTests.Fetching(0);
        request.SessionEpoch = 0;
        int id = (await bench.AskAsync(request, 11)).SessionId;
        await FetchAsync(epoch: 1, maxWaitMs: 0);

        Task<FetchResponse>? waiting = isWaiting ? FetchAsync(2, int.MaxValue) : null;
        Grant(bench, OnTopic(Read), OnTopic(Read) with { Permission = AclPermission.Deny });
        bench.Services.Authorizer.NotifyWatchers();

        FetchResponse response = await (waiting ?? FetchAsync(2, int.MaxValue));
        Assert.Equal(ErrorCode.TopicAuthorizationFailed, response.Responses[0].Partitions[0].ErrorCode);

        Task<FetchResponse> FetchAsync(int epoch, int maxWaitMs) => bench.AskAsync(
            new FetchRequest { SessionId = id, SessionEpoch = epoch, MaxWaitMs = maxWaitMs, MinBytes = 1 }, 11);
    }

    [Fact]
    public async Task A_fetch_outlasts_a_change_that_leaves_its_access()
    {
        using var bench = new HandlerBench(AuthorizerOn);
        FakePartition partition = bench.Partitions.Host(bench.Cluster.AddTopic(Name, 1), 0);
        Grant(bench, OnTopic(Read));
        Task<FetchResponse> waiting = bench.AskAsync(DepartureTests.Fetching(int.MaxValue), 11);

        Grant(bench, OnTopic(All));
        bench.Services.Authorizer.NotifyWatchers();
        partition.Append(50);

        Assert.Equal(50, (await waiting).Responses[0].Partitions[0].Records.Length);
    }

    [Fact]
    public async Task A_join_ends_and_its_member_leaves()
    {
        using var bench = new CoordinatedBench(AuthorizerOn, "--group.initial.rebalance.delay.ms=300000");
        bench.Log.Lead(1);
        Grant(bench.Handlers, OnGroup(Read));
        var join = new JoinGroupRequest { GroupId = Name, ProtocolType = "test", SessionTimeoutMs = 300_000 };
        (join.RebalanceTimeoutMs, join.Protocols.Add().Name) = (300_000, "range");
        join.MemberId = (await bench.AskAsync(join, 5)).MemberId;
        Task<JoinGroupResponse> waiting = bench.AskAsync(join, 5);

        Grant(bench.Handlers, OnGroup(Describe));
        bench.Handlers.Services.Authorizer.NotifyWatchers();

        Assert.Equal(ErrorCode.GroupAuthorizationFailed, (await waiting).ErrorCode);
        Assert.Empty((await bench.AskAsync(new DescribeGroupsRequest { Groups = { Name } }, 5)).Groups[0].Members);
    }

    [Fact]
    public async Task A_sync_ends_and_only_its_member_leaves()
    {
        using var bench = new CoordinatedBench(AuthorizerOn, "--group.initial.rebalance.delay.ms=0");
        bench.Log.Lead(1);
        Grant(bench.Handlers, OnGroup(Read));
        string leader = (await JoinAsync((await JoinAsync("")).MemberId)).MemberId;

        // The new member starts a rebalance, which waits for the leader.
        string[] ids = [(await JoinAsync("")).MemberId, leader];
        JoinGroupResponse follower = (await Task.WhenAll(ids.Select(JoinAsync))).Single(r => r.MemberId != r.Leader);
        Task<SyncGroupResponse> waiting = bench.AskAsync(
            new SyncGroupRequest { GroupId = Name, MemberId = follower.MemberId, GenerationId = follower.GenerationId },
            3);
        Assert.False(waiting.IsCompleted);

        Grant(bench.Handlers, OnGroup(Describe));
        bench.Handlers.Services.Authorizer.NotifyWatchers();

        Assert.Equal(ErrorCode.GroupAuthorizationFailed, (await waiting).ErrorCode);
        var group = (await bench.AskAsync(new DescribeGroupsRequest { Groups = { Name } }, 5)).Groups[0];
        Assert.Equal(follower.Leader, Assert.Single(group.Members).MemberId);

        Task<JoinGroupResponse> JoinAsync(string member)
        {
            var join = new JoinGroupRequest { GroupId = Name, ProtocolType = "test", SessionTimeoutMs = 300_000 };
            (join.MemberId, join.RebalanceTimeoutMs, join.Protocols.Add().Name) = (member, 300_000, "range");
            return bench.Handlers.AskAsync(join, 5);
        }
    }

    [Theory]
    [Trait("Tier", "Default")]
    [InlineData(AclResourceType.Topic, ErrorCode.TopicAuthorizationFailed)]
    [InlineData(AclResourceType.Group, ErrorCode.GroupAuthorizationFailed)]
    public async Task A_share_fetch_ends_and_its_jobs_return(AclResourceType type, ErrorCode expected)
    {
        var options = new TestClusterOptions { Brokers = 1 };
        options.Settings["authorizer.class.name"] = "StandardAuthorizer";
        options.Settings["allow.everyone.if.no.acl.found"] = "true";
        options.Settings["group.share.max.record.lock.duration.ms"] = "600000";
        await using TestCluster cluster = await TestCluster.StartAsync(options, Token);
        await using BrokerClient admin = await cluster.ConnectAsync(Token);
        TestQueue queue = await TestQueue.CreateAsync(cluster, Name, "share.record.lock.duration.ms=600000");
        await queue.ProduceAsync(1);
        using ShareWorker worker = await queue.JoinAsync();
        await worker.ReceiveAsync(1);
        await worker.Connection.SendAsync(worker.NextFetch(1, int.MaxValue), 1);

        await admin.Acls.CreateAsync([new("User:*", Describe, type, Name)], Token);

        List<ErrorCode> errors = [];
        var response = await worker.Connection.ReadAsync<ShareFetchResponse>(ApiKey.ShareFetch, 1);
        ((IResponse)response).ForEachError(errors.Add);
        Assert.Equal([expected], errors);
        while ((await admin.Queues.ListOffsetsAsync(Name, Token))[0].InFlight != 0)
            await Task.Delay(20, Token);
        await admin.Acls.CreateAsync([new("User:*", All, type, Name)], Token);
        using ShareWorker next = await queue.JoinAsync();
        Assert.Equal("v0", (await next.ReceiveAsync(1))[0].Value);
    }
}
