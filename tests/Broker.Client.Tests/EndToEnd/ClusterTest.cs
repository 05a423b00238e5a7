using Broker.Model;
using Broker.Testing;
using Xunit;

namespace Broker.Client.Tests.EndToEnd;

/// <summary>Gives each test a client, a topic name and a group name of its own, and a deadline.</summary>
public abstract class ClusterTest(SharedCluster shared) : IAsyncLifetime
{
    private static int _names;
    private readonly CancellationTokenSource _deadline = new(TimeSpan.FromSeconds(40));

    private protected LogLines Log { get; } = new();
    protected TestCluster Cluster { get; private set; } = null!;
    protected BrokerClient Client { get; private set; } = null!;
    protected string Topic { get; } = $"test-{Interlocked.Increment(ref _names)}";
    protected TopicPartition First => new(Topic, 0);
    protected CancellationToken Token => _deadline.Token;
    protected ConsumerOptions InGroup => new() { GroupId = Topic, HeartbeatInterval = TimeSpan.FromMilliseconds(50) };

    public async ValueTask InitializeAsync()
    {
        Cluster = await shared.GetAsync();
        Client = await BrokerClient.ConnectAsync(Cluster.ClientOptions with { LoggerFactory = Log }, Token);
    }

    public async ValueTask DisposeAsync()
    {
        await Client.DisposeAsync();
        _deadline.Dispose();
        GC.SuppressFinalize(this);
    }

    protected static int[] Numbers(int from, int count) => [.. Enumerable.Range(from, count)];

    /// <summary>Creates the topic with the values 0 to count - 1, dealt out to its partitions in turn.</summary>
    protected async Task FillAsync(int partitions, int count)
    {
        await Cluster.CreateTopicAsync(Topic, partitions, Token);
        await WriteAsync(partitions, Numbers(0, count));
    }

    protected async Task WriteAsync(int partitions, int[] values)
    {
        await using var producer = Client.CreateProducer<string, int>(new() { BatchBytes = 4096 });
        foreach (int value in values)
            await producer.PostAsync(new(Topic, null, value) { Partition = value % partitions }, Token);
    }

    protected ValueTask<int[]> TakeAsync(IBrokerConsumer<string, int> consumer, int count) =>
        consumer.ReadAsync(Token).Take(count).Select(record => record.Value).ToArrayAsync(Token);

    /// <summary>Stores each record's offset, so that the next loop does not repeat the last one.</summary>
    protected ValueTask<int[]> ProcessAsync(IBrokerConsumer<string, int> consumer, int count) =>
        consumer.ReadAsync(Token).Take(count).Select(record =>
        {
            consumer.StoreOffset(record.Partition, record.Offset + 1);
            return record.Value;
        }).ToArrayAsync(Token);

    protected async Task<int[]> ValuesAsync(string topic, ConsumerOptions? options = null) =>
        [.. (await ReadAllAsync<string, int>(topic, options)).Select(record => record.Value)];

    protected async Task<List<ConsumedRecord<TKey, TValue>>> ReadAllAsync<TKey, TValue>(
        string topic, ConsumerOptions? options = null)
    {
        // The ends include open transactions, so a read waits for markers that are still being written.
        await using Consumer lookup = Client.CreateConsumer(new() { Isolation = Isolation.ReadUncommitted });
        Dictionary<TopicPartition, Offset> ends = [];
        for (int index = 0; index < await lookup.PartitionCountAsync(topic, Token); index++)
            ends[new(topic, index)] = await lookup.ResolveAsync(new(topic, index), StartPosition.Latest, Token);
        await using var consumer = Client.CreateConsumer<TKey, TValue>(options);
        await consumer.AssignAsync(ends.Keys, Token);
        return await consumer.ReadUntilAsync(ends, Token).ToListAsync(Token);
    }

    protected async Task UntilAsync(Func<bool> condition)
    {
        while (!condition())
            await Task.Delay(10, Token);
    }
}
