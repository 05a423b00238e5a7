using Broker.Client;
using Broker.Model.Acls;
using Broker.Protocol;
using Broker.Protocol.Admin;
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

    [Fact]
    public async Task Its_messages_need_Read_and_those_of_an_exclusive_queue_its_creator_or_an_operator()
    {
        TestClusterOptions options = new()
        {
            Brokers = 1,
            Settings = { ["authorizer.class.name"] = "StandardAuthorizer", ["super.users"] = "User:ANONYMOUS" },
        };
        await using TestCluster cluster = await TestCluster.StartAsync(options, Token);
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

        CallContext As(string user) => new(new(user), "127.0.0.1", "", "", Token) { Timeout = options.Timeout };

        static AclBinding OnAll(string user, AclOperation operation) =>
            new($"User:{user}", operation, AclResourceType.Topic, "app.") { PatternType = AclPatternType.Prefixed };
    }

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
