using Broker.Client;
using Broker.Metadata;
using Broker.Metadata.Exchanges;
using Broker.Metadata.Fields;
using Broker.Model.Acls;
using Broker.Protocol;
using Broker.Protocol.Admin.Exchanges;
using Broker.Server.Exchanges.Services;
using Broker.Server.Security;
using Broker.Server.Tests.Budgets;
using Broker.Testing;
using Xunit;

namespace Broker.Server.Tests.Exchanges.Services;

[Trait("Tier", "Default")]
public sealed class TopologySessionTests
{
    private static readonly TimeSpan Limit = TimeSpan.FromMinutes(1);

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [Fact]
    public async Task No_binding_or_argument_reaches_another_team()
    {
        await using TestCluster cluster = await StartSecuredAsync();
        TopologySession red = await OpenAsync(cluster, "red");
        TopologySession blue = await OpenAsync(cluster, "blue");
        await blue.DeclareQueueAsync(new("blue.q", true));
        await DeclareAsync(blue, "blue.x", default);
        await DeclareAsync(red, "red.x", Text("alternate-exchange", ""));
        FieldTable toDefault = Text("x-dead-letter-exchange", "");
        QueueDeclaration own = (await red.DeclareQueueAsync(new("red.a:b", true, Arguments: toDefault))).Queue;
        Assert.Single(red.Route("red.x", own.Name, default));

        await DeniedAsync(
            () => red.BindAsync("blue.x", BindingKind.Queue, own.Name, "", default),
            () => red.BindAsync("red.x", BindingKind.Queue, "blue.q", "", default),
            () => red.BindAsync("red.x", BindingKind.Queue, "blue.missing", "", default),
            () => red.BindAsync("red.x", BindingKind.Topic, "blue.q", "", default),
            () => red.BindAsync("red.x", BindingKind.Exchange, "blue.x", "", default),
            () => DeclareAsync(red, "red.y", Text("alternate-exchange", "blue.x")),
            () => red.DeclareQueueAsync(new("blue.new", false, IsExclusive: true)),
            () => red.DeclareQueueAsync(new("red.q", true, Arguments: Text("x-dead-letter-exchange", "blue.x"))),
            () => red.DeclareQueueAsync(
                new("red.q", true, Arguments: toDefault.With("x-dead-letter-routing-key", FieldValue.Of("blue.q")))),
            () => Task.FromResult(red.Route("blue.x", "", default)),
            () => Task.FromResult(red.Route("red.x", "blue.q", default)),
            () => Task.FromResult(
                red.Route("", own.Name, FieldTable.Of(("BCC", FieldValue.OfArray([FieldValue.Of("blue.q")]))))),
            () => Task.FromResult(RouteDeadLetter(cluster, own, "blue.q")));
        TopologyDefinitions seen = await ListAsync(cluster, "red");
        Assert.Equal(("red.x", own.Name), (Assert.Single(seen.Exchanges).Name, Assert.Single(seen.Queues).Name));
    }

    [Fact]
    public async Task After_a_revocation_dead_letters_wait_and_the_owner_of_the_exchange_removes_the_binding()
    {
        await using TestCluster cluster = await StartSecuredAsync();
        await using BrokerClient root = await cluster.ConnectAsync(Token);
        TopologySession red = await OpenAsync(cluster, "red");
        TopologySession blue = await OpenAsync(cluster, "blue");
        AclBinding grant = new("User:red", AclOperation.All, AclResourceType.Topic, "exchange:blue.x");
        await root.Acls.CreateAsync([grant], Token);
        await DeclareAsync(blue, "blue.x", default);
        QueueSpec spec = new("red.q", false, IsExclusive: true, Arguments: Text("x-dead-letter-exchange", "blue.x"));
        QueueDeclaration queue = (await red.DeclareQueueAsync(spec)).Queue;
        await red.BindAsync("blue.x", BindingKind.Queue, "red.q", "", default);
        Assert.Single(RouteDeadLetter(cluster, queue, ""));

        await root.Acls.CreateAsync([grant with { Permission = AclPermission.Deny }], Token);

        await DeniedAsync(() => Task.FromResult(RouteDeadLetter(cluster, queue, "")));
        Assert.Single((await ListAsync(cluster, "blue")).Bindings);
        Assert.True(await blue.UnbindAsync("blue.x", BindingKind.Queue, "red.q", "", default));
    }

    [Fact]
    public async Task A_virtual_host_admits_only_users_with_a_permission_in_it()
    {
        await using TestCluster cluster = await StartSecuredAsync();
        await using BrokerClient root = await cluster.ConnectAsync(Token);
        await root.Exchanges.DeclareVirtualHostAsync("red", token: Token);
        TopologyService service = cluster[1].Node.Host!.Topology;

        await (await service.OpenAsync(As("red"), "red")).DeclareQueueAsync(new("", false));
        var refusal = await Assert.ThrowsAsync<ReplyException>(() => service.OpenAsync(As("blue"), "red"));
        Assert.Equal(ReplyCode.NotAllowed, refusal.Code);
    }

    [Fact]
    public async Task A_server_named_queue_needs_no_ACL_and_other_users_can_only_reply()
    {
        await using TestCluster cluster = await StartSecuredAsync();
        TopologySession red = await OpenAsync(cluster, "red");
        TopologySession blue = await OpenAsync(cluster, "blue");
        TopologySession stranger = await OpenAsync(cluster, "stranger");
        QueueDeclaration queue = (await red.DeclareQueueAsync(new("", false))).Queue;
        await DeclareAsync(blue, "blue.x", default);

        Assert.Equal(queue, await red.FindQueueAsync(queue.Name, AclOperation.Read));
        Assert.Single(blue.Route("", queue.Name, default));
        Assert.Empty((await ListAsync(cluster, "blue")).Queues);
        await DeniedAsync(
            async () => await blue.FindQueueAsync(queue.Name, AclOperation.Read),
            () => blue.DeleteQueueAsync(queue, ifEmpty: false),
            () => blue.BindAsync("blue.x", BindingKind.Queue, queue.Name, "", default),
            () => stranger.DeclareQueueAsync(new("", false)),
            () => Task.FromResult(stranger.Route("", queue.Name, default)));
    }

    [Fact]
    public async Task Declarations_stop_at_team_limits_and_the_budget_until_something_is_deleted()
    {
        await using TestCluster cluster = await BudgetCluster.StartAsync(1, "budget.metadata.bytes=262144");
        await using BrokerClient client = await cluster.ConnectAsync(Token);
        await client.Teams.SetAsync(new("red.") { MaxPartitions = 0 }, Token);
        await client.Exchanges.DeclareVirtualHostAsync("red", token: Token);
        await RefusedAsync(() => client.Exchanges.DeclareQueueAsync(new("a:b", "red"), token: Token), "team 'red.'");

        var padding = FieldJson.FromTable(Text("note", new string('x', 16_000)));
        await RefusedAsync(() => FillAsync("red", 20), "budget");
        await client.Exchanges.DeleteVirtualHostAsync("red", Token);
        await FillAsync("/", 5);

        async Task FillAsync(string host, int count)
        {
            for (int i = 0; i < count; i++)
                await client.Exchanges.DeclareAsync(new($"x{i}", "direct", host, Arguments: padding), token: Token);
        }
    }

    [Fact]
    public async Task A_restored_queue_has_its_name_and_arguments_again_and_a_copy_keeps_its_messages()
    {
        TestClusterOptions options = new()
        {
            Brokers = 1,
            RemoteStorage = true,
            Settings = { ["backup.enable"] = "true", ["backup.interval.ms"] = "1000" },
        };
        await using TestCluster cluster = await TestCluster.StartAsync(options, Token);
        await using BrokerClient client = await cluster.ConnectAsync(Token);
        TopologySession session = await OpenAsync(cluster, "red");
        FieldValue hour = FieldValue.Of(3_600_000);
        FieldTable arguments = Text("x-dead-letter-exchange", "x").With("x-expires", hour).With("x-message-ttl", hour);
        QueueSpec spec = new("a:b", true, Arguments: arguments);
        await SetLimitAsync(5);
        string topic = (await session.DeclareQueueAsync(spec)).Queue.Topic;
        using var expiry = new CancellationTokenSource(Limit);
        while (await Record.ExceptionAsync(() => client.Restores.PlanAsync(new(topic) { NewName = "copy" }, Token))
            is RequestException { Code: ErrorCode.ResourceNotFound })
        {
            await Task.Delay(TimeSpan.FromMilliseconds(50), expiry.Token);
        }

        await client.Exchanges.DeleteQueueAsync(spec.Name, token: Token);
        await SetLimitAsync(9);
        var plan = await client.Restores.StartAsync(new(topic), Token);

        (QueueDeclaration restored, bool isNew) = await session.DeclareQueueAsync(spec);
        Assert.Equal((topic, false), (restored.Topic, isNew));

        await client.Restores.StartAsync(new(topic) { NewName = "copy", Point = plan.Point }, Token);
        ClusterImage image = cluster[1].Node.Host!.Cluster.Image;
        Assert.Equal(FieldTable.Empty, image.FindDeclaration("/", "copy")!.Arguments);
        Assert.Null(image.FindQueue("copy")!.Rules.ExpiresMs);
        Assert.Null(image.ConfigsOfGroup("copy").GetValueOrDefault(ShareConfigTable.RecordTtlMs));

        // The original gets the current policy instead of the backup's, and the copy gets none.
        Assert.Equal(9, (await client.Queues.DescribeUsageAsync(topic, Token))!.Policies!.MaxLength);
        Assert.Null((await client.Queues.DescribeUsageAsync("copy", Token))!.Policies!.MaxLength);

        Task SetLimitAsync(int length) => client.Exchanges.ChangePoliciesAsync(
            new([new("all", "", FieldJson.FromTable(FieldTable.Of(("max-length", FieldValue.Of(length))))!)], []),
            Token);
    }

    private static RouteTarget[] RouteDeadLetter(TestCluster cluster, QueueDeclaration queue, string key) =>
        cluster[1].Node.Host!.Topology
            .RouteDeadLetter(cluster[1].Node.Host!.Cluster.Image.QueueOf(queue), key, default);

    private static FieldTable Text(string name, string value) => FieldTable.Of((name, FieldValue.Of(value)));

    private static CallContext As(string user) => new(new(user), "127.0.0.1", "", "", Token) { Timeout = Limit };

    private static Task<TopologySession> OpenAsync(TestCluster cluster, string user) =>
        cluster[1].Node.Host!.Topology.OpenAsync(As(user), "/");

    private static Task<TopologyDefinitions> ListAsync(TestCluster cluster, string user) =>
        cluster[1].Node.Host!.Admin.RunAsync(As(user), ExchangeOperations.List, new());

    private static Task<bool> DeclareAsync(TopologySession session, string exchange, FieldTable arguments) =>
        session.DeclareExchangeAsync(exchange, "direct", true, false, false, arguments);

    private static Task DeniedAsync(params Func<Task>[] calls) => Assert.AllAsync(calls, async call =>
        Assert.Equal(ReplyCode.AccessRefused, (await Assert.ThrowsAsync<ReplyException>(call)).Code));

    private static async Task RefusedAsync(Func<Task> call, string cause) =>
        Assert.Contains(cause, (await Assert.ThrowsAnyAsync<RequestException>(call)).Message);

    private static async Task<TestCluster> StartSecuredAsync()
    {
        TestCluster cluster =
            await BudgetCluster.StartAsync(1, "authorizer.class.name=StandardAuthorizer", "super.users=User:ANONYMOUS");
        await using BrokerClient root = await cluster.ConnectAsync(Token);
        await root.Acls.CreateAsync([.. Team("red"), .. Team("blue")], Token);
        return cluster;

        static AclBinding[] Team(string name)
        {
            AclBinding topics = new($"User:{name}", AclOperation.All, AclResourceType.Topic, $"{name}.")
            {
                PatternType = AclPatternType.Prefixed,
            };
            AclBinding exchanges = topics with { ResourceName = $"{AclBinding.ExchangePrefix}{name}." };
            return [topics, exchanges, topics with { ResourceType = AclResourceType.Group }];
        }
    }
}
