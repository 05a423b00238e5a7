using System.Runtime.InteropServices;

namespace Broker.Server.Monitoring.Lag;

/// <summary>
/// When a partition's records arrived, from samples of its end offset. Producers choose the timestamps in records, so
/// a backfill would make a consumer that keeps up look years late. Times are Unix milliseconds. Not thread-safe.
/// </summary>
internal sealed class ArrivalTimes
{
    internal const int MaxMarks = 32;

    private const long RateWindowMs = 300_000;

    private readonly List<Mark> _marks = new(1);

    internal int Count => _marks.Count;

    public void Add(long now, long end)
    {
        // A follower may be behind the previous sample, and an unclean election shortens the log.
        while (_marks is [.., var last] && last.End > end)
            _marks.RemoveAt(_marks.Count - 1);
        if (_marks is [.., var same] && same.End == end)
        {
            _marks[^1] = same with { LastSeen = now };
            return;
        }

        if (_marks.Count == MaxMarks)
            _marks.RemoveAt(LeastUseful(now));
        _marks.Add(new(end, now, now));
    }

    /// <summary>The time between two samples in which a record below the last sampled end arrived.</summary>
    public Arrival Of(long offset)
    {
        int at = _marks.Count - 1;
        while (at > 0 && _marks[at - 1].End > offset)
            at--;
        if (at == 0)
            return new(long.MinValue, null, _marks[0].FirstSeen);

        (Mark before, Mark after) = (_marks[at - 1], _marks[at]);
        double share = (offset + 1.0 - before.End) / (after.End - before.End);
        long estimate = before.LastSeen + (long)(share * (after.FirstSeen - before.LastSeen));
        return new(before.LastSeen, estimate, after.FirstSeen);
    }

    /// <summary>Offsets per millisecond, over about the last five minutes.</summary>
    public double Rate(long now)
    {
        int at = _marks.Count - 1;
        while (at > 0 && _marks[at].FirstSeen > now - RateWindowMs)
            at--;
        long since = Math.Max(_marks[at].FirstSeen, Math.Min(now - RateWindowMs, _marks[at].LastSeen));
        return now > since ? (double)(_marks[^1].End - _marks[at].End) / (now - since) : 0;
    }

    /// <summary>The mark whose removal leaves the smallest gap for its age, so recent times stay precise.</summary>
    private int LeastUseful(long now)
    {
        ReadOnlySpan<Mark> marks = CollectionsMarshal.AsSpan(_marks);
        (int found, double least) = (1, double.MaxValue);
        for (int at = 1; at < marks.Length - 1; at++)
        {
            double gap = (marks[at + 1].FirstSeen - marks[at - 1].LastSeen) / (now - marks[at].FirstSeen + 1.0);
            if (gap < least)
                (found, least) = (at, gap);
        }

        return found;
    }

    private readonly record struct Mark(long End, long FirstSeen, long LastSeen);
}

/// <param name="Estimate">Null for a record that was there at the first sample.</param>
internal readonly record struct Arrival(long Earliest, long? Estimate, long Latest);
