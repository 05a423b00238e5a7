using Broker.Storage;

namespace Broker.Replication;

/// <summary>
/// One compaction pass over one log, stepped by the compaction loop. The log's write lane swaps in each finished
/// segment, and the pass waits for that.
/// </summary>
internal sealed class CompactionPass(Replica replica, LogCompaction work, ICompactionPolicy? policy, Action wake)
    : IDisposable
{
    private volatile bool _isWaiting;
    private volatile Exception? _refused;

    public Replica Replica => replica;

    public LogCompaction Work => work;

    /// <summary>Null if the pass only removes records before the log start.</summary>
    public ICompactionPolicy? Policy => policy;

    /// <summary>Whether a segment swap is in flight. The pass signals its loop when the swap ends.</summary>
    public bool IsWaiting => _isWaiting;

    public long BytesRead { get; private set; }

    public long BytesWritten { get; private set; }

    /// <summary>Runs one step. Returns false if the pass has finished.</summary>
    /// <exception cref="StorageException">The pass cannot continue.</exception>
    public bool TryStep(out CompactionStep step)
    {
        if (_refused is { } refused)
            throw new StorageException(refused.Message, refused);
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
            else if (policy is not null && !await policy.MayReplaceAsync())
                _refused = new StorageException("the topic's compaction rules have changed, or may be stale");
            else if (!await replica.Owner.Lane.RunAsync(() => !replica.Owner.HasFailed && replica.Log.Adopt(ready)))
                _refused = new StorageException("the log changed during compaction");
            else
                policy?.Replaced();
        }
        catch (Exception failure)
        {
            // The write lane itself reports a failed flush to the broker.
            _refused = failure;
            if (GroupOwner.IsUnexpected(failure))
                replica.Fail(failure);
        }

        _isWaiting = false;
        wake();
    }
}
