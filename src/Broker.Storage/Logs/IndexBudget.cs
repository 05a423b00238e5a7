namespace Broker.Storage;

/// <summary>
/// Limits the memory of the indexes of closed segments, which would otherwise grow with the data on disk. It unloads
/// the least recently used ones, and a reader loads them again, as after a restart. Thread-safe.
/// </summary>
internal sealed class IndexBudget(long bytes)
{
    /// <summary>Enough for about 10 GiB of small batches.</summary>
    public const long Default = 16 << 20;

    private readonly Lock _gate = new();
    private readonly HashSet<LogState> _logs = [];

    /// <summary>Call when a log opens, and when its options change.</summary>
    public void Configure(LogState log, LogOptions options)
    {
        lock (_gate)
        {
            if (options.KeepsIndexes || log.IsClosed)
                _logs.Remove(log);
            else
                _logs.Add(log);
        }
    }

    public void Leave(LogState log)
    {
        lock (_gate)
            _logs.Remove(log);
    }

    /// <summary>Unloads the indexes beyond the budget, except those searched since the previous call.</summary>
    /// <returns>The bytes that still count towards the budget.</returns>
    public long Trim()
    {
        List<Loaded> loaded = [];
        lock (_gate)
        {
            foreach (LogState log in _logs)
                Collect(log.Segments, log, loaded);
        }

        long used = loaded.Sum(each => each.Bytes);
        foreach (Loaded each in loaded.Where(each => each.Age > 0).OrderByDescending(each => each.Age))
        {
            if (used <= HeapPressure.OfProcess.Scale(bytes))
                break;

            lock (each.Log.Gate)
            {
                // A truncation may have made it the active segment again.
                if (each.Segment != each.Log.Active)
                    each.Segment.Index = null;
            }

            used -= each.Bytes;
        }

        return used;
    }

    // Retention cuts within a segment that is a large share of its log, and needs the index in memory for that.
    private static void Collect(Segment[] segments, LogState log, List<Loaded> into)
    {
        long large = segments.Length > 1 ? segments.Sum(static each => each.Length) / LogRetention.CutShare : 0;
        for (int i = 0; i < segments.Length - 1; i++)
        {
            if (segments[i].Index is { } index && segments[i].Length < large)
                into.Add(new Loaded(log, segments[i], index.Bytes, index.Age++));
        }
    }

    private sealed record Loaded(LogState Log, Segment Segment, long Bytes, int Age);
}
