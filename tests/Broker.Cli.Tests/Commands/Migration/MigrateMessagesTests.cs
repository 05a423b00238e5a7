using System.Text;
using System.Text.Json.Nodes;
using Broker.Client;
using Broker.Testing;
using Broker.Workflows.Migration.RabbitMq;
using RabbitMQ.Client;
using Xunit;
using static Broker.Cli.Tests.Setup.SetupRuns;

namespace Broker.Cli.Tests.Commands.Migration;

/// <summary>With another cluster of this broker as the source. The Interop suite uses RabbitMQ.</summary>
[Trait("Tier", "Default")]
public sealed class MigrateMessagesTests(CliFixture cli) : IAsyncLifetime
{
    private const int Count = 30;

    private static readonly string[] Queues = ["orders", "leases"];
    private static readonly string[] Messages = [.. Enumerable.Range(0, Count).Select(i => $"id-{i} {i}")];

    private readonly string _folder = Directory.CreateTempSubdirectory("migrate-").FullName;
    private TestCluster _source = null!;

    public async ValueTask InitializeAsync()
    {
        TestClusterOptions options = new() { Brokers = 3, Amqp = true, HttpApi = true };
        _source = await TestCluster.StartAsync(options, Token);
        await using IConnection connection = await ConnectAsync(_source);
        await using IChannel channel = await connection.CreateChannelAsync(new(true, true), Token);
        foreach (string queue in Queues)
        {
            await channel.QueueDeclareAsync(
                queue, durable: true, exclusive: false, autoDelete: queue == "leases", cancellationToken: Token);
            for (int i = 0; i < Count; i++)
            {
                BasicProperties properties = new() { MessageId = $"id-{i}" };
                await channel.BasicPublishAsync("", queue, true, properties, Encoding.UTF8.GetBytes($"{i}"), Token);
            }
        }
    }

    public async ValueTask DisposeAsync()
    {
        await _source.DisposeAsync();
        Directory.Delete(_folder, recursive: true);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Declared_queues_move_in_order_with_the_steps_of_the_manual(bool hasOtherTopics)
    {
        await using TestCluster target =
            await TestCluster.StartAsync(new TestClusterOptions { Brokers = 1, Amqp = true }, Token);
        (string old, string final) = (_source.BootstrapServers, Path.Combine(_folder, "final.yaml"));
        string[] to = ["-b", target.BootstrapServers];
        if (hasOtherTopics)
        {
            string[] both = ["--from", old, "--exclude", "orders", "--exclude", "leases", .. to];
            (await cli.RunAsync("topic", "create", "events", "-b", old)).Success();
            (await cli.RunAsync(["migrate", "plan", "-o", _folder, .. both])).Success();
            (await cli.RunAsync(["apply", Path.Combine(_folder, "mirror.yaml"), "--yes", .. to])).Success();
            (await cli.RunAsync(["migrate", "verify", .. both])).Success();
            (await cli.RunAsync(["migrate", "offsets", .. both])).Success();
        }
        else
        {
            await File.WriteAllTextAsync(final, (await cli.RunAsync("export", "-b", old)).Success(), Token);
        }

        (await cli.RunAsync(["apply", final, "--yes", .. to])).Success();

        JsonArray moved = JsonNode.Parse((await MoveAsync(1, target)).Success())!.AsArray();

        Assert.Equal([(Count, 0), (Count, 0)], moved.Select(each => ((int)each!["moved"]!, (int)each["remaining"]!)));
        foreach (string queue in Queues)
        {
            Assert.Equal(Messages, await DrainAsync(target, queue));
            Assert.Empty(await DrainAsync(_source, queue));
        }
    }

    [Fact]
    public async Task No_broker_of_the_target_is_accepted_as_the_source()
    {
        await using BrokerClient target = await _source.ConnectAsync(Token);

        // The check must not overtake the opening of its own connection.
        for (int attempt = 0; attempt < 30; attempt++)
        {
            await using RabbitSource source = new($"{_source[1 + (attempt % 3)].AmqpUrl}", TimeProvider.System);
            await Assert.ThrowsAsync<UsageException>(() => source.ConnectAsync(target.ClientConnections, Token));
        }

        CliResult refused = await MoveAsync(2, _source);
        Assert.Equal(2, refused.Code);
        Assert.Contains("the same cluster", refused.Error);
        Assert.Equal(Messages, await DrainAsync(_source, "orders"));
    }

    [Fact]
    public async Task An_unknown_virtual_host_of_the_source_fails_the_connection()
    {
        await using BrokerClient target = await _source.ConnectAsync(Token);
        await using RabbitSource source = new($"{new Uri(_source[1].AmqpUrl, "shopp")}", TimeProvider.System);

        var failure = await Assert.ThrowsAsync<IOException>(() => source.ConnectAsync(target.ClientConnections, Token));

        Assert.Contains("check the vhost", failure.Message);
    }

    private static Task<IConnection> ConnectAsync(TestCluster cluster) =>
        new ConnectionFactory { Uri = cluster[1].AmqpUrl, VirtualHost = "/" }.CreateConnectionAsync(Token);

    private static async Task<List<string>> DrainAsync(TestCluster cluster, string queue)
    {
        await using IConnection connection = await ConnectAsync(cluster);
        await using IChannel channel = await connection.CreateChannelAsync(null, Token);
        List<string> messages = [];

        // A get waits only briefly for a delivery, so on a busy machine it can return nothing from a full queue.
        while (await channel.MessageCountAsync(queue, Token) > 0)
        {
            if (await channel.BasicGetAsync(queue, autoAck: true, Token) is { } got)
                messages.Add($"{got.BasicProperties.MessageId} {Encoding.UTF8.GetString(got.Body.Span)}");
        }

        return messages;
    }

    private Task<CliResult> MoveAsync(int broker, TestCluster target) => cli.RunAsync(
        "migrate", "messages", "--from", $"{_source[broker].AmqpUrl}", "-b", target.BootstrapServers,
        "--from-api", $"{_source[broker].HttpUrl}", "--format", "json");
}
