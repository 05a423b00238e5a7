using Broker.Metadata;
using Broker.Model;
using Broker.Model.Acls;
using Broker.Protocol;
using Broker.Protocol.Messages;
using Broker.Server.Partitions;
using Broker.Server.Tests.Handlers;
using Broker.Server.Tests.Handlers.Departing;
using Broker.Server.Tests.Handlers.Transactions;
using Xunit;
using static Broker.Model.Acls.AclOperation;
using static Broker.Server.Tests.Security.SecuredBench;

namespace Broker.Server.Tests.Security;

/// <summary>Listings show only what the caller may see, and ACLs hold on the indirect paths too.</summary>
public sealed class VisibilityTests : IDisposable
{
    private readonly TransactionHandlerBench _bench = new(AuthorizerOn, "--auto.create.topics.enable=true");
    private readonly TopicImage _topic;

    public VisibilityTests() => _topic = Handlers.Cluster.AddTopic(Name, 1);

    private HandlerBench Handlers => _bench.Handlers;

    public void Dispose() => _bench.Dispose();

    [Fact]
    public async Task Topic_listings_are_filtered()
    {
        Grant(Handlers, OnTopic(Read), OnTopic(DescribeConfigs), OnCluster(Describe), OnCluster(DescribeConfigs));
        Handlers.Partitions.Host(_topic, 0);
        Handlers.Partitions.Host(Handlers.Cluster.Image.Topics["accounts"], 0);

        foreach (IRequest request in (IRequest[])[
            new MetadataRequest { Topics = null }, new DescribeTopicPartitionsRequest(),
            new DescribeLogDirsRequest { Topics = null }, new ListConfigResourcesRequest()])
        {
            (_, byte[] bytes) = await SendAsync(Handlers, request, ApiCatalogue.Of(request.ApiKey).MaxVersion);
            Assert.NotEqual(-1, bytes.AsSpan().IndexOf("orders"u8));
            Assert.Equal(-1, bytes.AsSpan().IndexOf("accounts"u8));
        }

        Assert.Empty(Handlers.Audit.Lines);
    }

    [Fact]
    public async Task A_topic_id_does_not_reveal_the_name()
    {
        var describe = new MetadataRequest { Topics = [new() { Name = null, TopicId = _topic.Id }] };
        var delete = new DeleteTopicsRequest { Topics = { new() { Name = null, TopicId = _topic.Id } } };

        foreach ((List<ErrorCode> errors, byte[] bytes) in
            new[] { await SendAsync(Handlers, describe, 12), await SendAsync(Handlers, delete, 6) })
        {
            Assert.Equal([ErrorCode.TopicAuthorizationFailed], errors);
            Assert.Equal(-1, bytes.AsSpan().IndexOf("orders"u8));
        }
    }

    [Fact]
    public async Task Auto_creation_needs_the_create_permission()
    {
        var request = new MetadataRequest { Topics = [new() { Name = "new" }], AllowAutoTopicCreation = true };
        Grant(Handlers, OnTopic(Write, "new"));
        Assert.Equal([ErrorCode.TopicAuthorizationFailed], (await SendAsync(Handlers, request, 9)).Errors);

        Grant(Handlers, OnTopic(Write, "new"), OnCluster(Create));
        await SendAsync(Handlers, request, 9);
        Assert.Single(Handlers.Audit.Lines, line => line.Contains("action=\"CreateTopic\" resource=\"Topic:new\""));
    }

    [Fact]
    public async Task Groups_and_their_offsets_are_filtered()
    {
        Grant(Handlers, OnGroup(All), OnTopic(Read));
        var commit = new OffsetCommitRequest { GroupId = Name, GenerationId = -1 };
        commit.Topics.Add(new() { Name = Name, Partitions = { new() { CommittedOffset = 7 } } });
        await _bench.AskAsync(commit, 5);
        var all = new OffsetFetchRequest { GroupId = Name, Topics = null };
        Assert.Single((await _bench.AskAsync(all, 5)).Topics);

        Grant(Handlers, OnGroup(All));
        Assert.Empty((await _bench.AskAsync(all, 5)).Topics);
        OffsetFetchResponse.OffsetFetchResponsePartition fetched = (await _bench.AskAsync(
            (OffsetFetchRequest)RequestOf(ApiKey.OffsetFetch, 5, default), 5)).Topics[0].Partitions[0];
        Assert.Equal((ErrorCode.TopicAuthorizationFailed, -1), (fetched.ErrorCode, fetched.CommittedOffset));
        OffsetDeleteResponse deleted =
            await _bench.AskAsync((OffsetDeleteRequest)RequestOf(ApiKey.OffsetDelete, 0, default), 0);
        Assert.Equal(ErrorCode.TopicAuthorizationFailed, deleted.Topics[0].Partitions[0].ErrorCode);
        Assert.Single((await _bench.AskAsync(new ListGroupsRequest(), 4)).Groups);

        Grant(Handlers);
        Assert.Empty((await _bench.AskAsync(new ListGroupsRequest(), 4)).Groups);
    }

    [Fact]
    public async Task Transactions_and_their_topics_are_filtered()
    {
        AclBinding transaction = OnTransaction(Write) with { ResourceName = "*" };
        Grant(Handlers, transaction, OnTopic(Write, "accounts"));
        (ProducerId producer, short epoch) = await _bench.InitAsync();
        Assert.Equal(ErrorCode.None, await _bench.AddAsync(producer, epoch));

        Grant(Handlers, transaction);
        var describe = new DescribeTransactionsRequest { TransactionalIds = { TransactionHandlerBench.Id } };
        Assert.Empty((await _bench.AskAsync(describe, 0)).TransactionStates[0].Topics);
        Assert.Single((await _bench.AskAsync(new ListTransactionsRequest(), 0)).TransactionStates);

        Grant(Handlers);
        Assert.Empty((await _bench.AskAsync(new ListTransactionsRequest(), 0)).TransactionStates);
    }

    [Fact]
    public async Task A_pattern_subscription_is_assigned_only_visible_topics()
    {
        Grant(Handlers, OnGroup(Read), OnTopic(Read));
        var join = new ConsumerGroupHeartbeatRequest { GroupId = Name, MemberId = "m", RebalanceTimeoutMs = 1000 };
        (join.SubscribedTopicRegex, join.TopicPartitions) = (".*", []);

        ConsumerGroupHeartbeatResponse joined = await _bench.AskAsync(join, 1);

        Assert.Equal(_topic.Id, Assert.Single(joined.Assignment!.TopicPartitions).TopicId);
    }

    [Fact]
    public async Task A_revocation_reaches_an_open_fetch_session()
    {
        Handlers.Partitions.Host(_topic, 0);
        Grant(Handlers, OnTopic(Read));
        FetchRequest first = DepartureTests.Fetching(0);
        first.SessionEpoch = 0;
        var next = new FetchRequest { SessionId = (await Handlers.AskAsync(first, 11)).SessionId, SessionEpoch = 1 };

        Grant(Handlers);

        Assert.Equal([ErrorCode.TopicAuthorizationFailed], (await SendAsync(Handlers, next, 11)).Errors);
    }

    [Fact]
    public async Task A_fetch_session_is_private_to_its_user()
    {
        Handlers.Partitions.Host(_topic, 0);
        Grant(Handlers, OnTopic(Read));
        FetchRequest first = DepartureTests.Fetching(0);
        first.SessionEpoch = 0;
        var next = new FetchRequest { SessionId = (await Handlers.AskAsync(first, 11)).SessionId, SessionEpoch = 1 };

        Handlers.Session.Client = Handlers.Session.Client with { Principal = new("bob") };
        Assert.Equal([ErrorCode.FetchSessionIdNotFound], (await SendAsync(Handlers, next, 11)).Errors);
        await Handlers.AskAsync(new FetchRequest { SessionId = next.SessionId, SessionEpoch = -1 }, 11);

        Handlers.Session.Client = Handlers.Session.Client with { Principal = new("alice") };
        Assert.Equal(next.SessionId, (await Handlers.AskAsync(next, 11)).SessionId);
    }

    [Theory]
    [InlineData(ApiKey.ConsumerGroupDescribe)]
    [InlineData(ApiKey.DescribeGroups)]
    internal async Task Describing_a_group_does_not_reveal_what_its_pattern_matches(ApiKey api)
    {
        Grant(Handlers, OnGroup(Read), OnTopic(Read));
        var join = new ConsumerGroupHeartbeatRequest { GroupId = Name, MemberId = "m", RebalanceTimeoutMs = 1000 };
        (join.SubscribedTopicRegex, join.SubscribedTopicNames, join.TopicPartitions) = ("acc.*", [Name], []);
        await _bench.AskAsync(join, 1);
        IRequest describe = RequestOf(api, 1, default);

        (List<ErrorCode> errors, byte[] bytes) = await SendAsync(Handlers, describe, 1);
        Assert.Empty(errors);
        Assert.Equal(-1, bytes.AsSpan().IndexOf("accounts"u8));

        Grant(Handlers, OnGroup(Describe), OnTopic(Describe, "*"));
        Assert.NotEqual(-1, (await SendAsync(Handlers, describe, 1)).Bytes.AsSpan().IndexOf("accounts"u8));

        Grant(Handlers, OnGroup(All));
        Assert.Equal([ErrorCode.TopicAuthorizationFailed], (await SendAsync(Handlers, describe, 1)).Errors);
    }

    [Fact]
    public async Task An_election_of_all_partitions_reports_only_visible_topics()
    {
        Grant(Handlers, OnCluster(Alter), OnTopic(Describe));

        (_, byte[] bytes) = await SendAsync(Handlers, new ElectLeadersRequest { TopicPartitions = null }, 2);

        Assert.NotEqual(-1, bytes.AsSpan().IndexOf("orders"u8));
        Assert.Equal(-1, bytes.AsSpan().IndexOf("accounts"u8));
    }

    [Theory]
    [InlineData("Role:writers", "192.0.2.1", ErrorCode.None)]
    [InlineData("Role:writers", "192.0.2.2", ErrorCode.TopicAuthorizationFailed)]
    [InlineData("User:ANONYMOUS", "*", ErrorCode.TopicAuthorizationFailed)]
    public async Task A_forwarded_batch_keeps_its_principal_roles_and_address(string who, string host, ErrorCode error)
    {
        using var leader = new HandlerBench(AuthorizerOn);
        FakePartition taken = leader.Partitions.Host(leader.Cluster.AddTopic(Name, 1), 0);
        Grant(leader, OnTopic(Write) with { Principal = who, Host = host });
        FakePartition moved = Handlers.Partitions.Host(_topic, 0);
        (moved.Outcome, moved.HasLedLately) = (new ProduceOutcome(PartitionFault.NotLeader), true);
        Handlers.Cluster.Overlay(_topic, 0, leader: 2, epoch: 6);
        Handlers.Others.Benches[2] = leader;
        Grant(Handlers, OnTopic(Write));
        Handlers.Session.Client = Handlers.Session.Client with { Principal = new("alice") { Roles = ["writers"] } };

        ProduceResponse response = await Handlers.AskAsync(ProduceHandlerTests.Producing(-1, (0, "a")), 9);

        Assert.Equal(error, response.Responses[0].PartitionResponses[0].ErrorCode);
        Assert.Equal(error == ErrorCode.None ? 1 : 0, taken.Produced.Count);
    }
}
