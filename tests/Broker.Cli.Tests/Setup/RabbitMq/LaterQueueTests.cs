using Broker.Client;
using Broker.Protocol.Admin.Exchanges;
using Broker.Testing;
using Broker.Workflows.Setup;
using Broker.Workflows.Setup.Files;
using Xunit;
using static Broker.Cli.Tests.Setup.SetupRuns;

namespace Broker.Cli.Tests.Setup.RabbitMq;

/// <summary>Queues that applications declare after an import get the policies that RabbitMQ would give them.</summary>
[Trait("Tier", "Default")]
public sealed class LaterQueueTests
{
    private const string Definitions = """
        {
          "rabbit_version": "4.2.5",
          "vhosts": [{ "name": "/", "metadata": { "default_queue_type": "quorum" } }, { "name": "shop" }],
          "queues": [
            { "name": "old" }, { "name": "typed", "type": "classic" },
            { "name": "argued", "arguments": { "x-queue-type": "classic" } }],
          "policies": [
            { "name": "p", "pattern": "", "apply-to": "queues",
              "definition": { "dead-letter-exchange": "amq.fanout", "delivery-limit": 5 } },
            { "name": "p", "vhost": "shop", "pattern": "^orders.(?!parked)", "apply-to": "queues",
              "definition": { "dead-letter-exchange": "amq.fanout" } }]
        }
        """;

    [Fact]
    public async Task A_default_type_and_a_lookahead_apply_to_later_queues_and_survive_an_export()
    {
        await using TestCluster cluster = await TestCluster.StartAsync(1, Token);
        await using BrokerClient client = await cluster.ConnectAsync(Token);
        QueueDefinition[] later =
        [
            new("new"), new("limited", Policy: ArgumentTable.Parse("""{"x-max-length":4}""")),
            new("explicit", Arguments: ArgumentTable.Parse("""{"x-queue-type":"quorum"}""")),
            new("fleeting", AutoDelete: true), new("volatile", Durable: false),
            new("orders.new", "shop"), new("orders.parked", "shop"),
        ];

        Assert.DoesNotContain("not imported", await client.ApplyAsync(Definitions));
        foreach (QueueDefinition queue in later)
        {
            Assert.True(await client.Exchanges.DeclareQueueAsync(queue, token: Token));
            Assert.False(await client.Exchanges.DeclareQueueAsync(queue with { Arguments = null }, token: Token));
        }

        await client.ApplyAsync("declaredQueues: [{name: listed}, {name: new}]");
        const string Expected = "explicit limited listed new old orders.new";
        Assert.Equal(Expected, await QueuesWithPolicyAsync(client));

        string yaml = await client.ExportAsync();
        await client.ApplyAsync("{vhosts: [], declaredQueues: [], policies: []}", Pruning);
        await client.ApplyAsync("vhosts: [{name: /, defaultQueueType: classic}]");
        Assert.DoesNotContain("quorum", await client.ExportAsync());
        await client.ApplyAsync(yaml);
        Assert.Equal((yaml, Expected), (await client.ExportAsync(), await QueuesWithPolicyAsync(client)));
    }

    [Fact]
    public async Task A_default_type_is_validated_and_ends_with_its_vhost()
    {
        await using TestCluster cluster = await TestCluster.StartAsync(1, Token);
        await using BrokerClient client = await cluster.ConnectAsync(Token);

        RequestException refusal = await Assert.ThrowsAnyAsync<RequestException>(
            () => client.Exchanges.SetDefaultQueueTypeAsync("v", "stream", token: Token));
        Assert.Contains("use classic or quorum", refusal.Message);
        Assert.True(await client.Exchanges.SetDefaultQueueTypeAsync("v", "quorum", token: Token));
        Assert.False(await client.Exchanges.DeclareVirtualHostAsync("v", token: Token));
        Assert.Equal("quorum", await TypeAsync());

        await client.Exchanges.DeleteVirtualHostAsync("v", Token);
        await client.Exchanges.DeclareVirtualHostAsync("v", token: Token);
        Assert.Equal("classic", await TypeAsync());

        async Task<string?> TypeAsync() =>
            (await client.Exchanges.ListAsync("v", Token)).VirtualHosts[0].DefaultQueueType;
    }

    [Theory]
    [InlineData("""{ "message-ttl": 7000 }""", false)]
    [InlineData("""{ "message-ttl": 9000 }""", true)]
    [InlineData("""{ "message-ttl": 7000, "dead-letter-exchange": "amq.fanout" }""", false)]
    public async Task Values_that_an_earlier_import_copied_are_a_problem_if_they_keep_less(string values, bool loses)
    {
        await using TestCluster cluster = await TestCluster.StartAsync(1, Token);
        await using BrokerClient client = await cluster.ConnectAsync(Token);
        await client.ApplyAsync("declaredQueues: [{name: old, policy: {x-message-ttl: 7000}}]");

        SetupPlan plan = await client.PlanAsync($$"""
            { "queues": [{ "name": "old" }], "policies": [{ "name": "p", "pattern": "", "definition": {{values}} }] }
            """);

        Assert.Equal(loses, plan.RiskyOmissions.Any());
    }

    private static async Task<string> QueuesWithPolicyAsync(BrokerClient client) => string.Join(
        ' ',
        (await client.Exchanges.ListAsync(token: Token)).Queues.Where(each => each.AppliedPolicies is not null)
            .Select(each => each.Name));
}
