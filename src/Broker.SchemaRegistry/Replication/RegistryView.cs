using Broker.Metadata;
using Broker.Protocol;
using Broker.SchemaRegistry.State;
using Broker.Server.Routing;
using Broker.Server.Routing.Schemas;
using Microsoft.Extensions.Logging;

namespace Broker.SchemaRegistry.Replication;

/// <summary>This broker's copy of the registry. It follows the log from its first use on. Thread-safe.</summary>
internal sealed partial class RegistryView(ISchemaLog log, TimeProvider time, ILogger logger, CancellationToken stop)
{
    private static readonly TimeSpan RetryPause = TimeSpan.FromMilliseconds(20);
    private static readonly TimeSpan ReloadPause = TimeSpan.FromSeconds(5);

    /// <summary>Longer than an election.</summary>
    private static readonly TimeSpan HealthDelay = TimeSpan.FromSeconds(30);

    /// <summary>An import that is running writes far more often.</summary>
    private static readonly TimeSpan ImportIdleTime = TimeSpan.FromMinutes(5);

    private volatile RegistryState _state = RegistryState.Empty;
    private volatile Failure? _failure;
    private volatile WatchedBatch? _watched;
    private TaskCompletionSource _published = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private int _isFollowing;
    private long _changedAt;

    /// <summary>Receives the estimated memory of each new state.</summary>
    public Action<long>? Resized { get; init; }

    /// <summary>Consistent, but possibly outdated.</summary>
    public RegistryState State => _state;

    /// <summary>Why the copy has not been updated for a while, or null.</summary>
    public string? Problem =>
        _failure is { } failure && time.GetElapsedTime(failure.Since) >= HealthDelay ? failure.Reason : null;

    /// <summary>Whether the global mode is IMPORT, and nothing has been written for a while.</summary>
    public bool HasIdleImport => _state.OwnConfig("").Mode == RegistryMode.Import
        && time.GetElapsedTime(Volatile.Read(ref _changedAt)) >= ImportIdleTime;

    /// <summary>Returns a state that has all that was committed before the call.</summary>
    /// <param name="maxOutage">Gives up early if the log has had no reachable leader for this long.</param>
    /// <exception cref="RegistryException">That timed out, or the broker is stopping.</exception>
    public async Task<RegistryState> SyncAsync(TimeSpan timeout, TimeSpan? maxOutage = null)
    {
        using var expiry = new CancellationTokenSource(timeout > TimeSpan.Zero ? timeout : TimeSpan.Zero, time);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(expiry.Token, stop);
        RouteError? error = null;
        try
        {
            long end;
            long? failedAt = null;
            while (true)
            {
                (end, error) = await log.FindEndAsync().WaitAsync(either.Token);
                if (error is null)
                    break;
                if (time.GetElapsedTime(failedAt ??= time.GetTimestamp()) > maxOutage)
                    throw TimedOut("read", error.Message);
                await Task.Delay(RetryPause, time, either.Token);
            }

            if (end > 0)
                StartFollowing();
            while (Volatile.Read(ref _published).Task is var next && _state.Offset < end)
                await next.WaitAsync(either.Token);
            return _state;
        }
        catch (OperationCanceledException)
        {
            throw stop.IsCancellationRequested
                ? RegistryException.Unavailable()
                : TimedOut("read", error?.Message ?? _failure?.Reason);
        }
    }

    /// <summary>Call it only once the log has records. Repeated calls do nothing.</summary>
    public void StartFollowing()
    {
        if (Interlocked.Exchange(ref _isFollowing, 1) == 0)
            _ = Task.Run(FollowAsync, CancellationToken.None);
    }

    /// <summary>Reports whether the batch with this token arrives. It replaces the previous watch.</summary>
    public WatchedBatch Watch(Guid token) => _watched = new WatchedBatch(token);

    public static RegistryException TimedOut(string action, string? reason) => new(
        RegistryException.TimedOut,
        $"Timed out trying to {action} {InternalTopics.Schemas}; retry, or check cluster health. {reason}".Trim());

    private async Task FollowAsync()
    {
        while (!stop.IsCancellationRequested)
        {
            try
            {
                await LoadAndFollowAsync();
            }
            catch (Exception failure) when (!stop.IsCancellationRequested)
            {
                if (Fail(failure.Message))
                    LogUnreadable(failure);
                await Task.Delay(ReloadPause, time, stop).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            }
            catch (OperationCanceledException)
            {
                // The broker is stopping.
            }
        }
    }

    /// <summary>Returns if compaction has removed a tombstone before this broker read it.</summary>
    private async Task LoadAndFollowAsync()
    {
        RegistryState next = RegistryState.Empty;
        bool isWhole = false, wasConsistent = false;
        while (true)
        {
            (FetchResult page, long offset) = await log.ReadAsync(next.Offset, stop);
            stop.ThrowIfCancellationRequested();
            if (page.Error is { } error)
            {
                Fail(error.Message);
                await Task.Delay(5 * RetryPause, time, stop);
                continue;
            }

            // A read may complete on an I/O thread.
            if (page.Records.Count > 0)
                (next, isWhole) = await Task.Run(() => Apply(next, page.Records), stop);
            next = next with { Offset = offset };

            // Before the end, compaction may have removed a record whose replacement is still to come.
            if (!page.IsCaughtUp || !isWhole)
                continue;
            if (next.Count != next.Head.Count)
            {
                if (wasConsistent)
                    return;
                throw new ProtocolException($"The log has {next.Count} keys, but should have {next.Head.Count}.");
            }

            (wasConsistent, _failure) = (true, null);
            if (next.Offset > _state.Offset)
            {
                Volatile.Write(ref _changedAt, time.GetTimestamp());
                _state = next;
                Resized?.Invoke(next.Bytes);
                Interlocked.Exchange(ref _published, new(TaskCreationOptions.RunContinuationsAsynchronously))
                    .SetResult();
            }
        }
    }

    private (RegistryState State, bool IsWhole) Apply(RegistryState state, IReadOnlyList<IncomingRecord> records)
    {
        Change change = default;
        foreach (IncomingRecord record in records)
        {
            change = RegistryCodec.Decode(record.Key.GetValueOrDefault(), record.Value);
            state = state.Apply(change);
            if (change.Record is Head head && _watched is { } watched && watched.Token == head.Token)
                watched.IsCommitted = true;
        }

        return (state, change.Record is Head);
    }

    /// <summary>Returns whether the reason is new.</summary>
    private bool Fail(string reason)
    {
        Failure? before = _failure;
        _failure = new Failure(before?.Since ?? time.GetTimestamp(), reason);
        return before?.Reason != reason;
    }

    [LoggerMessage(LogLevel.Error, "Cannot load the schema registry from " + InternalTopics.Schemas + "; retrying")]
    private partial void LogUnreadable(Exception failure);

    private sealed record Failure(long Since, string Reason);

    /// <summary><see cref="IsCommitted"/> is set before a state with the batch is published.</summary>
    public sealed record WatchedBatch(Guid Token)
    {
        public bool IsCommitted { get; set; }
    }
}
