using Broker.Model;

namespace Broker.Client.Consuming;

/// <summary>
/// A consumer's assignment, shared by its reader, fetcher and group member. Methods take <see cref="Lock"/> unless they
/// say otherwise; properties and cursors need the caller to hold it.
/// </summary>
internal sealed class ConsumerState(TimeProvider clock)
{
    private TaskCompletionSource? _changed;

    public Lock Lock { get; } = new();

    public Signal FetchSignal { get; } = new(clock);

    public OrderedDictionary<TopicPartition, PartitionCursor> Cursors { get; } = [];

    public CursorChanges Changes { get; } = new();

    public bool IsSubscribed { get; set; }

    public bool IsClosed { get; set; }

    /// <summary>Cancelled when disposal must stop waiting for the coordinator. Needs no lock.</summary>
    public CancellationTokenSource CloseDeadline { get; } = new();

    /// <summary>Whether to skip the records that a commit lists in <see cref="PartitionCursor.Completed"/>.</summary>
    public bool SkipsCompleted { get; set; }

    /// <summary>Lowers <see cref="ConsumerOptions.MaxBatchRecords"/> while processing is slow.</summary>
    public int BatchLimit { get; set; } = int.MaxValue;

    /// <summary>No records are returned while a rebalance changes the assignment.</summary>
    public bool IsRebalancing { get; set; }

    /// <summary>True in code that runs on behalf of <see cref="RebalanceCallbacks.OnRevoked"/>.</summary>
    public AsyncLocal<bool> InRevokeCallback { get; } = new();

    /// <summary>Whether the application's loop body is running.</summary>
    public bool IsProcessing { get; set; }

    /// <summary>Whether the iteration's batch is waiting to fill, so the application has not seen it.</summary>
    public bool IsFilling { get; set; }

    /// <summary>Whether the application is waiting for records.</summary>
    public bool IsWaiting { get; set; }

    /// <summary>Counts reads, to detect a stalled application without reading the clock for each record.</summary>
    public long Polls { get; set; }

    /// <summary>Whether a partition was removed with uncommitted records, which the next owner reads again.</summary>
    public bool LostUncommitted { get; set; }

    /// <summary>The last position that was reset because it was not in the log, and the clock's timestamp.</summary>
    public (RecordPosition Position, long At)? LastOutOfRange { get; set; }

    public TimeProvider Clock => clock;

    /// <summary>Thrown by the next read.</summary>
    public Exception? Error { get; set; }

    /// <summary>Thrown by every read until the application subscribes again.</summary>
    public Exception? FatalError { get; set; }

    /// <summary>Completes at the next <see cref="Notify"/>.</summary>
    public Task Changed => (_changed ??= new(TaskCreationOptions.RunContinuationsAsynchronously)).Task;

    /// <summary>The caller holds the lock.</summary>
    public void Notify()
    {
        _changed?.SetResult();
        _changed = null;
    }

    /// <summary>Makes a change, then wakes the reader and the fetcher.</summary>
    public void Update(Action change)
    {
        lock (Lock)
        {
            Changes.Invalidate();
            change();
            Notify();
        }

        FetchSignal.Set();
    }

    public async Task WaitUntilAsync(Func<bool> condition, CancellationToken token)
    {
        while (true)
        {
            Task changed;
            lock (Lock)
            {
                if (condition())
                    return;
                changed = Changed;
            }

            await changed.WaitAsync(token).ConfigureAwait(false);
        }
    }

    public TopicPartition[] Partitions()
    {
        lock (Lock)
            return [.. Cursors.Keys];
    }

    /// <summary>The caller holds the lock.</summary>
    public PartitionCursor CursorOf(TopicPartition partition) => Cursors.GetValueOrDefault(partition)
        ?? throw new InvalidOperationException($"{partition} is not assigned to this consumer");

    /// <summary>The first offset in a batch that is waiting to fill, or null. The caller holds the lock.</summary>
    public Offset? FirstUnseen(PartitionCursor cursor) =>
        IsFilling && cursor.IterationStart < cursor.Delivered ? cursor.IterationStart : null;

    /// <summary>Partitions that stay assigned keep their state.</summary>
    public void Assign(IReadOnlyCollection<TopicPartition> partitions) => Update(() =>
    {
        foreach (TopicPartition removed in Cursors.Keys.Except(partitions).Reverse())
        {
            Cursors.Remove(removed, out PartitionCursor? cursor);
            LostUncommitted |= cursor!.HasUncommitted;
            cursor.DropBuffer();
            cursor.Slot = null;
        }

        foreach (TopicPartition partition in partitions)
            Cursors.TryAdd(partition, new PartitionCursor(partition, Changes));
        Changes.Renumber(Cursors.Values);
    });
}
