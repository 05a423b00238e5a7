namespace Broker.HttpApi.Statistics;

/// <summary>
/// The latest samples of each group's lag. They are kept by topic, so that a caller's total leaves out hidden topics.
/// Beyond <paramref name="maxBytes"/>, the groups with the lowest peak lag are dropped. Thread-safe.
/// </summary>
internal sealed class LagHistory(long maxBytes)
{
    public const int Capacity = 360;

    private const long Absent = -1;
    private const long Unknown = -2;
    private const int SeriesBytes = (Capacity * sizeof(long)) + 256;

    private readonly Lock _gate = new();
    private readonly long[] _times = new long[Capacity];
    private Dictionary<(string Id, bool IsShare), Dictionary<string, long[]>> _groups = [];
    private long _count;

    public void Add(long time, IEnumerable<LagSample> lags)
    {
        ILookup<(string Id, bool IsShare), LagSample> sample = lags.ToLookup(each => (each.Group, each.IsShare));
        lock (_gate)
        {
            long slot = _count++ % Capacity;
            _times[slot] = time;
            foreach (Dictionary<string, long[]> topics in _groups.Values)
            {
                foreach ((string topic, long[] series) in topics)
                {
                    series[slot] = Absent;
                    if (!series.AsSpan().ContainsAnyExcept(Absent))
                        topics.Remove(topic);
                }
            }

            _groups = Admit(sample).ToDictionary(group => group, group => _groups.GetValueOrDefault(group) ?? []);
            foreach (var (group, topics) in _groups)
            {
                foreach (LagSample lag in sample[group])
                {
                    if (!topics.TryGetValue(lag.Topic, out long[]? series))
                        topics[lag.Topic] = series = [.. Enumerable.Repeat(Absent, Capacity)];
                    series[slot] = lag.Lag ?? Unknown;
                }
            }
        }
    }

    /// <summary>Oldest first, from the first sample that has the group.</summary>
    public LagPoint[] Read(string group, bool isShare, Func<string, bool> isVisible)
    {
        lock (_gate)
        {
            Dictionary<string, long[]> topics = _groups.GetValueOrDefault((group, isShare)) ?? [];
            long[][] series = [.. topics.Where(topic => isVisible(topic.Key)).Select(topic => topic.Value)];
            List<LagPoint> points = [];
            for (long number = Math.Max(0, _count - Capacity); number < _count; number++)
            {
                long slot = number % Capacity;
                long[] lags = [.. series.Select(each => each[slot]).Where(lag => lag != Absent)];
                if (lags.Length > 0 || points.Count > 0)
                    points.Add(new(_times[slot], lags.Length == 0 || lags.Contains(Unknown) ? null : lags.Sum()));
            }

            return [.. points];
        }
    }

    // A group is kept whole or not at all, because the sum of some of its topics would look like its lag.
    private List<(string Id, bool IsShare)> Admit(ILookup<(string Id, bool IsShare), LagSample> sample)
    {
        List<(string Id, bool IsShare)> groups =
            [.. _groups.Where(each => each.Value.Count > 0).Select(each => each.Key).Union(sample.Select(g => g.Key))];
        if (groups.Sum(BytesOf) <= maxBytes)
            return groups;

        List<(string Id, bool IsShare)> admitted = [];
        long free = maxBytes;
        foreach ((string Id, bool IsShare) group in groups.OrderByDescending(PeakOf))
        {
            if (BytesOf(group) is var bytes && bytes > free)
                continue;
            free -= bytes;
            admitted.Add(group);
        }

        return admitted;

        Dictionary<string, long[]> Known((string, bool) group) => _groups.GetValueOrDefault(group) ?? [];

        long BytesOf((string Id, bool IsShare) group) => (2L * group.Id.Length) + Known(group).Keys
            .Union(sample[group].Select(each => each.Topic)).Sum(topic => SeriesBytes + (2L * topic.Length));

        long PeakOf((string, bool) group) => Known(group).Values.Select(series => series.Max())
            .Concat(sample[group].Select(each => each.Lag ?? 0)).Max();
    }
}

internal readonly record struct LagSample(string Group, bool IsShare, string Topic, long? Lag);

/// <param name="Lag">Null if the coordinator or a leader did not respond.</param>
internal sealed record LagPoint(long Time, long? Lag);
