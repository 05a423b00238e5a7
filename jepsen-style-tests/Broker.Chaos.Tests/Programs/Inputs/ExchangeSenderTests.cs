using System.Text;
using Broker.Chaos.Clients;
using Broker.Chaos.Clusters;
using Broker.Chaos.Harness;
using Broker.Chaos.Harness.Drills;
using Broker.Chaos.Programs;
using Broker.Chaos.Programs.Inputs;
using RabbitMQ.Client;
using Xunit;

namespace Broker.Chaos.Tests.Programs.Inputs;

public sealed class ExchangeSenderTests : IDisposable
{
    private readonly string _folder = Directory.CreateTempSubdirectory("exchange-sender-").FullName;

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Fact]
    public async Task It_reports_the_cause_of_each_failure_and_then_publishes_on_a_new_connection()
    {
        await using LoopbackNetwork network = new();
        await using NodeCluster cluster = new(_folder, 1, network, [Tree.Broker], replicas: 1);
        cluster.EnableAmqp();
        Pipeline pipeline = new("events", "done", new("header:ref", """{"order":{id}}""")) { RoutingKey = "new" };
        string? error = null;
        await using ExchangeSender sender =
            new(pipeline, "/", ProgramEnvironment.Direct(cluster), cause => error = cause) { HasRouted = () => false };

        Assert.False(await sender.SendAsync(0, 1, Token));
        Assert.Equal("cannot publish to events: Connection refused", error);

        await cluster.StartAsync(Token);
        Assert.False(await sender.SendAsync(0, 2, Token));
        Assert.StartsWith("cannot publish to events: NOT_FOUND", error, StringComparison.Ordinal);

        await using SingleChannel connection = new(cluster[1].Addresses.Amqp, cluster.Connection);
        IChannel channel = await connection.OpenAsync(confirms: false, Token);
        await channel.ExchangeDeclareAsync("events", ExchangeType.Direct, durable: true, cancellationToken: Token);
        Assert.Equal((false, null), (await sender.SendAsync(0, 9, Token), error));

        await channel.QueueDeclareAsync("jobs", true, false, false, cancellationToken: Token);
        await channel.QueueBindAsync("jobs", "events", "new", cancellationToken: Token);
        Assert.True(await sender.SendAsync(0, 3, Token), error);
        Assert.Null(error);

        BasicGetResult? message;
        while ((message = await channel.BasicGetAsync("jobs", autoAck: true, Token)) is null)
            await Task.Delay(20, Token);
        IReadOnlyBasicProperties properties = message.BasicProperties;
        Assert.Equal("""{"order":3}""", Encoding.UTF8.GetString(message.Body.Span));
        Assert.Equal(("3", "application/json"), (properties.MessageId, properties.ContentType));
        Assert.True(properties.Persistent);
        Assert.All(["chaos-id", "ref"], name => Assert.Equal("3"u8.ToArray(), properties.Headers![name]));
    }
}
