using System.Text.Json.Serialization;
using Broker.Model;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.Logging;

namespace Broker.Client.Tests.Guide;

/// <summary>The code of docs/develop/sdk.md, in the order of the page.</summary>
internal static partial class Snippets
{
    public static async Task StartAsync()
    {
        // <snippet>
        var options = ClientOptions.For("localhost:9092");
        await using var client = await BrokerClient.ConnectAsync(options);

        await using var producer = client.CreateProducer<string, string>();
        await producer.SendAsync("greetings", "en", "Hello");

        await using var consumer = client.CreateConsumer<string, string>(new() { GroupId = "printers" });
        consumer.Subscribe("greetings");
        await consumer.ConsumeAsync((record, _) => Console.Out.WriteLineAsync($"{record.Key}: {record.Value}"));
        // </snippet>
    }

    // <snippet>
    public sealed record Order(string Id, decimal Amount);

    [JsonSerializable(typeof(Order))]
    public sealed partial class ShopJson : JsonSerializerContext;
    // </snippet>

    public static async Task ProduceAsync(BrokerClient client, Order[] orders, CancellationToken token)
    {
        // <snippet>
        await using var producer =
            client.CreateProducer<string, Order>(values: Serdes.StrictJson(ShopJson.Default.Order));
        foreach (Order order in orders)
            await producer.PostAsync(new("orders", order.Id, order) { Headers = [new("source", [.. "web"u8])] }, token);
        await producer.FlushAsync(token);
        // </snippet>
    }

    public static async Task CommitAsync(BrokerClient client, Func<Order[], Task> save, CancellationToken token)
    {
        // <snippet>
        await using var consumer = client.CreateConsumer<string, Order>(
            new() { GroupId = "archive", AutoCommit = false }, values: Serdes.StrictJson(ShopJson.Default.Order));
        consumer.Subscribe("orders");
        await consumer.ConsumeBatchesAsync(async (batch, cancel) =>
        {
            await save([.. batch.Select(record => record.Value).OfType<Order>()]); // without tombstones
            await consumer.CommitAsync(cancel);
        }, token);
        // </snippet>
    }

    public static async Task LoopAsync(BrokerClient client, CancellationToken token)
    {
        // <snippet>
        await using var consumer = client.CreateConsumer<string, string>(new() { GroupId = "printers" });
        consumer.Subscribe("greetings");
        await foreach (var record in consumer.ReadAsync(token))
            Console.WriteLine(record.Value);
        // </snippet>
    }

    public static void Rebalance(IConsumerControl consumer, Func<TopicPartition, CancellationToken, Task<Offset>> load)
    {
        // <snippet>
        consumer.Rebalance = new()
        {
            OnAssigned = async (partitions, token) =>
            {
                foreach (TopicPartition partition in partitions)
                    consumer.Seek(partition, StartPosition.At(await load(partition, token)));
            },
        };
        // </snippet>
    }

    public static async Task SkipAsync(
        IBrokerConsumer<string, Order> consumer, IBrokerProducer<byte[], byte[]> raw, CancellationToken token)
    {
        // <snippet>
        while (!token.IsCancellationRequested)
        {
            try
            {
                await consumer.ConsumeAsync((record, _) => Console.Out.WriteLineAsync($"{record.Value}"), token);
            }
            catch (RecordDeserializationException error)
            {
                await raw.SendAsync("orders-invalid", error.Record.Key, error.Record.Value, token);
                consumer.Skip(error);
            }
        }
        // </snippet>
    }

    public static async Task AssignAsync(IBrokerConsumer<string, Order> consumer, CancellationToken token)
    {
        // <snippet>
        TopicPartition partition = new("orders", 0);
        await consumer.AssignAsync([partition], token);
        consumer.Seek(partition, StartPosition.From(DateTimeOffset.UtcNow.AddHours(-1)));

        Dictionary<TopicPartition, Offset> ends = [];
        ends[partition] = await consumer.ResolveAsync(partition, StartPosition.Latest, token);
        await foreach (var record in consumer.ReadUntilAsync(ends, token))
            Console.WriteLine(record.Value);
        // </snippet>
    }

    public static async Task TransactAsync(BrokerClient client, CancellationToken token)
    {
        // <snippet>
        await using var producer = client.CreateProducer<string, long>(new() { TransactionalId = "ledger-1" });
        await using var transaction = await producer.BeginTransactionAsync(token);
        await producer.PostAsync("ledger", "checking", -100, token);
        await producer.PostAsync("ledger", "savings", 100, token);
        await transaction.CommitAsync(token);
        // </snippet>
    }

    public static async Task TransformAsync(BrokerClient client, CancellationToken token)
    {
        // <snippet>
        await using var consumer = client.CreateConsumer<string, long>(new() { GroupId = "fees", AutoCommit = false });
        await using var producer = client.CreateProducer<string, long>(new() { TransactionalId = "fees-1" });
        consumer.Subscribe("ledger");
        await consumer.TransformAsync(
            producer, (entry, cancel) => producer.PostAsync("fees", entry.Key, entry.Value / 100, cancel), token);
        // </snippet>
    }

    public static async Task AdministerAsync(BrokerClient client, CancellationToken token)
    {
        // <snippet>
        await client.Admin.CreateTopicAsync("orders", new() { Partitions = 6 }, token);

        var yesterday = StartPosition.From(DateTimeOffset.UtcNow.AddDays(-1));
        var plan = await client.Groups.PlanResetAsync("fees", "ledger", yesterday, token);
        await client.Groups.ResetAsync("fees", plan, token);

        foreach (var transaction in await client.Transactions.ListAsync(token))
            Console.WriteLine($"{transaction.Id}: {transaction.State}");
        // </snippet>
    }

    public static async Task ConfigureAsync(IConfiguration configuration, ILoggerFactory loggers)
    {
        // <snippet>
        ClientOptions options = configuration.GetRequiredSection("Broker").Get<ClientOptions>()!;
        await using var client = BrokerClient.Create(options with { LoggerFactory = loggers });
        // </snippet>
    }
}
