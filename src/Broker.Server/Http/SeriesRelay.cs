using System.Diagnostics.Metrics;
using OpenTelemetry.Metrics;
using Tag = System.Collections.Generic.KeyValuePair<string, object?>;

namespace Broker.Server.Http;

/// <summary>
/// Republishes the per-topic and per-group instruments for one exporter. OpenTelemetry keeps every series that it has
/// seen until the instrument is disposed, and drops new series at its cardinality limit. The relay replaces its copy of
/// an instrument before that happens, at the start of a collection, so that no collection has a gap.
/// </summary>
internal sealed class SeriesRelay : IDisposable
{
    private const int MinCapacity = 2_000;
    private const int MaxStaleLabelLength = 256 << 10;

    private static readonly string[] Prefixes =
    [
        "broker.topic.", "broker.queue.", "broker.group.lag", "broker.group.oldest.", "broker.group.stalled",
        "broker.group.retention.",
    ];

    private readonly Lock _gate = new();
    private readonly MeterListener _listener = new();
    private readonly Dictionary<string, Copy> _copies = [];
    private readonly Meter _trigger;
    private readonly bool _restartsCounters;

    /// <param name="restartsCounters">For OTLP, where a counter with a new start time must count from zero.</param>
    public SeriesRelay(bool restartsCounters)
    {
        _restartsCounters = restartsCounters;
        _listener.InstrumentPublished = (instrument, listener) =>
        {
            if (IsRelayed(instrument))
                listener.EnableMeasurementEvents(instrument);
        };
        _listener.SetMeasurementEventCallback<long>(Record);
        _listener.Start();

        // Instruments are observed in the order of their creation, so this one precedes all copies. It has no series.
        _trigger = new Meter(new MeterOptions("Broker.Relay") { Scope = this });
        _trigger.CreateObservableGauge("relay", Collect);
    }

    /// <summary>Drops the originals, and the instruments of other relays. Null for unrelated instruments.</summary>
    public MetricStreamConfiguration? ViewOf(Instrument instrument) => instrument.Meter.Scope switch
    {
        Copy copy when copy.Owner == this => new() { CardinalityLimit = copy.Capacity },
        SeriesRelay relay when relay == this => new() { CardinalityLimit = 1 },
        Copy or SeriesRelay => MetricStreamConfiguration.Drop,
        _ => IsRelayed(instrument) ? MetricStreamConfiguration.Drop : null,
    };

    public void Dispose()
    {
        lock (_gate)
        {
            _trigger.Dispose();
            _listener.Dispose();
            foreach (Copy copy in _copies.Values)
                copy.Dispose();
            _copies.Clear();
        }
    }

    private static bool IsRelayed(Instrument instrument) =>
        instrument is ObservableGauge<long> or ObservableCounter<long>
        && instrument.Meter.Scope is not Copy
        && Prefixes.Any(prefix => instrument.Name.StartsWith(prefix, StringComparison.Ordinal));

    private IEnumerable<Measurement<long>> Collect()
    {
        lock (_gate)
        {
            try
            {
                _listener.RecordObservableInstruments();
            }
            finally
            {
                foreach (Copy copy in _copies.Values)
                    copy.Publish();
            }
        }

        return [];
    }

    private void Record(Instrument instrument, long value, ReadOnlySpan<Tag> tags, object? state)
    {
        if (!_copies.TryGetValue(instrument.Name, out Copy? copy))
            _copies[instrument.Name] = copy = new Copy(this, instrument);
        copy.Add(value, tags.ToArray());
    }

    private sealed class Copy(SeriesRelay owner, Instrument original) : IDisposable
    {
        // The original is not kept, because it refers to a broker that may have stopped.
        private readonly (string Meter, string Name, string? Unit, string? Description) _identity =
            (original.Meter.Name, original.Name, original.Unit, original.Description);

        private readonly bool _isCounter = original is ObservableCounter<long>;
        private HashSet<string> _seen = [];
        private Dictionary<string, Series> _previous = [];
        private Dictionary<string, Series> _current = [];
        private Measurement<long>[] _published = [];
        private Meter? _meter;

        public SeriesRelay Owner => owner;

        public int Capacity { get; private set; }

        public void Add(long value, Tag[] tags) =>
            _current[string.Join('\0', tags.Select(tag => tag.Value))] = new Series(value, tags);

        public void Publish()
        {
            _seen.UnionWith(_current.Keys);
            bool isReplaced = _seen.Count > Capacity
                || _seen.Sum(key => _current.ContainsKey(key) ? 0L : key.Length) > MaxStaleLabelLength;
            foreach ((string key, Series series) in _isCounter && owner._restartsCounters ? _current : [])
            {
                if (_previous.TryGetValue(key, out Series? last) && last.Value <= series.Value)
                    series.Origin = isReplaced ? last.Value : last.Origin;
            }

            _published =
                [.. _current.Values.Select(each => new Measurement<long>(each.Value - each.Origin, each.Tags))];
            if (isReplaced)
                Replace();
            (_previous, _current) = (_current, []);
        }

        public void Dispose() => _meter?.Dispose();

        private void Replace()
        {
            _meter?.Dispose();
            _seen = [.. _current.Keys];
            Capacity = Math.Max(MinCapacity, 2 * _seen.Count);
            _meter = new Meter(new MeterOptions(_identity.Meter) { Scope = this });
            if (_isCounter)
                _meter.CreateObservableCounter<long>(_identity.Name, Read, _identity.Unit, _identity.Description);
            else
                _meter.CreateObservableGauge<long>(_identity.Name, Read, _identity.Unit, _identity.Description);

            Measurement<long>[] Read() => _published;
        }
    }

    private sealed record Series(long Value, Tag[] Tags)
    {
        public long Origin { get; set; }
    }
}
