using System.Text.Json.Nodes;
using Broker.Cli.Commands.Exchanges;
using Broker.Client;
using Broker.Protocol.Admin.Exchanges;
using Broker.Testing;
using Broker.Workflows.Setup.Files;
using Xunit;
using static Broker.Cli.Tests.Setup.SetupRuns;

namespace Broker.Cli.Tests.Setup.RabbitMq;

/// <summary>Programs that were written for 1.2.0 read an imported queue's policies in its field "policy".</summary>
[Trait("Tier", "Default")]
public sealed class ListedPolicyTests
{
    private const string Values = """{"x-max-length":3,"x-message-ttl":5000,"x-queue-type":"quorum"}""";
    private const string OwnValues = """{"x-queue-type":"quorum"}""";

    private const string Definitions = """
        {
          "rabbit_version": "4.2.0",
          "queues": [{ "name": "mail", "type": "quorum", "arguments": { "x-message-ttl": 1000 } }],
          "policies": [{ "name": "p", "pattern": "^mail", "definition":
            { "message-ttl": 5000, "max-length": 9, "dead-letter-routing-key": "k", "queue-version": 2 } }],
          "parameters": [{ "component": "operator_policy", "name": "cap",
            "value": { "pattern": "^mail", "definition": { "max-length": 3 } } }]
        }
        """;

    [Fact]
    public async Task The_SDK_the_CLI_and_the_HTTP_API_list_the_values_and_a_setup_file_does_not_copy_them()
    {
        TestClusterOptions options = new() { Brokers = 1, HttpApi = true };
        await using TestCluster cluster = await TestCluster.StartAsync(options, Token);
        await using BrokerClient client = await cluster.ConnectAsync(Token);
        using var http = new HttpClient(new SocketsHttpHandler { UseProxy = false });

        await client.ApplyAsync(Definitions);

        QueueDefinition queue = await ListAsync(client, "mail");
        string page = await http.GetStringAsync(new Uri(cluster[1].HttpUrl, "/api/v1/declared-queues"), Token);
        Assert.Equal(Values, ArgumentTable.Format(queue.Policy));
        Assert.Equal(Values, DeclarationOutput.JsonOfQueue(queue)["policy"]!.ToJsonString());
        Assert.Equal(Values, JsonNode.Parse(page)!["items"]![0]!["policy"]!.ToJsonString());
        Assert.Equal(OwnValues, ArgumentTable.Format(queue.DeclaredPolicy));
        Assert.Empty((await client.PlanAsync(Definitions)).Changes);
        Assert.DoesNotContain("x-max-length", await client.ExportAsync());
    }

    [Fact]
    public async Task A_listed_queue_can_be_declared_again_and_copies_the_values_only_where_no_policy_gives_them()
    {
        await using TestCluster cluster = await TestCluster.StartAsync(1, Token);
        await using BrokerClient client = await cluster.ConnectAsync(Token);
        await client.ApplyAsync(Definitions);
        QueueDefinition queue = await ListAsync(client, "mail");

        Assert.False(await DeclareAsync(queue));
        Assert.False(await DeclareAsync(queue with { DeclaredPolicy = null }));
        Assert.True(await DeclareAsync(queue with { Name = "mail2" }));
        Assert.True(await DeclareAsync(queue with { Name = "other" }));
        await Assert.ThrowsAnyAsync<RequestException>(
            () => DeclareAsync(queue with { Policy = ArgumentTable.Parse("""{"x-max-length":4}""") }));

        await client.ApplyAsync("policies: []", Pruning);
        Assert.False(await DeclareAsync(queue));
        Assert.Equal(OwnValues, ArgumentTable.Format((await ListAsync(client, "mail2")).Policy));
        Assert.Equal(Values, ArgumentTable.Format((await ListAsync(client, "other")).Policy));

        Task<bool> DeclareAsync(QueueDefinition each) => client.Exchanges.DeclareQueueAsync(each, token: Token);
    }

    private static async Task<QueueDefinition> ListAsync(BrokerClient client, string name) =>
        (await client.Exchanges.ListAsync(token: Token)).Queues.Single(each => each.Name == name);
}
