namespace Broker.Server.Monitoring;

/// <summary>
/// A broker's client traffic over the last five minutes. The first event of an interval creates its counters, so an
/// idle broker needs no timer. Thread-safe.
/// </summary>
internal sealed class TrafficHistory(TimeProvider time)
{
    public const int IntervalMs = 2000;
    public const int Capacity = 150;

    // Latency buckets grow by 19% each, from 1 microsecond to about a minute.
    private const double BucketsPerDoubling = 4;
    private const int Buckets = 104;

    private readonly Interval?[] _ring = new Interval?[Capacity + 1];
    private readonly long _started = time.GetTimestamp();

    public void Produced(long bytes, int records, TimeSpan latency)
    {
        Interval current = Current();
        Interlocked.Add(ref current.ProducedBytes, bytes);
        Interlocked.Add(ref current.Records, records);
        double bucket = Math.Ceiling(Math.Log2(Math.Max(1, latency.TotalMicroseconds)) * BucketsPerDoubling);
        Interlocked.Increment(ref current.Latencies[Math.Min((int)bucket, Buckets - 1)]);
    }

    public void Fetched(long bytes) => Interlocked.Add(ref Current().FetchedBytes, bytes);

    /// <summary>The completed intervals since the broker started, oldest first.</summary>
    public List<TrafficSample> Read()
    {
        const double Seconds = IntervalMs / 1000.0;
        List<TrafficSample> samples = [];
        long now = NumberAt(time.GetUtcNow());
        long first = NumberAt(time.GetUtcNow() - time.GetElapsedTime(_started));
        for (long number = Math.Max(first, now - Capacity); number < now; number++)
        {
            long end = (number + 1) * IntervalMs;
            samples.Add(Volatile.Read(ref _ring[number % _ring.Length]) is { } found && found.Number == number
                ? new(end, found.Records / Seconds, found.ProducedBytes / Seconds, found.FetchedBytes / Seconds,
                    found.QuantileMs(0.5), found.QuantileMs(0.99))
                : new(end, 0, 0, 0, null, null));
        }

        return samples;
    }

    private static long NumberAt(DateTimeOffset moment) => Math.Max(0, moment.ToUnixTimeMilliseconds()) / IntervalMs;

    private Interval Current()
    {
        long number = NumberAt(time.GetUtcNow());
        ref Interval? slot = ref _ring[number % _ring.Length];
        Interval? seen = Volatile.Read(ref slot);
        if (seen?.Number == number)
            return seen;

        Interlocked.CompareExchange(ref slot, new Interval(number), seen);
        return slot!;
    }

    private sealed class Interval(long number)
    {
        public long ProducedBytes;
        public long Records;
        public long FetchedBytes;

        public long Number => number;

        public int[] Latencies { get; } = new int[Buckets];

        public double? QuantileMs(double quantile)
        {
            double remaining = Latencies.Sum() * quantile;
            int bucket = -1;
            while (remaining > 0)
                remaining -= Latencies[++bucket];
            return bucket < 0 ? null : Math.Round(Math.Pow(2, bucket / BucketsPerDoubling)) / 1000;
        }
    }
}

/// <param name="Time">The end of the interval, in Unix milliseconds.</param>
/// <param name="ProduceP50Ms">From accepting a batch to acknowledging it. Null without batches.</param>
internal sealed record TrafficSample(
    long Time,
    double RecordsPerSecond,
    double BytesInPerSecond,
    double BytesOutPerSecond,
    double? ProduceP50Ms,
    double? ProduceP99Ms);
