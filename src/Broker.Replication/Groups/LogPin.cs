using Broker.Model;

namespace Broker.Replication;

/// <summary>
/// Delays the deletion and compaction of a replica's segments while a backup reads them. It is best effort: a read can
/// still find its entries gone. A replica has one pin at a time, and a pin has one caller at a time.
/// </summary>
internal sealed class LogPin : IDisposable
{
    /// <summary>A broker compacts one log at a time, so a slow upload must not hold up that queue.</summary>
    private static readonly TimeSpan LongestWait = TimeSpan.FromSeconds(30);

    /// <summary>How soon a waiting compaction notices a full disk.</summary>
    private static readonly TimeSpan Poll = TimeSpan.FromSeconds(1);

    private readonly Replica _replica;
    private readonly TimeProvider _time;
    private readonly long _since;
    private readonly TaskCompletionSource _released = new(TaskCreationOptions.RunContinuationsAsynchronously);

    /// <summary>Keeps the whole log.</summary>
    public LogPin(Replica replica, TimeProvider time)
    {
        (_replica, _time, _since) = (replica, time, time.GetTimestamp());
        replica.Pin = this;
        KeepFrom(LogIndex.Zero);
    }

    /// <summary>Any thread. Compaction skips the log instead of waiting.</summary>
    internal bool IsOverdue => IsHolding && _time.GetElapsedTime(_since) >= LongestWait;

    private Task Released => _released.Task;

    private bool IsHolding => !Released.IsCompleted && _replica.Log.KeptFrom is not null;

    /// <summary>Any thread. Waits until segments may be replaced. Returns false once the pin is overdue.</summary>
    internal async Task<bool> WaitAsync()
    {
        while (IsHolding && !IsOverdue)
            await Released.WithinAsync(Poll, _time, CancellationToken.None);
        return !IsHolding;
    }

    /// <summary>Keeps only the entries from this index on.</summary>
    public void KeepFrom(LogIndex index) => _replica.Log.KeptFrom = index;

    public void Dispose()
    {
        if (Released.IsCompleted)
            return;

        _replica.Log.KeptFrom = null;
        _replica.Pin = null;
        _released.SetResult();
        if (_replica.Log.HasSegmentBelowStart)
            _replica.ReclaimDeleted();
    }
}
