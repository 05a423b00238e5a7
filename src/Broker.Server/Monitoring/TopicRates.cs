namespace Broker.Server.Monitoring;

/// <summary>
/// Derives rates from the traffic counters. It has no timer: a rate covers the time between two reads. Thread-safe.
/// </summary>
internal sealed class TopicRates(TopicTraffic traffic, TimeProvider time)
{
    /// <summary>Reads that follow each other more closely get the same rates.</summary>
    public static readonly TimeSpan MinInterval = TimeSpan.FromSeconds(4);

    private readonly Lock _gate = new();
    private Dictionary<string, (long BytesIn, long Records, long BytesOut)> _totals = [];
    private Dictionary<string, TopicRate> _rates = [];
    private long _readAt = time.GetTimestamp();

    /// <summary>The rates by topic name. Topics beyond the limit of the counters have none.</summary>
    public Func<string, TopicRate?> Read()
    {
        lock (_gate)
        {
            if (time.GetElapsedTime(_readAt) is var elapsed && elapsed >= MinInterval)
                Advance(elapsed.TotalSeconds);

            Dictionary<string, TopicRate> rates = _rates;
            bool isComplete = rates.GetValueOrDefault(BrokerMeter.Other, TopicRate.Zero) == TopicRate.Zero;
            return topic => rates.GetValueOrDefault(topic) ?? (isComplete ? TopicRate.Zero : null);
        }
    }

    private void Advance(double seconds)
    {
        Dictionary<string, (long BytesIn, long Records, long BytesOut)> totals =
            traffic.Read(each => (each.ProducedBytes, each.ProducedRecords, each.FetchedBytes)).ToDictionary();
        _rates = totals.ToDictionary(each => each.Key, each =>
        {
            (long bytesIn, long records, long bytesOut) = _totals.GetValueOrDefault(each.Key);
            return new TopicRate(
                Rate(each.Value.Records - records), Rate(each.Value.BytesIn - bytesIn),
                Rate(each.Value.BytesOut - bytesOut));
        });
        (_totals, _readAt) = (totals, time.GetTimestamp());

        // The counters of a topic that was created again may have restarted.
        double Rate(long increase) => Math.Max(0, increase) / seconds;
    }
}

/// <summary>Client traffic per second.</summary>
internal sealed record TopicRate(double Records, double BytesIn, double BytesOut)
{
    public static readonly TopicRate Zero = new(0, 0, 0);
}
