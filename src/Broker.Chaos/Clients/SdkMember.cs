using System.Collections.Concurrent;
using Broker.Client;
using Broker.Model;

namespace Broker.Chaos.Clients;

/// <summary>
/// A group member on the SDK. The time from a poll that returns records to the next poll is one iteration of its read
/// loop, so rebalances wait for it as they do in an application.
/// </summary>
internal sealed class SdkMember : IGroupMember
{
    private readonly BrokerClient _client;
    private readonly ConcurrentDictionary<TopicPartition, long> _uncommitted = [];
    private Dictionary<TopicPartition, long> _reported = [];
    private CancellationTokenSource _reading = new();
    private IAsyncEnumerator<ConsumedBatch<byte[], byte[]>>? _batches;

    public SdkMember(BrokerClient client, ConsumerOptions options, IEnumerable<string> topics)
    {
        _client = client;
        Consumer = client.CreateConsumer<byte[], byte[]>(options);
        Consumer.Rebalance = new() { OnRevoked = ForgetAsync, OnLost = ForgetAsync };
        Consumer.Subscribe(topics);
    }

    public IBrokerConsumer<byte[], byte[]> Consumer { get; }

    // Partitions are revoked in the background, and a commit must send exactly what the history records.
    public IReadOnlyDictionary<TopicPartition, long> Uncommitted => _reported = _uncommitted.ToArray().ToDictionary();

    public async Task<IReadOnlyList<ReadRecord>> PollAsync(TimeSpan wait)
    {
        _batches ??= Consumer.ReadBatchesAsync(_reading.Token).GetAsyncEnumerator();
        _reading.CancelAfter(wait);
        try
        {
            Task<bool> next = _batches.MoveNextAsync().AsTask();
            await OrInDoubtAsync(next);
            if (!await next)
                throw new InDoubtException("the consumer is closed");
        }
        catch (OperationCanceledException) when (_reading.IsCancellationRequested)
        {
            _reading.Dispose();
            (_reading, _batches) = (new(), null);
            return [];
        }

        _reading.CancelAfter(Timeout.InfiniteTimeSpan);
        List<ReadRecord> records = [];
        foreach (ConsumedRecord<byte[], byte[]> record in _batches.Current)
        {
            records.Add(new ReadRecord(record.Partition, record.Offset.Value, RecordValue.Read(record.Value)));
            _uncommitted[record.Partition] = record.Offset.Value + 1;
        }

        return records;
    }

    public async Task CommitAsync()
    {
        await OrInDoubtAsync(Consumer.CommitAsync(_reported.ToDictionary(at => at.Key, at => new Offset(at.Value))));
        _uncommitted.Clear();
    }

    public void Settle() => _uncommitted.Clear();

    // The SDK rewinds the consumer when its transaction aborts. Seeking here would hide a failure to do so.
    public Task RewindAsync()
    {
        _uncommitted.Clear();
        return Task.CompletedTask;
    }

    public async Task<IReadOnlyDictionary<TopicPartition, long>> CommittedAsync(IEnumerable<TopicPartition> partitions)
    {
        var lookups = Task.WhenAll(partitions.Select(
            async partition => (partition, (await Consumer.CommittedAsync(partition))?.Value ?? -1)));
        await OrInDoubtAsync(lookups);
        return (await lookups).ToDictionary();
    }

    public async ValueTask DisposeAsync()
    {
        await Consumer.DisposeAsync();
        await _client.DisposeAsync();
        _reading.Dispose();
    }

    private Task ForgetAsync(IReadOnlyList<TopicPartition> partitions, CancellationToken token)
    {
        foreach (TopicPartition partition in partitions)
            _uncommitted.TryRemove(partition, out _);
        return Task.CompletedTask;
    }

    private static async Task OrInDoubtAsync(Task call)
    {
        try
        {
            await call;
        }
        catch (Exception failure) when (failure is RequestException or UnreachableException)
        {
            throw new InDoubtException(failure.Message, failure);
        }
    }
}
