namespace Broker.Tiering.Backups;

// A round takes the number after the latest point before it cuts. So if a listing ends with point N, every point from
// N + 2 on is cut after that listing began, on whichever broker, and cannot refer to what was garbage by then.
// A later point that carries an older cut keeps a point from before that cut in the store.

/// <summary>
/// Determines when no backup point, retained or in flight, can need a tiered object. It compares the numbers of the
/// points in the store, and uses no clock. Thread-safe.
/// </summary>
internal sealed class BackupHorizon(BackupArchive archive)
{
    private long _listings;
    private volatile Listing? _last;
    private volatile bool _isAwaited;

    /// <summary>
    /// Call it after the garbage has been observed. The result returns whether it may be deleted. Poll that from the
    /// start, one call at a time.
    /// </summary>
    public Func<bool> Begin()
    {
        long earlier = Volatile.Read(ref _listings);
        long firstUnaffected = long.MaxValue;
        return () =>
        {
            if (_last is { } listing && listing.Sequence > earlier)
            {
                // The numbers start over if the operator deletes the backups.
                firstUnaffected = Math.Min(firstUnaffected, listing.Latest + 2);
                if (listing.Oldest >= firstUnaffected)
                    return true;
            }

            _isAwaited = true;
            return false;
        };
    }

    /// <summary>Lists the points if any garbage is waiting. One call at a time.</summary>
    public async Task RefreshAsync(CancellationToken cancellation)
    {
        if (!_isAwaited)
            return;

        _isAwaited = false;
        long sequence = Interlocked.Increment(ref _listings);
        try
        {
            // An empty listing proves nothing: a mount may be missing.
            if (await archive.ListPointsAsync(cancellation) is { Count: > 0 } points)
                _last = new Listing(sequence, points[0].Number, points[^1].Number);
        }
        catch (IOException)
        {
            // The garbage keeps waiting, and the store's health reports the failure.
        }
    }

    private sealed record Listing(long Sequence, long Oldest, long Latest);
}
