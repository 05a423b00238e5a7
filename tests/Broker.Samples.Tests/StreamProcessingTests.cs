using System.Globalization;
using Broker.Testing;
using Confluent.Kafka;
using StreamProcessing;
using Xunit;

namespace Broker.Samples.Tests;

public sealed class StreamProcessingTests
{
    private const int Sales = 600;

    private readonly DateTimeOffset _start = DateTimeOffset.UtcNow.AddMinutes(-20);
    private readonly SortedDictionary<string, long> _expected = [];
    private readonly SortedDictionary<string, long> _totals = [];

    static StreamProcessingTests() => Librdkafka.UseBundled();

    [Fact]
    public async Task Revenue_is_exact_when_the_transaction_coordinator_is_killed()
    {
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(TestContext.Current.CancellationToken);
        stop.CancelAfter(TimeSpan.FromMinutes(3));
        await using TestCluster cluster = await TestCluster.StartAsync(
            new TestClusterOptions { Settings = { ["transaction.state.log.num.partitions"] = "1" } }, stop.Token);
        foreach (string topic in (string[])[Revenue.Orders, Revenue.Payments, Revenue.Totals])
            await cluster.CreateTopicAsync(topic, 3, stop.Token);
        using IProducer<string, string> input = new ProducerBuilder<string, string>(
            new ProducerConfig { BootstrapServers = cluster.BootstrapServers, EnableIdempotence = true }).Build();
        using IConsumer<string, string> output = ReadTotals(cluster);

        Task sample = Task.Run(() => Revenue.RunAsync(cluster.BootstrapServers, stop.Token), stop.Token);
        try
        {
            // The first results show that the sample runs; the next sales are in flight at the kill.
            Sell(input, 0, 200);
            Collect(output, 100, stop.Token);
            Sell(input, 200, 200);
            input.Flush(stop.Token);
            await cluster.KillLeaderAsync("__transaction_state", token: stop.Token);
            Sell(input, 400, Sales - 400);
            Collect(output, Sales - 100, stop.Token);

            // Otherwise closing Streamiz waits a minute for a DeleteRecords request to the dead broker.
            await cluster.HealAsync(stop.Token);
        }
        finally
        {
            await stop.CancelAsync();
            await sample;
        }

        Assert.Equal(_expected, _totals);
        Assert.Null(output.Consume(TimeSpan.FromMilliseconds(500)));
    }

    private static IConsumer<string, string> ReadTotals(TestCluster cluster)
    {
        IConsumer<string, string> consumer = new ConsumerBuilder<string, string>(new ConsumerConfig
        {
            BootstrapServers = cluster.BootstrapServers,
            GroupId = "check",
            EnableAutoCommit = false,
            IsolationLevel = IsolationLevel.ReadCommitted,
        }).Build();
        consumer.Assign(Enumerable.Range(0, 3).Select(index => new TopicPartitionOffset(Revenue.Totals, index, 0)));
        return consumer;
    }

    private void Sell(IProducer<string, string> input, int first, int count)
    {
        foreach (int id in Enumerable.Range(first, count))
        {
            DateTimeOffset time = _start.AddSeconds(id);
            (string shop, long cents) = ($"shop-{id % 7}", 100 + id);
            input.Produce(Revenue.Orders, new() { Key = $"{id}", Value = shop, Timestamp = new(time) });
            input.Produce(Revenue.Orders, new() { Key = $"unpaid-{id}", Value = shop, Timestamp = new(time) });
            input.Produce(Revenue.Payments, new() { Key = $"{id}", Value = $"{cents}", Timestamp = new(time) });
            string window = $"{shop}@{time.AddSeconds(-time.Second):s}";
            _expected[window] = _expected.GetValueOrDefault(window) + cents;
        }
    }

    private void Collect(IConsumer<string, string> output, int updates, CancellationToken token)
    {
        for (int i = 0; i < updates; i++)
        {
            Message<string, string> update = output.Consume(token).Message;
            _totals[update.Key] = long.Parse(update.Value, CultureInfo.InvariantCulture);
        }
    }
}
