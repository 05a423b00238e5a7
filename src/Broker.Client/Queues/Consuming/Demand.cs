namespace Broker.Client.Queues.Consuming;

/// <summary>
/// Decides how many unread records a consumer may hold: those that its readers wait for, and those that they will
/// process in the next 100 ms. A slow worker therefore holds none that an idle one could process.
/// </summary>
internal sealed class Demand(int maxPrefetch)
{
    private const double HorizonSeconds = 0.1;
    private const double Smoothing = 16;

    private double? _secondsPerRecord;
    private long _acknowledged;

    public int Loops { get; set; }

    /// <summary>The records that blocked readers asked for.</summary>
    public long Waiting { get; set; }

    public bool IsPaused { get; set; }

    public long Total => IsPaused ? 0 : Waiting + Prefetch;

    // Growing with the acknowledgements keeps a loop that only dispatches its first records from looking fast.
    private long Prefetch => _secondsPerRecord is { } seconds
        ? (long)Math.Min(Loops * HorizonSeconds / seconds, Math.Min(maxPrefetch, 2 * _acknowledged))
        : 0;

    public void NoteIteration(TimeSpan elapsed, int records)
    {
        double sample = Math.Max(1e-9, elapsed.TotalSeconds / records), mean = _secondsPerRecord ?? sample;
        _secondsPerRecord = mean + ((sample - mean) * Math.Min(1, records / Smoothing));
    }

    public void NoteAcknowledged() => _acknowledged++;

    /// <summary>Prefetched records were not read in time: start again without prefetching.</summary>
    public void Reset() => (_secondsPerRecord, _acknowledged) = (null, 0);
}
