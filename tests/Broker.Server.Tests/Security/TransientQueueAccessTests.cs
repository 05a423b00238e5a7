using Broker.Client;
using Broker.Model.Acls;
using Broker.Protocol;
using Broker.Protocol.Admin;
using Broker.Protocol.Admin.Exchanges;
using Broker.Protocol.Admin.Tracing;
using Broker.Server.Exchanges.Services;
using Broker.Server.Extensions;
using Broker.Server.Security;
using Broker.Server.Services;
using Broker.Testing;
using Xunit;

namespace Broker.Server.Tests.Security;

[Trait("Tier", "Default")]
public sealed class TransientQueueAccessTests
{
    private static CancellationToken Token => TestContext.Current.CancellationToken;

    private static TestClusterOptions Options => new()
    {
        Brokers = 1,
        Settings = { ["authorizer.class.name"] = "StandardAuthorizer", ["super.users"] = "User:ANONYMOUS" },
    };

    [Fact]
    public async Task Its_messages_need_Read_and_those_of_an_exclusive_queue_its_creator_or_an_operator()
    {
        await using TestCluster cluster = await TestCluster.StartAsync(Options, Token);
        await using BrokerClient root = await cluster.ConnectAsync(Token);
        await root.Acls.CreateAsync(
            [
                OnAll("creator", AclOperation.All), OnAll("reader", AclOperation.Read),
                OnAll("viewer", AclOperation.Describe), OnAll("operator", AclOperation.Read),
                new("User:operator", AclOperation.Describe, AclResourceType.Cluster, "kafka-cluster"),
            ],
            Token);
        ExtensionHost host = cluster[1].Node.Host!;
        TopologySession session = await host.Topology.OpenAsync(As("creator"), "/");
        await session.DeclareQueueAsync(new("app.shared", IsDurable: false, IsAutoDelete: true));
        await session.DeclareQueueAsync(new("app.own", IsDurable: false, IsExclusive: true));

        (string User, int Listed, string[] Readable)[] expected =
        [
            ("stranger", 0, []), ("viewer", 2, []), ("reader", 2, ["app.shared"]),
            ("creator", 2, ["app.shared", "app.own"]), ("operator", 2, ["app.shared", "app.own"]),
        ];
        foreach ((string user, int listed, string[] readable) in expected)
        {
            CallContext call = As(user);
            QueuePage page = await host.Admin.RunAsync(call, QueueOperations.List, new());
            TracePage trace = await host.Admin.RunAsync(call, TraceOperations.Trace, new("a", 0));
            Assert.Equal((user, listed, readable.Length), (user, page.Queues.Count, trace.Partitions));
            foreach (string queue in (string[])["app.shared", "app.own"])
            {
                QueueName name = await host.Admin.RunAsync(call, QueueOperations.DescribeName, new(queue));
                TraceRequest search = new("a", 0, Topics: [queue]);
                bool[] allowed =
                [
                    await IsAllowedAsync(host.Admin.RunAsync(call, QueueOperations.Peek, new(queue))),
                    await IsAllowedAsync(host.Admin.RunAsync(call, QueueOperations.Purge, new(queue))),
                    await IsAllowedAsync(host.Admin.RunAsync(call, TraceOperations.Trace, search)),
                ];
                Assert.Equal(listed > 0, name.Owner is not null);
                Assert.All(allowed, each => Assert.Equal((user, queue, readable.Contains(queue)), (user, queue, each)));
            }
        }

        static AclBinding OnAll(string user, AclOperation operation) =>
            new($"User:{user}", operation, AclResourceType.Topic, "app.") { PatternType = AclPatternType.Prefixed };
    }

    [Fact]
    public async Task An_ACL_on_declared_names_covers_exactly_the_transient_queues_of_its_virtual_host()
    {
        await using TestCluster cluster = await TestCluster.StartAsync(Options, Token);
        await using BrokerClient root = await cluster.ConnectAsync(Token);
        ExtensionHost host = cluster[1].Node.Host!;
        foreach (string vhost in (string[])["shop", "shop.eu"])
            await host.Admin.RunAsync(As("ANONYMOUS"), ExchangeOperations.DeclareHost, new(new(vhost)));
        await root.Acls.CreateAsync(
            [
                In("shop", "shop", AclOperation.All), In("eu", "shop.eu", AclOperation.All),
                In("eu", "shop", AclOperation.Describe),
            ],
            Token);

        // Both have the name shop.eu.cart in topic ACLs.
        TopologySession shop = await host.Topology.OpenAsync(As("shop"), "shop");
        await shop.DeclareQueueAsync(new("eu.cart", IsDurable: false, IsAutoDelete: true));
        await host.Admin.RunAsync(As("ANONYMOUS"), ExchangeOperations.DeclareQueue, new(new("cart", "shop.eu")));
        QueueName queue = await host.Admin.RunAsync(As("shop"), QueueOperations.DescribeName, new("eu.cart", "shop"));
        QueueName other = await host.Admin.RunAsync(As("eu"), QueueOperations.DescribeName, new("cart", "shop.eu"));
        int[] searched = [await SearchedAsync("shop"), await SearchedAsync("eu", except: other.Id)];

        Assert.Equal("shop.eu.cart", other.Id);
        Assert.Equal([1, 0], searched);
        Assert.True(await IsAllowedAsync(host.Admin.RunAsync(As("shop"), QueueOperations.Peek, new(queue.Id))));
        Assert.False(await IsAllowedAsync(host.Admin.RunAsync(As("eu"), QueueOperations.Peek, new(queue.Id))));

        async Task<int> SearchedAsync(string user, string? except = null) =>
            await PartitionsAsync(user, null) - (except is null ? 0 : await PartitionsAsync(user, [except]));

        async Task<int> PartitionsAsync(string user, string[]? topics) =>
            (await host.Admin.RunAsync(As(user), TraceOperations.Trace, new("a", 0, Topics: topics))).Partitions;

        static AclBinding In(string user, string vhost, AclOperation operation) =>
            new($"User:{user}", operation, AclResourceType.Topic, $"amqp:queues/{vhost}/")
            {
                PatternType = AclPatternType.Prefixed,
            };
    }

    [Fact]
    public async Task A_trace_of_everything_includes_the_queue_that_the_broker_named_for_its_creator()
    {
        await using TestCluster cluster = await TestCluster.StartAsync(Options, Token);
        await using BrokerClient root = await cluster.ConnectAsync(Token);
        await root.Acls.CreateAsync([new("User:*", AclOperation.Read, AclResourceType.Topic, "jobs")], Token);
        ExtensionHost host = cluster[1].Node.Host!;
        TopologySession session = await host.Topology.OpenAsync(As("creator"), "/");
        await session.DeclareQueueAsync(new("", IsDurable: false, IsExclusive: true));

        Assert.Equal(1, (await host.Admin.RunAsync(As("creator"), TraceOperations.Trace, new("a", 0))).Partitions);
        Assert.Equal(0, (await host.Admin.RunAsync(As("other"), TraceOperations.Trace, new("a", 0))).Partitions);
    }

    private static CallContext As(string user) =>
        new(new(user), "127.0.0.1", "", "", Token) { Timeout = Options.Timeout };

    private static async Task<bool> IsAllowedAsync(Task operation)
    {
        try
        {
            await operation;
            return true;
        }
        catch (AdminException e) when (e.Code is ErrorCode.TopicAuthorizationFailed
            or ErrorCode.GroupAuthorizationFailed or ErrorCode.ClusterAuthorizationFailed)
        {
            return false;
        }
    }
}
