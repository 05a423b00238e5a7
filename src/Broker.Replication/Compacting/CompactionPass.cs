using Broker.Storage;

namespace Broker.Replication;

/// <summary>
/// A pass over one log. Its loop steps it; files that are ready take their places on the disk loop that writes the log,
/// and the pass waits for that.
/// </summary>
internal sealed class CompactionPass(Replica replica, LogCompaction work, ICompactionPolicy? policy, Action wake)
    : IDisposable
{
    private volatile bool _isWaiting;
    private volatile Exception? _refused;

    public Replica Replica => replica;

    public LogCompaction Work => work;

    /// <summary>The pass only removes records before the log start.</summary>
    public bool IsTrim => policy is null;

    /// <summary>Until it wakes its loop.</summary>
    public bool IsWaiting => _isWaiting;

    public long BytesRead { get; private set; }

    public long BytesWritten { get; private set; }

    /// <summary>False: it is over.</summary>
    /// <exception cref="StorageException">It can't go on.</exception>
    public bool TryStep(out CompactionStep step)
    {
        if (_refused is { } refused)
            throw new StorageException(refused.Message);
        if (!work.TryStep(out step))
            return false;

        BytesRead += step.BytesRead;
        BytesWritten += step.BytesWritten;
        if (step.Ready is { } ready)
        {
            _isWaiting = true;
            _ = AdoptAsync(ready);
        }

        return true;
    }

    public void Dispose()
    {
        work.Dispose();
        policy?.Dispose();
    }

    private async Task AdoptAsync(CompactedSegment ready)
    {
        try
        {
            if (replica.Pin is { } pin && !await pin.WaitAsync())
                _refused = new StorageException("a slow backup is still reading the log");
            else if (!await replica.Owner.Lane.RunAsync(() => replica.Log.Adopt(ready)))
                _refused = new StorageException("the log changed during compaction");
        }
        catch (Exception failure)
        {
            // Of a failed flush the disk loop tells the broker.
            _refused = failure;
        }

        _isWaiting = false;
        wake();
    }
}
