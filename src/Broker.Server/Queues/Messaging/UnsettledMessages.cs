using Broker.Server.Routing;

namespace Broker.Server.Queues.Messaging;

/// <summary>
/// All that one consumer holds, from the fetch until the outcome is applied. A new leader keeps exactly the locks that
/// are listed here. Thread-safe, because the routing layer adds and lists records on its own threads.
/// </summary>
internal sealed class UnsettledMessages : IHeldRecords
{
    private readonly Lock _gate = new();
    private readonly Dictionary<(int Partition, long Offset), Delivery> _latest = [];

    /// <summary>The client may still settle these, but they have no locks.</summary>
    private readonly HashSet<Delivery> _superseded = [];
    private TaskCompletionSource? _emptied;

    public bool IsEmpty
    {
        get
        {
            lock (_gate)
                return _latest.Count == 0;
        }
    }

    public Task WhenEmpty()
    {
        lock (_gate)
        {
            return _latest.Count == 0
                ? Task.CompletedTask
                : (_emptied ??= new(TaskCreationOptions.RunContinuationsAsynchronously)).Task;
        }
    }

    public void Add(ReadOnlySpan<IncomingRecord> records)
    {
        lock (_gate)
        {
            foreach (IncomingRecord record in records)
                Add(record);
        }
    }

    public long[] OffsetsIn(int partition)
    {
        lock (_gate)
            return [.. _latest.Keys.Where(key => key.Partition == partition).Select(key => key.Offset).Order()];
    }

    /// <summary>The delivery of a record that was just fetched. One without a lock is added only now.</summary>
    public Delivery GetOrAdd(IncomingRecord record)
    {
        lock (_gate)
        {
            return _latest.GetValueOrDefault((record.Partition, record.Offset)) is { Stage: DeliveryStage.Fetched } own
                ? own
                : Add(record);
        }
    }

    /// <summary>A later delivery of the same record stays.</summary>
    public void Remove(Delivery delivery)
    {
        (int, long) key = (delivery.Receipt.Partition, delivery.Receipt.Offset);
        lock (_gate)
        {
            if (_latest.GetValueOrDefault(key) == delivery)
                _latest.Remove(key);
            else
                _superseded.Remove(delivery);
            if (_latest.Count == 0)
                Interlocked.Exchange(ref _emptied, null)?.SetResult();
        }
    }

    public bool Exists(Func<Delivery, bool> match)
    {
        lock (_gate)
            return _superseded.Concat(_latest.Values).Any(match);
    }

    public Delivery[] FindAll(Func<Delivery, bool> match)
    {
        lock (_gate)
            return [.. _superseded.Concat(_latest.Values).Where(match)];
    }

    private Delivery Add(IncomingRecord record)
    {
        (int partition, long offset) = (record.Partition, record.Offset);
        if (_latest.TryGetValue((partition, offset), out Delivery? earlier))
        {
            earlier.IsSuperseded = true;
            _superseded.Add(earlier);
        }

        return _latest[(partition, offset)] = new(record.Receipt with { Partition = partition, Offset = offset });
    }
}
