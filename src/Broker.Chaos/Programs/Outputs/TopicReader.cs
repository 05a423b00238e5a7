using Broker.Chaos.Clusters;
using Broker.Client;
using Broker.Model;

namespace Broker.Chaos.Programs.Outputs;

/// <summary>Passes each committed record of a topic to a callback once, whatever fails meanwhile.</summary>
/// <param name="receive">If it throws an <see cref="IOException"/>, it gets the record again.</param>
internal sealed class TopicReader(
    Destination topic, ClientOptions connection, Func<ConsumedRecord, CancellationToken, Task> receive) : IResultReader
{
    private static readonly TimeSpan RetryInterval = TimeSpan.FromMilliseconds(200);
    private static readonly TimeSpan FinishTimeout = TimeSpan.FromMinutes(1);

    private readonly long[] _positions = new long[topic.Partitions];

    public Task RunAsync(CancellationToken until) => RetryAsync(stopsAtEnd: false, until);

    public async Task FinishAsync(CancellationToken token)
    {
        using CancellationTokenSource limit = CancellationTokenSource.CreateLinkedTokenSource(token);
        limit.CancelAfter(FinishTimeout);
        if (await RetryAsync(stopsAtEnd: true, limit.Token))
            return;
        token.ThrowIfCancellationRequested();
        throw new ClusterException($"cannot read {topic.Topic} to its end; see the brokers' logs");
    }

    /// <param name="stopsAtEnd">Return at the last stable offsets.</param>
    /// <returns>Whether it reached them.</returns>
    private async Task<bool> RetryAsync(bool stopsAtEnd, CancellationToken until)
    {
        do
        {
            try
            {
                await ReadAsync(stopsAtEnd, until);
                return true;
            }
            catch (Exception failure)
                when (failure is RequestException or UnreachableException or IOException or OperationCanceledException)
            {
                // A new consumer continues at the same positions.
            }
        }
        while (await Deadline.SleepAsync(RetryInterval, until));

        return false;
    }

    private async Task ReadAsync(bool stopsAtEnd, CancellationToken token)
    {
        await using BrokerClient client = BrokerClient.Create(connection);
        await using Consumer consumer = client.CreateConsumer(new() { Isolation = Isolation.ReadCommitted });
        Dictionary<TopicPartition, StartPosition> from = Enumerable.Range(0, topic.Partitions).ToDictionary(
            index => new TopicPartition(topic.Topic, index), index => StartPosition.At(new(_positions[index])));
        await consumer.AssignAsync(from, token);
        IReadOnlyDictionary<TopicPartition, Offset>? ends = stopsAtEnd
            ? await client.Partitions.ListOffsetsAsync(from.Keys, StartPosition.Latest, Isolation.ReadCommitted, token)
            : null;
        await foreach (var record in ends is null ? consumer.ReadAsync(token) : consumer.ReadUntilAsync(ends, token))
        {
            await receive(record, token);
            _positions[record.Partition.Partition] = record.Offset.Value + 1;
        }
    }
}
