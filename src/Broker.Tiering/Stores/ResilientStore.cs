using Broker.Replication;
using Broker.Server.Configuration;
using Broker.Storage;

namespace Broker.Tiering.Stores;

/// <summary>
/// Adds timeouts, retries, concurrency limits and statistics to a store, which it owns. A call ends even if the inner
/// store ignores cancellation. Reads, writes and lookups have separate limits, so none can starve another.
/// </summary>
internal sealed class ResilientStore(
    IObjectStore inner, RemoteStorageOptions options, TimeProvider time, Random random, StoreStatistics? shared = null)
    : IObjectStore
{
    public const int Attempts = 3;

    /// <summary>Each further multiple of this size extends the timeout by <c>request.timeout.ms</c>.</summary>
    private const double BytesPerTimeout = 16 << 20;

    /// <summary>A request is slow once it has used this share of its timeout.</summary>
    private const double SlowShare = 1.0 / 6;

    private static readonly TimeSpan FirstBackoff = TimeSpan.FromMilliseconds(100);
    private static readonly TimeSpan LongestBackoff = TimeSpan.FromSeconds(3);

    private readonly Turns[] _lanes =
        [.. Enum.GetValues<StoreLane>().Select(_ => new Turns(options.MaxConcurrentRequests))];

    private readonly Lock _randomGate = new();
    private volatile bool _hasResponded;

    public string Url => inner.Url;

    public IObjectStore WithoutLongRetries => OutageTimeout == TimeSpan.Zero
        ? this
        : field ??= new ResilientStore(inner, options, time, new Random(0), Statistics);

    /// <summary>
    /// How long a call outlasts an outage. It applies once the store has responded, so a wrong address fails quickly.
    /// </summary>
    public TimeSpan OutageTimeout { get; init; }

    /// <summary>Gets the error of each call that goes on after its usual attempts. Any thread.</summary>
    public Action<string>? Retrying { get; init; }

    public StoreStatistics Statistics { get; } = shared ?? new StoreStatistics(time);

    public Task<StoreResult> PutAsync(string key, ReadOnlyMemory<byte> data, CancellationToken cancellation) =>
        WriteAsync(StoreOperation.Put, key, data.Length, token => inner.PutAsync(key, data, token), cancellation);

    public Task<StoreResult> CreateAsync(string key, ReadOnlyMemory<byte> data, CancellationToken cancellation) =>
        WriteAsync(StoreOperation.Put, key, data.Length, token => inner.CreateAsync(key, data, token), cancellation);

    public Task<StoreResult> DeleteAsync(string key, CancellationToken cancellation) =>
        WriteAsync(StoreOperation.Delete, key, 0, token => inner.DeleteAsync(key, token), cancellation);

    public Task<StoreResult<byte[]>> GetAsync(string key, CancellationToken cancellation) =>
        ReadAsync(key, null, token => inner.GetAsync(key, token), cancellation);

    public Task<StoreResult<byte[]>> GetRangeAsync(
        string key, long offset, int length, CancellationToken cancellation) =>
        ReadAsync(key, length, token => inner.GetRangeAsync(key, offset, length, token), cancellation);

    // Each attempt has its own buffer. That of an abandoned one is left to the garbage collector.
    public async Task<StoreResult<SharedBuffer>> GetPooledAsync(
        string key, long offset, int length, CancellationToken cancellation)
    {
        StoreResult<SharedBuffer> result = await CallAsync(
            StoreOperation.Get, key, length, token => inner.GetPooledAsync(key, offset, length, token), cancellation);
        if (result.IsOk)
            Statistics.Downloaded(result.Value.Length);
        return result;
    }

    public Task<StoreResult<ObjectInfo>> HeadAsync(string key, CancellationToken cancellation) =>
        CallAsync(StoreOperation.Head, key, 0, token => inner.HeadAsync(key, token), cancellation);

    public Task<StoreResult<ObjectPage>> ListAsync(string prefix, string? pageToken, CancellationToken cancellation) =>
        CallAsync(StoreOperation.List, prefix, 0, token => inner.ListAsync(prefix, pageToken, token), cancellation);

    public void Dispose() => inner.Dispose();

    private async Task<StoreResult> WriteAsync(
        StoreOperation operation,
        string key,
        int bytes,
        Func<CancellationToken, Task<StoreResult>> write,
        CancellationToken cancellation)
    {
        int attempts = 0;
        StoreResult<bool> result = await CallAsync(operation, key, bytes, AttemptAsync, cancellation);
        if (result.IsOk)
            Statistics.Uploaded(bytes);
        return result.Outcome with { MayStillRead = attempts > 1 || result.Value };

        async Task<StoreResult<bool>> AttemptAsync(CancellationToken token)
        {
            attempts++;
            StoreResult written = await write(token);
            return new StoreResult<bool>(written.Status, written.MayStillRead, written.Error);
        }
    }

    private async Task<StoreResult<byte[]>> ReadAsync(
        string key, int? bytes, Func<CancellationToken, Task<StoreResult<byte[]>>> read, CancellationToken cancellation)
    {
        StoreResult<byte[]> result = await CallAsync(StoreOperation.Get, key, bytes, read, cancellation);
        if (result.IsOk)
            Statistics.Downloaded(result.Value.Length);
        return result;
    }

    /// <param name="bytes">Null if the size is unknown: then each attempt gets twice the time of the last.</param>
    private async Task<StoreResult<T>> CallAsync<T>(
        StoreOperation operation,
        string key,
        int? bytes,
        Func<CancellationToken, Task<StoreResult<T>>> call,
        CancellationToken cancellation)
    {
        Turns lane = _lanes[(int)operation.Lane()];
        if (!await EnterAsync(lane, cancellation))
            return TimedOut<T>(operation, key, "too many requests are waiting for the store");

        try
        {
            long began = time.GetTimestamp();
            for (int attempt = 0; ; attempt++)
            {
                TimeSpan timeout = options.RequestTimeout
                    * (1 + (bytes / BytesPerTimeout) ?? 1 << Math.Min(attempt, Attempts - 1));
                StoreResult<T> result = await AttemptAsync(operation, key, timeout, call, cancellation);
                if (result.Status is not (StoreStatus.Unavailable or StoreStatus.TimedOut or StoreStatus.Throttled))
                {
                    _hasResponded = true;
                    return result;
                }

                // A throttled call keeps its turn while it waits, which lowers the rate of the whole lane.
                bool isThrottled = result.Status == StoreStatus.Throttled;
                TimeSpan elapsed = time.GetElapsedTime(began);
                bool goesOn = attempt < Attempts - 1 || (isThrottled && elapsed < options.RequestTimeout)
                    || (_hasResponded && elapsed < OutageTimeout);
                if (!goesOn)
                    return isThrottled ? result with { Status = StoreStatus.Unavailable } : result;
                if (attempt == Attempts - 1)
                    Retrying?.Invoke(result.Error!);
                await Task.Delay(Backoff(attempt), time, cancellation);
            }
        }
        finally
        {
            lane.Leave();
        }
    }

    private async Task<bool> EnterAsync(Turns lane, CancellationToken cancellation)
    {
        using var expiry = new CancellationTokenSource(options.RequestTimeout * Attempts, time);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(expiry.Token, cancellation);
        try
        {
            await lane.EnterAsync(either.Token);
            return true;
        }
        catch (OperationCanceledException) when (!cancellation.IsCancellationRequested)
        {
            return false;
        }
    }

    private async Task<StoreResult<T>> AttemptAsync<T>(
        StoreOperation operation,
        string key,
        TimeSpan timeout,
        Func<CancellationToken, Task<StoreResult<T>>> call,
        CancellationToken cancellation)
    {
        // Not disposed, because an abandoned attempt may still use its token. It has no timer and no link.
        var abandon = new CancellationTokenSource();
        long began = time.GetTimestamp();
        Task<StoreResult<T>> running = call(abandon.Token);
        Statistics.AddInFlight(1);
        try
        {
            bool isSlow = !await running.WithinAsync(timeout * SlowShare, time, cancellation);
            Statistics.ReportSpeed(operation, isSlow);
            StoreResult<T> result = !isSlow || await running.WithinAsync(timeout * (1 - SlowShare), time, cancellation)
                ? await running
                : TimedOut<T>(operation, key, $"no response within {timeout.TotalMilliseconds:0} ms");
            Statistics.Record(operation, result.Outcome, time.GetElapsedTime(began));
            return result;
        }
        finally
        {
            Statistics.AddInFlight(-1);
            if (!running.IsCompleted)
                abandon.Cancel();
        }
    }

    private TimeSpan Backoff(int attempt)
    {
        TimeSpan pause = FirstBackoff * (attempt == 0 ? 1 : 2 << Math.Min(attempt, 8));
        lock (_randomGate)
            return (pause < LongestBackoff ? pause : LongestBackoff) * (0.5 + random.NextDouble());
    }

    private StoreResult<T> TimedOut<T>(StoreOperation operation, string key, string cause) =>
        StoreResult.Failed(StoreStatus.TimedOut, operation.Name(), Url, key, cause).As<T>();
}
