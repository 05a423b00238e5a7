namespace Broker.Tiering.Stores;

/// <summary>Counts a broker's requests to its store, and detects a slow or failing one. Any thread.</summary>
internal sealed class StoreStatistics(TimeProvider time)
{
    /// <summary>How long a symptom counts if no later request of its kind refutes it.</summary>
    private static readonly TimeSpan Memory = TimeSpan.FromMinutes(1);

    private readonly Lock _gate = new();
    private readonly Tally[] _tallies = [.. Enum.GetValues<StoreOperation>().Select(_ => new Tally())];
    private long _inFlight;
    private long _uploaded;
    private long _downloaded;

    public long InFlight => Volatile.Read(ref _inFlight);

    public long UploadedBytes => Volatile.Read(ref _uploaded);

    public long DownloadedBytes => Volatile.Read(ref _downloaded);

    /// <summary>The last error of an operation that keeps failing; otherwise null.</summary>
    public string? Failure
    {
        get
        {
            lock (_gate)
                return _tallies.FirstOrDefault(tally => tally.IsFailing && IsRecent(tally.FailedAt))?.Error;
        }
    }

    /// <summary>An operation whose last request was slow; otherwise null.</summary>
    public StoreOperation? Slow
    {
        get
        {
            lock (_gate)
            {
                int found = Array.FindIndex(_tallies, tally => tally.SlowAt is { } at && IsRecent(at));
                return found < 0 ? null : (StoreOperation)found;
            }
        }
    }

    /// <summary>Each attempt counts as a request.</summary>
    public (long Requests, long Errors, TimeSpan Time) Of(StoreOperation operation)
    {
        Tally tally = _tallies[(int)operation];
        lock (_gate)
            return (tally.Requests, tally.Errors, tally.Time);
    }

    public void AddInFlight(int change) => Interlocked.Add(ref _inFlight, change);

    public void Uploaded(int bytes) => Interlocked.Add(ref _uploaded, bytes);

    public void Downloaded(int bytes) => Interlocked.Add(ref _downloaded, bytes);

    public void ReportSpeed(StoreOperation operation, bool isSlow)
    {
        lock (_gate)
            _tallies[(int)operation].SlowAt = isSlow ? time.GetTimestamp() : null;
    }

    public void Record(StoreOperation operation, StoreResult result, TimeSpan duration)
    {
        Tally tally = _tallies[(int)operation];
        lock (_gate)
        {
            tally.Requests++;
            tally.Time += duration;
            if (result.Status is StoreStatus.Ok or StoreStatus.NotFound or StoreStatus.AlreadyExists)
            {
                (tally.ErrorsInARow, tally.IsFailing) = (0, false);
                return;
            }

            tally.Errors++;
            tally.ErrorsInARow++;
            tally.IsFailing = tally.ErrorsInARow >= ResilientStore.Attempts
                || result.Status is StoreStatus.Denied or StoreStatus.Invalid;
            (tally.Error, tally.FailedAt) = (result.Error, time.GetTimestamp());
        }
    }

    private bool IsRecent(long timestamp) => time.GetElapsedTime(timestamp) < Memory;

    private sealed class Tally
    {
        public long Requests { get; set; }

        public long Errors { get; set; }

        public TimeSpan Time { get; set; }

        public long ErrorsInARow { get; set; }

        public bool IsFailing { get; set; }

        public string? Error { get; set; }

        public long FailedAt { get; set; }

        public long? SlowAt { get; set; }
    }
}
