using System.Diagnostics;
using Broker.Client;
using Broker.Client.Groups;
using Broker.Model;

namespace Broker.Cli.Commands.Perf;

/// <summary>Reads as a share group and accepts every record. A record counts when that is confirmed.</summary>
internal sealed class ShareGroupLoad(BrokerClient client, string id, Receipts receipts) : IGroupLoad
{
    private const int BatchRecords = 1000;

    private readonly List<IQueueConsumer<ReceivedValue, ReceivedValue>> _members = [];
    private long _lastSeen;
    private int _unconfirmedBatches;

    public string Id => id;

    public Receipts Receipts => receipts;

    public Task CreateAsync(IReadOnlyList<OffsetReset> starts, CancellationToken token) =>
        client.Queues.ResetAsync(id, starts, token);

    public Task[] Start(string topic, int members, CancellationToken token)
    {
        receipts.NoteAssigned();
        return [.. Enumerable.Range(0, members).Select(_ => ReadAsync(topic, token))];
    }

    public int?[] AssignmentSizes() => [.. _members.Select(each => each.IsMember ? each.Assignment.Count : (int?)null)];

    public async Task<bool> HasReachedAsync(IReadOnlyDictionary<TopicPartition, Offset> ends, CancellationToken token)
    {
        // While records flow, asking would only disturb the measurement.
        (long before, _lastSeen) = (_lastSeen, receipts.Measurement.Seen);
        if (_lastSeen != before && _lastSeen < ends.Values.Sum(end => end.Value))
            return false;
        var progress = await client.Queues.ListOffsetsAsync(id, token);
        if (!ends.All(end => progress.Any(each => each.Partition == end.Key && each.StartOffset >= end.Value)))
            return false;
        return Volatile.Read(ref _unconfirmedBatches) == 0 || _lastSeen >= ends.Values.Sum(end => end.Value);
    }

    public async ValueTask DisposeAsync() => await Task.WhenAll(_members.Select(each => each.DisposeAsync().AsTask()));

    private async Task ReadAsync(string topic, CancellationToken token)
    {
        var consumer = client.CreateQueueConsumer(new() { GroupId = id }, receipts.Serde, receipts.Serde);
        _members.Add(consumer);
        consumer.Subscribe(topic);
        await foreach (var batch in consumer.ReadBatchesAsync(BatchRecords, token))
            _ = AcceptAsync(batch);
    }

    private async Task AcceptAsync(IReadOnlyList<QueueRecord<ReceivedValue, ReceivedValue>> batch)
    {
        Interlocked.Increment(ref _unconfirmedBatches);
        foreach (var record in batch)
            record.Accept();
        foreach (var record in batch)
        {
            // After a failover, an accept with an unknown outcome may have been the record's last delivery.
            AckResult result = await record.AcceptAsync();
            if (result == AckResult.Unknown)
                receipts.NoteUnconfirmed();
            if (result is AckResult.Confirmed or AckResult.Unknown)
                receipts.Add(record.Value, Stopwatch.GetTimestamp());
        }

        Interlocked.Decrement(ref _unconfirmedBatches);
    }
}
