using System.ComponentModel;

namespace Broker.HttpApi.Statistics;

/// <summary>
/// The latest samples of each share group's rates. Each broker's counters are compared only with its own earlier ones,
/// so neither a leader change nor a restart shows as a spike. An idle group takes no memory. Beyond
/// <paramref name="maxBytes"/>, the oldest samples are dropped. Thread-safe.
/// </summary>
internal sealed class QueueRateHistory(long maxBytes)
{
    private const int RateBytes = 96;

    /// <summary>Up to this uptime, a broker's first report counts as recent traffic.</summary>
    private const long FreshMs = 3 * LagSampler.IntervalMs;

    private readonly Lock _gate = new();
    private readonly Queue<Sample> _samples = [];
    private readonly Dictionary<int, (CounterReport Report, long Number)> _latest = [];
    private long _count;
    private long _bytes;

    /// <param name="isComplete">Whether all live brokers reported.</param>
    /// <param name="groupsOf">The share groups that read a topic.</param>
    public void Add(
        long time, IEnumerable<CounterReport> reports, bool isComplete, Func<string, IEnumerable<string>> groupsOf)
    {
        lock (_gate)
        {
            Dictionary<QueueCounter, double> rates = [];
            foreach (CounterReport report in reports)
            {
                isComplete &= TryAddRates(report, rates);
                _latest[report.Broker] = (report, _count);
            }

            foreach ((int broker, (_, long number)) in _latest)
            {
                if (_count - number > LagHistory.Capacity)
                    _latest.Remove(broker);
            }

            IEnumerable<(QueueCounter Counter, double Rate)> byGroup =
                from each in rates
                from name in each.Key.Group is { } own ? [own] : groupsOf(each.Key.Topic)
                select (each.Key with { Group = name }, each.Value);
            Append(new Sample(time, isComplete ? [.. byGroup] : null));
        }
    }

    /// <summary>Oldest first, from the time <paramref name="since"/> or from any earlier traffic.</summary>
    public RatePoint[] Read(string group, long since, Func<string, bool> isVisible)
    {
        List<RatePoint> points = [];
        Sample[] samples;
        lock (_gate)
            samples = [.. _samples];
        foreach (Sample sample in samples)
        {
            var own = sample.Rates?.Where(each => each.Counter.Group == group && isVisible(each.Counter.Topic))
                .ToArray();
            if (points.Count > 0 || sample.Time >= since || own is [_, ..])
                points.Add(new(sample.Time, Sum(JobStep.Published), Sum(JobStep.Delivered), Sum(JobStep.Accepted)));

            double? Sum(JobStep step) =>
                own is null ? null : Math.Round(own.Where(each => each.Counter.Step == step).Sum(each => each.Rate), 3);
        }

        return [.. points];
    }

    /// <summary>The last sample's rates above zero. Null if they are unknown.</summary>
    public Dictionary<QueueCounter, double>? Latest()
    {
        lock (_gate)
            return _samples.LastOrDefault()?.Rates?.DistinctBy(each => each.Counter).ToDictionary();
    }

    /// <summary>The sum of the brokers' latest reports. Each broker counts since its start.</summary>
    public long TotalOf(QueueCounter counter)
    {
        lock (_gate)
            return _latest.Values.Sum(each => each.Report.Counters.GetValueOrDefault(counter));
    }

    /// <summary>Returns false if the broker has no earlier report with which to compare.</summary>
    private bool TryAddRates(CounterReport report, Dictionary<QueueCounter, double> rates)
    {
        CounterReport? earlier = _latest.GetValueOrDefault(report.Broker).Report;
        if (earlier?.StartedAt != report.StartedAt)
            earlier = null;
        if (earlier is null && report.UptimeMs > FreshMs)
            return false;

        // The other brokers' rates cover a whole interval, and they served the same clients before this one started.
        double seconds = Math.Max(LagSampler.IntervalMs, report.UptimeMs - (earlier?.UptimeMs ?? 0)) / 1000.0;
        foreach ((QueueCounter counter, long total) in report.Counters)
        {
            long before = earlier?.Counters.GetValueOrDefault(counter) ?? 0;
            if ((total >= before ? total - before : total) is > 0 and var increase)
                rates[counter] = rates.GetValueOrDefault(counter) + (increase / seconds);
        }

        return true;
    }

    private void Append(Sample sample)
    {
        _count++;
        _samples.Enqueue(sample);
        _bytes += sample.Bytes;
        while (_samples.Count > LagHistory.Capacity || (_bytes > maxBytes && _samples.Count > 1))
            _bytes -= _samples.Dequeue().Bytes;
    }

    /// <param name="Rates">Those above zero. Null if they are unknown.</param>
    private sealed record Sample(long Time, (QueueCounter Counter, double Rate)[]? Rates)
    {
        public long Bytes { get; } =
            Rates?.Sum(each => RateBytes + (2L * (each.Counter.Group!.Length + each.Counter.Topic.Length))) ?? 0;
    }
}

internal enum JobStep
{
    Published,
    Delivered,
    Accepted,
}

/// <param name="Group">Null if the counter applies to all groups of the topic.</param>
internal readonly record struct QueueCounter(JobStep Step, string Topic, string? Group = null);

/// <param name="StartedAt">Identifies the broker's run.</param>
/// <param name="Counters">A missing one is zero.</param>
internal sealed record CounterReport(
    int Broker, long StartedAt, long UptimeMs, IReadOnlyDictionary<QueueCounter, long> Counters);

internal sealed record RatePoint(
    long Time,
    [property: Description("Records per second. Null if a broker did not report.")] double? Published,
    [property: Description("Includes redeliveries.")] double? Delivered,
    [property: Description("Accepted by a consumer.")] double? Acknowledged);
