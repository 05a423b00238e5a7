namespace Broker.Tiering.Backups;

// A round takes the number after the latest point before it cuts. So if a listing ends with point N, every point from
// N + 2 on is cut after that listing began, on whichever broker, and cannot refer to what was garbage by then.
// That covers the newest points, whose numbers are consecutive. OlderPoints covers the others, and carried cuts.

/// <summary>
/// Determines when none of the newest backup points, nor one in flight, can need a tiered object. It compares the
/// numbers of the points in the store, and uses no clock. Thread-safe.
/// </summary>
internal sealed class BackupHorizon(BackupArchive archive)
{
    private readonly Lock _gate = new();
    private long _listings;
    private volatile Listing? _last;
    private volatile bool _isAwaited;

    /// <summary>As of the last listing: the first of the newest points, and all before it.</summary>
    public IReadOnlyList<long> Older => _last?.Older ?? [];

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
                if (listing.Older[^1] >= firstUnaffected)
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
        try
        {
            await ListAsync(cancellation);
        }
        catch (IOException)
        {
            // The garbage keeps waiting, and the store's health reports the failure.
        }
    }

    /// <summary>Returns the first of the newest points; 0 if there is none.</summary>
    public async Task<long> ListAsync(CancellationToken cancellation)
    {
        // An empty listing proves nothing: a mount may be missing.
        long sequence = Interlocked.Increment(ref _listings);
        long[] points = [.. (await archive.ListPointsAsync(cancellation)).Select(each => each.Number)];
        if (points.Length == 0)
            return 0;

        int first = points.Length - 1;
        while (first > 0 && points[first - 1] == points[first] - 1)
            first--;
        lock (_gate)
        {
            if (!(_last?.Sequence > sequence))
                _last = new Listing(sequence, points[..(first + 1)], points[^1]);
        }

        return points[first];
    }

    private sealed record Listing(long Sequence, long[] Older, long Latest);
}
