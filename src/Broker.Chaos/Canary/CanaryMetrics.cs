using System.Diagnostics.Metrics;

namespace Broker.Chaos.Canary;

/// <summary>The canary's instruments. Every counter exists from the start, so that its first increase shows.</summary>
internal sealed class CanaryMetrics : IDisposable
{
    public const string MeterName = "Broker.Canary";

    private static readonly InstrumentAdvice<double> Buckets = new()
    {
        HistogramBucketBoundaries = [0.001, 0.0025, 0.005, 0.01, 0.025, 0.05, 0.1, 0.25, 0.5, 1, 2.5, 5, 10, 30],
    };

    private readonly Meter _meter = new(MeterName);

    public CanaryMetrics(int partitions, TimeSpan threshold)
    {
        WriteLatency = _meter.CreateHistogram(
            "broker.canary.write.latency", "s", "The time from send to acknowledgement", null, Buckets);
        Histogram<double> endToEnd = _meter.CreateHistogram(
            "broker.canary.end_to_end.latency", "s", "The time from send to read", null, Buckets);
        Partitions =
        [
            .. Enumerable.Range(0, partitions).Select(
                _ => new PartitionTracker(TimeProvider.System, threshold, time => endToEnd.Record(time.TotalSeconds))),
        ];
        Counter("records.acknowledged", "Acknowledged records", counts => counts.Acknowledged);
        Counter("records.failed", "Records whose write failed or timed out", counts => counts.Failed);
        Counter("records.verified", "Acknowledged records that were read at their offset", counts => counts.Verified);
        Counter("records.lost", "Records that were acknowledged or read, and are gone", counts => counts.Lost);
        Counter("records.duplicated", "Records that were read at a second offset", counts => counts.Duplicated);
        Counter("records.unverified", "Acknowledged records that were not read in time", counts => counts.Unverified);
        Counter("unavailable", "Time in write pauses above the limit", each => each.Unavailable.TotalSeconds, "s");
        Gauge("available", "1 unless the write pause is above the limit", counts => counts.Pause > threshold ? 0 : 1);
        Gauge("write.pause", "The length of the current write pause", counts => counts.Pause.TotalSeconds, "s");
        Gauge("records.pending", "Acknowledged records that have not been read yet", counts => counts.Pending);
    }

    public Histogram<double> WriteLatency { get; }

    public IReadOnlyList<PartitionTracker> Partitions { get; }

    public void Dispose() => _meter.Dispose();

    private void Counter(string name, string description, Func<CanaryCounts, double> value, string? unit = null) =>
        _meter.CreateObservableCounter($"broker.canary.{name}", () => Observe(value), unit, description);

    private void Gauge(string name, string description, Func<CanaryCounts, double> value, string? unit = null) =>
        _meter.CreateObservableGauge($"broker.canary.{name}", () => Observe(value), unit, description);

    private IEnumerable<Measurement<double>> Observe(Func<CanaryCounts, double> value) =>
        Partitions.Select((each, index) => new Measurement<double>(
            value(each.Counts), new KeyValuePair<string, object?>("partition", index)));
}
