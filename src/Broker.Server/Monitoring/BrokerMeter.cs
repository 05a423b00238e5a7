using System.Diagnostics.Metrics;
using Broker.Model;
using Tag = System.Collections.Generic.KeyValuePair<string, object?>;

namespace Broker.Server.Monitoring;

/// <summary>
/// Creates instruments that carry the broker's id and are read only when metrics are collected, on the collector's
/// thread. Owns the meter.
/// </summary>
internal sealed class BrokerMeter(Meter meter, BrokerId broker) : IDisposable
{
    /// <summary>Labels the sum of the series beyond the limit. No topic can have this name.</summary>
    public const string Other = "(other)";

    /// <summary>The largest values, followed by the sum of any others under the key <paramref name="other"/>.</summary>
    public static IEnumerable<(TKey Key, long Value)> Largest<TKey>(
        IEnumerable<(TKey Key, long Value)> values, int limit, TKey other)
        where TKey : notnull
    {
        (TKey Key, long Value)[] sums = [.. values.AggregateBy(each => each.Key, 0L, (sum, each) => sum + each.Value)
            .Select(each => (each.Key, each.Value)).OrderByDescending(each => each.Value)];
        return sums.Length <= limit ? sums : [.. sums[..limit], (other, sums[limit..].Sum(each => each.Value))];
    }

    public Measurement<long> Measure(long value, params Tag[] tags) =>
        new(value, tags.Prepend(new Tag("broker", broker.Value)));

    public Measurement<double> Measure(TimeSpan value, params Tag[] tags) =>
        new(value.TotalSeconds, tags.Prepend(new Tag("broker", broker.Value)));

    public void Gauge(string name, string? unit, string description, Func<long> read) =>
        Gauges(name, unit, description, () => [Measure(read())]);

    public void Gauges(string name, string? unit, string description, Func<IEnumerable<Measurement<long>>> read) =>
        meter.CreateObservableGauge(name, read, unit, description);

    public void Gauges(string name, string unit, string description, Func<IEnumerable<Measurement<double>>> read) =>
        meter.CreateObservableGauge(name, read, unit, description);

    public void Counter(string name, string description, Func<long> read) =>
        Counters(name, null, description, () => [Measure(read())]);

    public void Counters(string name, string? unit, string description, Func<IEnumerable<Measurement<long>>> read) =>
        meter.CreateObservableCounter(name, read, unit, description);

    public void Counters(string name, string unit, string description, Func<IEnumerable<Measurement<double>>> read) =>
        meter.CreateObservableCounter(name, read, unit, description);

    public IEnumerable<Measurement<long>> By(string label, IEnumerable<(string Key, long Value)> values) =>
        values.Select(each => Measure(each.Value, new Tag(label, each.Key)));

    public void Dispose() => meter.Dispose();
}
