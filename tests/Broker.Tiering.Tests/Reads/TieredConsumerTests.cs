using Broker.Client;
using Broker.Client.Administration;
using Broker.Model;
using Broker.Protocol;
using Broker.Testing;
using Broker.Tiering.Stores;

namespace Broker.Tiering.Tests.Reads;

/// <summary>The SDK against a real broker whose records are evicted.</summary>
public sealed class TieredConsumerTests
{
    private const string Topic = "events";
    private const int Records = 60;

    private static readonly DateTimeOffset Start = DateTimeOffset.FromUnixTimeMilliseconds(1_700_000_000_000);
    private static readonly TopicPartition[] Cold = [new(Topic, 0), new(Topic, 1), new(Topic, 2)];
    private static readonly TopicPartition Hot = new(Topic, 3);

    private readonly MemoryBucket _bucket = new(TimeProvider.System);
    private readonly StoreFaults _faults = new();

    [Fact]
    public async Task Consumers_and_lookups_work_across_both_tiers_and_a_missing_object_is_an_error()
    {
        using var timeout = CancellationTokenSource.CreateLinkedTokenSource(TestContext.Current.CancellationToken);
        timeout.CancelAfter(TimeSpan.FromMinutes(3));
        CancellationToken token = timeout.Token;
        await using TestCluster cluster = await StartAsync(token);
        await using BrokerClient client = await cluster.ConnectAsync(token);
        await using var producer = client.CreateProducer<string, string>();
        foreach (int offset in Enumerable.Range(0, Records))
            await Task.WhenAll(Cold.Select(each => producer.SendAsync(RecordAt(each, offset), token)));
        await producer.SendAsync(RecordAt(Hot, 0), token);
        await WaitForEvictionAsync(client, token);

        // One fetch covers all partitions, and the local one arrives although the store is down.
        _faults.IsDown = true;
        var ends = Cold.Append(Hot).ToDictionary(each => each, each => new Offset(each == Hot ? 1 : Records));
        List<(int Partition, string? Value)> read = [];
        await using (var consumer = client.CreateConsumer<string, string>(new()))
        {
            await consumer.AssignAsync(ends.Keys.ToDictionary(each => each, _ => StartPosition.Earliest), token);
            await foreach (var record in consumer.ReadUntilAsync(ends, token))
            {
                read.Add((record.Partition.Partition, record.Value));
                _faults.IsDown = false;
            }
        }

        Assert.Equal(Hot.Partition, read[0].Partition);
        Assert.All(Cold, cold => Assert.Equal(
            Enumerable.Range(0, Records).Select(ValueAt),
            read.Where(each => each.Partition == cold.Partition).Select(each => each.Value)));
        var found =
            await client.Partitions.ListOffsetsAsync(Cold, StartPosition.From(Start.AddSeconds(16.5)), token: token);
        Assert.All(Cold, cold => Assert.Equal(17, found[cold].Value));

        // The restart empties the cache.
        await cluster[1].StopAsync();
        foreach (string key in _bucket.Keys.Where(key => key.StartsWith("topics/", StringComparison.Ordinal)).ToList())
            _bucket.Remove(key);
        await cluster[1].RestartAsync(token);
        await using var late = client.CreateConsumer<string, string>(new());
        await late.AssignAsync(Cold[..1].ToDictionary(each => each, _ => StartPosition.Earliest), token);
        RequestException error = await Assert.ThrowsAsync<RequestException>(
            async () => await late.ReadAsync(token).FirstAsync(token));
        Assert.Equal(ErrorCode.CorruptMessage, error.Code);
    }

    private static string ValueAt(int offset) => $"{offset}".PadRight(1000, '.');

    private static ProducerRecord<string, string> RecordAt(TopicPartition partition, int offset) =>
        new(Topic, "key", ValueAt(offset)) { Partition = partition.Partition, Timestamp = Start.AddSeconds(offset) };

    private static async Task WaitForEvictionAsync(BrokerClient client, CancellationToken token)
    {
        var expected = new TieredOffsets(Offset.Zero, new Offset(Records - 1), new Offset(Records));
        while (!(await client.Partitions.ListTieredOffsetsAsync(Cold, token)).Values.All(
            each => each.EarliestLocal.Value > Records / 2 && each with { EarliestLocal = Offset.Zero } == expected))
        {
            await Task.Delay(50, token);
        }
    }

    private async Task<TestCluster> StartAsync(CancellationToken token)
    {
        var options = new TestClusterOptions
        {
            Brokers = 1,
            Settings =
            {
                ["remote.storage.url"] = "file:///unused",
                ["backup.enable"] = "false",
                ["remote.log.upload.interval.ms"] = "100",
                ["log.retention.check.interval.ms"] = "100",
            },
            ConfigureEnvironment = (_, environment) => environment.WithTiering(
                _ => new FaultyStore(new MemoryStore(_bucket), _faults, TimeProvider.System, new Random(1))),
        };
        TestCluster cluster = await TestCluster.StartAsync(options, token);
        var configs = new Dictionary<string, string?>
        {
            ["remote.storage.enable"] = "true",
            ["retention.ms"] = "-1",
            ["segment.bytes"] = "8192",
            ["local.retention.bytes"] = "4096",
        };
        await cluster.CreateTopicAsync(Topic, new TopicSettings { Partitions = 4, Configs = configs }, token);
        return cluster;
    }
}
