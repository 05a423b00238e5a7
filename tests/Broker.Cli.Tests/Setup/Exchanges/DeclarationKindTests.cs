using Broker.Cli.Tests.Setup.Files;
using Broker.Cli.Tests.Setup.RabbitMq;
using Broker.Client;
using Broker.Testing;
using Broker.Workflows.Setup;
using Xunit;
using static Broker.Cli.Tests.Setup.SetupRuns;

namespace Broker.Cli.Tests.Setup.Exchanges;

[Trait("Tier", "Default")]
public sealed class DeclarationKindTests
{
    private const string Nothing =
        "{topics: [], queues: [], vhosts: [], exchanges: [], declaredQueues: [], bindings: []}";

    private const string Shop = """
        topics: [{name: log}]
        queues: [{name: jobs}]
        vhosts: [{name: /}, {name: shop}]
        exchanges:
          - {name: "it's: #1", vhost: shop, type: headers, durable: false, internal: true}
          - {name: e, vhost: /, durable: true, arguments: {alternate-exchange: "007"}}
        declaredQueues:
          - {name: "a:b", vhost: shop, arguments: {x-message-ttl: 9000}, policy: {x-max-length: 5}}
          - {name: q, arguments: {x-dead-letter-exchange: e}}
        bindings:
          - {source: e, topic: log, routingKey: ""}
          - {source: e, queue: jobs, routingKey: "#"}
          - {source: "it's: #1", vhost: shop, queue: "a:b", arguments: {n: 1}}
          - {source: "it's: #1", vhost: shop, queue: "a:b", arguments: {n: "1"}}
          - {source: "it's: #1", vhost: shop, queue: "a:b", arguments: {n: 1.0, "<<": ~, "": [true, {z: 1, a: 2}]}}
        """;

    [Fact]
    public async Task An_export_notes_a_rule_that_is_switched_off()
    {
        await using TestCluster cluster = await TestCluster.StartAsync(1, Token);
        await using BrokerClient client = await cluster.ConnectAsync(Token);
        await client.ApplyAsync("declaredQueues: [{name: q, arguments: {x-message-ttl: 9000}}]");
        await client.Queues.ConfigureAsync(
            "q", new Dictionary<string, string?> { ["share.record.ttl.ms"] = null }, Token);

        SetupExport export = await SetupExport.ReadAsync(client, SetupScope.Everything, Token);

        Assert.Contains(export.Notes, note => note.Contains("share.record.ttl.ms is switched off"));
    }

    [Fact]
    public async Task An_export_restores_what_was_pruned_and_temporary_queues_are_left_alone()
    {
        await using TestCluster cluster = await TestCluster.StartAsync(1, Token);
        await using BrokerClient client = await cluster.ConnectAsync(Token);
        await client.ApplyAsync(Shop, Accepting);
        string yaml = await client.ExportAsync();
        await client.Exchanges.DeclareQueueAsync(new("reply", Durable: false, AutoDelete: true), token: Token);
        await client.Exchanges.BindAsync(new("amq.direct", "reply"), token: Token);

        SetupExport export = await SetupExport.ReadAsync(client, SetupScope.Everything, Token);
        Assert.DoesNotContain(export.Notes, note => note.Contains("declaration"));
        Assert.True(SetupSchemaTests.Accepts($"{export.ToDocument()}"));
        Assert.Empty((await client.PlanAsync($"{export.ToDocument()}", Pruning)).Changes);
        Assert.Empty((await client.PlanAsync("declaredQueues: [{name: jobs}]")).Changes);
        Assert.Contains("dead letters of queue 'q'", (await client.PlanAsync("exchanges: []", Pruning)).Text());
        Assert.Contains("6 to delete", await client.ApplyAsync(Nothing, Pruning with { Scope = new(["shop."], []) }));
        await client.ApplyAsync("queues: []", Pruning);
        Assert.Equal("log q", await client.TopicsAsync());
        Assert.Contains("its messages are deleted", await client.ApplyAsync(Nothing, Pruning));

        await client.ApplyAsync(yaml, Accepting);
        Assert.Equal(yaml, await client.ExportAsync());
        Assert.Equal(6, (await client.Exchanges.ListAsync(token: Token)).Bindings.Count);
    }

    [Fact]
    public async Task An_impossible_change_is_refused_before_any_other()
    {
        await using TestCluster cluster = await TestCluster.StartAsync(1, Token);
        await using BrokerClient client = await cluster.ConnectAsync(Token);
        await client.ApplyAsync(Shop, Accepting);
        (string File, string Error)[] cases =
        [
            ("exchanges: [{name: e, type: topic}]", "exists with type direct"),
            ("exchanges: [{name: n, vhost: none}]", "none"),
            ("exchanges: [{name: n}]\nbindings: [{source: n, queue: typo}]", "queue 'typo' does not exist"),
            ("exchanges: [{name: n, type: headers}]\nbindings: [{source: n, queue: q, arguments: {x-match: 1}}]",
                "invalid arg 'x-match'"),
            ("declaredQueues: [{name: n, arguments: {x-expires: 1h}}]", "expected an integer"),
            ("declaredQueues: [{name: n, policy: {expires: 1}}]", "'x-expires'"),
            ("queues: [{name: n}]\ndeclaredQueues: [{name: n}]", "only under 'queues'"),
            ("queues: [{name: q}]", "under 'declaredQueues'"),
            ("bindings: [{source: e}]", "exactly one"),
            ("topics: []\nbindings: [{source: e, topic: log}]", "the binding on line 2 needs it"),
            ("exchanges: []", "uses it; remove that first"),
            ("vhosts: []", "still has declared queue"),
        ];

        foreach ((string file, string error) in cases)
            Assert.Contains(error, await client.RefusalAsync(file, Pruning));
    }

    [Fact]
    public async Task Policies_are_applied_exported_and_pruned_and_a_loss_is_named()
    {
        const string Policies = """
            policies:
              - {name: p, pattern: ^q$, applyTo: queues, priority: -1, definition: {message-ttl: 7000}}
              - {name: p, operator: true, pattern: "", applyTo: queues, definition: {max-length: 9}}
            """;
        await using TestCluster cluster = await TestCluster.StartAsync(1, Token);
        await using BrokerClient client = await cluster.ConnectAsync(Token);
        await client.ApplyAsync("declaredQueues: [{name: q}]");

        string strict = await client.RefusalAsync(Policies);
        Assert.Contains("queue 'q'", strict);
        await client.ApplyAsync(Policies, Accepting);
        Assert.Equal(7_000, await TtlAsync(client, "q"));
        string yaml = await client.ExportAsync();
        Assert.Contains("it needs a pattern", await client.RefusalAsync("policies: [{name: n}]"));

        Assert.Contains("2 to delete", await client.ApplyAsync("policies: []", Pruning));
        Assert.Null(await TtlAsync(client, "q"));
        await client.ApplyAsync(yaml, Accepting);
        Assert.Equal(yaml, await client.ExportAsync());
    }

    [Fact]
    public async Task A_plan_counts_the_losses_that_it_does_not_name()
    {
        await using TestCluster cluster = await TestCluster.StartAsync(1, Token);
        await using BrokerClient client = await cluster.ConnectAsync(Token);
        for (int i = 0; i < 12; i++)
            await client.Exchanges.DeclareQueueAsync(new($"q{i}"), token: Token);

        SetupPlan plan = await client.PlanAsync("policies: [{name: p, pattern: q, definition: {message-ttl: 1}}]");

        Assert.Contains("and 2 more", plan.Text());
    }

    [Fact]
    public async Task A_file_whose_values_were_copied_creates_its_policies()
    {
        const string Definitions = """
            {
              "rabbit_version": "4.2.0",
              "queues": [{ "name": "old" }, { "name": "new" }],
              "policies": [{ "name": "p", "pattern": "", "definition": { "message-ttl": 7000 } }]
            }
            """;
        await using TestCluster cluster = await TestCluster.StartAsync(1, Token);
        await using BrokerClient client = await cluster.ConnectAsync(Token);
        await client.ApplyAsync("declaredQueues: [{name: old, policy: {x-message-ttl: 7000}}]");

        await client.ApplyAsync(Definitions, Accepting);
        await client.ApplyAsync("declaredQueues: [{name: later}]");

        Assert.Equal((7_000, 7_000), (await TtlAsync(client, "old"), await TtlAsync(client, "later")));
        Assert.Empty((await client.PlanAsync(Definitions, Pruning with { Scope = new(["p"], []) })).Changes);
    }

    [Fact]
    public async Task An_imported_user_declares_its_queue_without_the_policy_and_no_ACL_is_pruned()
    {
        await using TestCluster cluster = await TestCluster.StartSecureAsync(new() { Brokers = 1 }, Token);
        await using BrokerClient admin = await cluster.ConnectAsync(Token);
        await admin.ApplyAsync(
            "users: [{name: shop, passwordEnv: X}]\nacls: [{principal: 'User:a', exchange: '*', operations: Read}]");

        await admin.ApplyAsync("topics: [{name: log}]\nbindings: [{source: amq.topic, topic: log}]");
        string[] omitted = ["rabbitmq/vhosts", "rabbitmq/queues", "rabbitmq/exchanges", "rabbitmq/parameters"];

        // The expired messages of this queue are routed back to it.
        LossConsent consent = new([.. omitted, "declaredQueues/prod.orders.new"]);
        string plan = await admin.ApplyAsync(DefinitionsImportTests.Sample, Pruning with { Consent = consent });
        Assert.Contains("0 to delete", plan);

        await using BrokerClient shop = BrokerClient.Create(
            cluster.ClientOptions with { Sasl = new() { Username = "shop", Password = "secret-X" } });
        Assert.False(await shop.Exchanges.DeclareQueueAsync(new("orders.new", "prod"), token: Token));
        Assert.True(await shop.Exchanges.DeclareQueueAsync(new("orders.a:b", "prod"), token: Token));
        await Assert.ThrowsAnyAsync<RequestException>(
            () => shop.Exchanges.DeclareQueueAsync(new("orders.new"), token: Token));
        Assert.Equal(60_000, (await admin.Queues.DescribeUsageAsync("prod.orders.new", Token))!.Policies!.TtlMs);
    }

    private static async Task<long?> TtlAsync(BrokerClient client, string queue) =>
        (await client.Queues.DescribeUsageAsync(queue, Token))!.Policies!.TtlMs;
}
