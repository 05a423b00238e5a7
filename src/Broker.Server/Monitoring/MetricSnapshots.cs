using System.Collections.Concurrent;
using System.Diagnostics.Metrics;
using System.Globalization;
using Broker.Replication;
using Broker.Server.Partitions.Reading;
using Tag = System.Collections.Generic.KeyValuePair<string, object?>;

namespace Broker.Server.Monitoring;

/// <summary>Reads one broker's metrics on request, whether or not it has an exporter. Thread-safe.</summary>
internal sealed class MetricSnapshots(Func<string, Meter> newMeter, IScheduler scheduler, TimeProvider time)
{
    /// <summary>Histograms and request counters have no value without a listener, so they are sampled.</summary>
    private static readonly TimeSpan SamplePeriod = TimeSpan.FromSeconds(1);

    private readonly ConcurrentQueue<Meter> _meters = new();
    private readonly Turns _turns = new(1);

    /// <summary>Creates a meter that snapshots include. Other brokers may share the process.</summary>
    public Meter NewMeter(string name)
    {
        Meter meter = newMeter(name);
        _meters.Enqueue(meter);
        return meter;
    }

    /// <summary>Returns a sorted line for each series whose labels are all visible.</summary>
    public async Task<string> TakeAsync(Func<Tag, bool> isVisible, CancellationToken token)
    {
        using var turn = await _turns.EnterAsync(token);
        var snapshot = new Snapshot(isVisible);
        using var listener = new MeterListener { InstrumentPublished = Subscribe };
        listener.SetMeasurementEventCallback<int>((source, value, tags, _) => snapshot.Add(source, value, tags));
        listener.SetMeasurementEventCallback<long>((source, value, tags, _) => snapshot.Add(source, value, tags));
        listener.SetMeasurementEventCallback<double>((source, value, tags, _) => snapshot.Add(source, value, tags));
        listener.Start();
        await Task.Delay(SamplePeriod, time, token);

        // Gauges can be slow, and the shared threads may be waiting for a hung disk.
        using var thread = new DiskReads(scheduler, 1, "metrics");
        return await thread.RunAsync(() => snapshot.Complete(listener));
    }

    private void Subscribe(Instrument instrument, MeterListener listener)
    {
        if (instrument.Meter.Name == "System.Runtime" || _meters.Contains(instrument.Meter))
            listener.EnableMeasurementEvents(instrument);
    }

    private sealed class Snapshot(Func<Tag, bool> isVisible)
    {
        private readonly ConcurrentDictionary<string, double> _series = new();

        public void Add(Instrument instrument, double value, ReadOnlySpan<Tag> tags)
        {
            Tag[] all = tags.ToArray();
            if (!all.All(isVisible))
                return;

            string labels = string.Join(',', all.Select(tag => $"{tag.Key}=\"{tag.Value}\"")).ReplaceLineEndings(" ");
            Sum(instrument.IsObservable ? "" : ".sample.sum", value);
            if (!instrument.IsObservable)
                Sum(".sample.count", 1);

            void Sum(string suffix, double amount) =>
                _series.AddOrUpdate($"{instrument.Name}{suffix}{{{labels}}}", amount, (_, sum) => sum + amount);
        }

        public string Complete(MeterListener listener)
        {
            string errors = "";
            try
            {
                listener.RecordObservableInstruments();
            }
            catch (AggregateException failures)
            {
                errors = $"# {failures.InnerExceptions.Count} instruments could not be read\n";
            }

            return errors + string.Concat(_series
                .Select(each => $"{each.Key} {each.Value.ToString(CultureInfo.InvariantCulture)}\n")
                .Order(StringComparer.Ordinal));
        }
    }
}
