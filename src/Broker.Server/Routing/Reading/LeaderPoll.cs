using Broker.Model;
using Broker.Protocol;
using Broker.Replication;
using Broker.Server.Routing.Calls;
using Broker.Server.Routing.Operations;

namespace Broker.Server.Routing.Reading;

/// <summary>
/// One read or receive across the leaders of a topic. It first polls them in turn without waiting. If none has records,
/// it long-polls all of them, takes the first response and cancels the rest. It holds no response while it waits for
/// another, so the lanes' flow control cannot deadlock.
/// </summary>
internal abstract class LeaderPoll<TCall, TResult>(LeaderCalls leaders, FetchOptions options, RecordDecoder page)
    where TCall : PollCall
    where TResult : PollResult
{
    private const int MaxFetchBytes = 16 << 20;
    private const int MaxPauseMs = 500;

    /// <summary>After each such wait, the poll sees changed ACLs and added partitions.</summary>
    private static readonly TimeSpan MaxWait = TimeSpan.FromSeconds(5);

    /// <summary>How long an empty poll may exceed its wait time because of an election, memory or a download.</summary>
    private static readonly TimeSpan FailoverTimeout = TimeSpan.FromSeconds(10);

    /// <summary>How long each further pass waits for records that are being downloaded.</summary>
    private static readonly TimeSpan DownloadWait = TimeSpan.FromMilliseconds(500);

    private static readonly RouteError SlowDownload = new(
        ErrorCode.KafkaStorageError, "The records are in remote storage, which is not responding in time.");

    /// <summary>Deadlines may fire up to 2 ms early.</summary>
    private static readonly TimeSpan TimerSlack = TimeSpan.FromMilliseconds(3);

    private int _partitions;
    private int _polled;
    private bool _isThrottled;
    private bool _needsPause;
    private bool _isDownloading;
    private RouteError? _storageError;

    /// <summary>Why a leader that responded in the last pass could not serve a partition.</summary>
    private string? _obstacle;

    protected LeaderCalls Leaders => leaders;

    protected FetchOptions Options => options;

    protected RecordDecoder Page => page;

    /// <summary>The partitions that failed in the last pass.</summary>
    protected SortedSet<int> Unavailable { get; } = [];

    protected RouteError? Error { get; set; }

    /// <summary>The last pass advanced without finding records, and the next may find some.</summary>
    protected bool HasSkipped { get; set; }

    /// <summary>Whether asking further leaders cannot change the result.</summary>
    protected virtual bool IsDecided => page.IsFull;

    public async Task<FetchResult> RunAsync(TimeSpan timeout, CancellationToken stop)
    {
        TimeSpan wait = options.Wait == Timeout.InfiniteTimeSpan ? TimeSpan.FromDays(365) : options.Wait;
        long end = leaders.Deadlines.After(wait);
        long limit = leaders.Deadlines.After(wait + (timeout < FailoverTimeout ? timeout : FailoverTimeout));
        try
        {
            for (int failures = 0; ; failures = _needsPause ? failures + 1 : 0)
            {
                Unavailable.Clear();
                long until = _isDownloading ? Math.Max(end, leaders.Deadlines.After(DownloadWait)) : end;
                (HasSkipped, _isThrottled, _needsPause) = (false, false, false);
                (_isDownloading, _storageError, _obstacle) = (false, null, null);
                await PollAsync(until, stop);
                if (Unavailable.Count > 0 && page.Records.Count == 0 && !HasSkipped && leaders.Cluster.IsInMinority)
                    Error ??= RouteError.CutOff;
                bool isComplete = !_isThrottled && Unavailable.Count == 0 && !HasSkipped && !_isDownloading;
                bool isOver = isComplete ? Remaining(end) == TimeSpan.Zero : leaders.Deadlines.Now >= limit;
                if (page.Records.Count > 0 || Error is not null || stop.IsCancellationRequested || isOver)
                    return Complete(Conclude(stop.IsCancellationRequested) with { Partitions = _partitions });
                if (_needsPause)
                    await leaders.PauseAsync(failures + 2, limit, MaxPauseMs);
            }
        }
        finally
        {
            page.ReleaseMemory();
        }
    }

    /// <summary>Authorizes, and returns the topic with its current partitions.</summary>
    protected abstract Routed<Destination> Find();

    /// <summary>The call for all partitions, in the order in which they should fill the page.</summary>
    protected abstract TCall Plan(Destination topic);

    /// <summary>Adds a partition's records to the page, or notes its error, which is not retriable.</summary>
    protected abstract ValueTask TakeAsync(BrokerId leader, TCall call, TResult part);

    protected abstract FetchResult Complete(FetchResult result);

    protected virtual Task<RoutedResult> CallAsync(BrokerId leader, TCall call) => leaders.CallAsync(leader, call);

    /// <summary>Disposes a result whose records the caller will not get.</summary>
    protected virtual void Discard(BrokerId leader, TCall call, RoutedResult result) => result.Dispose();

    /// <summary>Notes a cancelled call. The task completes once its result is discarded.</summary>
    protected virtual void Abandoned(BrokerId leader, Task discarded)
    {
    }

    protected TimeSpan Remaining(long end) => leaders.Deadlines.Until(end) is var left && left > TimerSlack
        ? left
        : TimeSpan.Zero;

    /// <summary>One pass over the leaders, which may wait until the given timestamp.</summary>
    protected virtual async Task PollAsync(long end, CancellationToken stop)
    {
        if (Admit(stop) is not { } topic)
            return;

        TCall plan = Plan(topic);
        _polled = plan.Partitions.Length;
        List<(BrokerId Leader, TCall Call)> calls =
            [.. leaders.Split(plan with { Caller = plan.Caller with { Cancellation = stop } })];
        Unavailable.UnionWith(calls.Where(each => each.Leader == BrokerId.None)
            .SelectMany(each => each.Call.Partitions, (_, position) => position.Partition));
        calls.RemoveAll(each => each.Leader == BrokerId.None);

        // The clock is read once, so that every leader is asked even if the time runs out during this pass.
        TimeSpan left = Remaining(end);
        if (calls.Count > 1 || left == TimeSpan.Zero)
        {
            foreach ((BrokerId leader, TCall call) in calls.TakeWhile(_ => !IsDecided && !_isThrottled))
                await TakeAllAsync(leader, call, await CallAsync(leader, Limit(call, TimeSpan.Zero)), stop);
            left = Remaining(end);
        }

        // A leader whose partitions all failed would end the wait at once.
        calls.RemoveAll(each => Array.TrueForAll(each.Call.Partitions, one => Unavailable.Contains(one.Partition)));
        TimeSpan longest = Unavailable.Count > 0 ? TimeSpan.FromMilliseconds(MaxPauseMs) : MaxWait;
        TimeSpan wait = left < longest ? left : longest;
        if (page.Records.Count > 0 || Error is not null || HasSkipped || _isThrottled || stop.IsCancellationRequested)
            return;
        if (wait == TimeSpan.Zero || calls.Count == 0)
            _needsPause |= Unavailable.Count > 0 || calls.Count == 0;
        else
            await WaitAsync(calls, wait, stop);
    }

    private async Task WaitAsync(List<(BrokerId Leader, TCall Call)> calls, TimeSpan wait, CancellationToken stop)
    {
        if (calls is [var only])
        {
            await TakeAllAsync(only.Leader, only.Call, await CallAsync(only.Leader, Limit(only.Call, wait)), stop);
            return;
        }

        using var rest = CancellationTokenSource.CreateLinkedTokenSource(stop);
        Task<RoutedResult>[] waits =
        [
            .. from each in calls
               let caller = each.Call.Caller with { Cancellation = rest.Token }
               select CallAsync(each.Leader, Limit(each.Call, wait) with { Caller = caller }),
        ];
        int first = Array.IndexOf<Task>(waits, await Waiting.FirstAsync(waits));
        rest.Cancel();
        foreach (int other in Enumerable.Range(0, waits.Length).Where(index => index != first))
            Abandoned(calls[other].Leader, DiscardAsync(calls[other].Leader, calls[other].Call, waits[other]));
        await TakeAllAsync(calls[first].Leader, calls[first].Call, await waits[first], stop);
    }

    private async Task DiscardAsync(BrokerId leader, TCall call, Task<RoutedResult> late) =>
        Discard(leader, call, await late);

    private TCall Limit(TCall call, TimeSpan wait) => call with
    {
        Limits = new(
            options.MaxRecords - page.Records.Count,
            page.IsFull ? 1 : (int)Math.Min(options.MaxBytes - page.Bytes, MaxFetchBytes),
            wait),
    };

    /// <summary>Returns the topic if the caller can take records now.</summary>
    private Destination? Admit(CancellationToken stop)
    {
        (Destination? topic, RouteError? error) = Find();
        Error ??= leaders.Stopping.IsCancellationRequested ? RouteError.Stopping : error;
        _partitions = topic?.Partitions ?? 0;
        _isThrottled |= page.LacksMemory;
        _needsPause |= _isThrottled;
        return _isThrottled || stop.IsCancellationRequested ? null : topic;
    }

    private async Task TakeAllAsync(BrokerId leader, TCall call, RoutedResult result, CancellationToken stop)
    {
        if (Admit(stop) is null)
        {
            Discard(leader, call, result);
            return;
        }

        using (result)
        {
            foreach (TResult part in result.Parts.Cast<TResult>())
            {
                _isDownloading |= part.IsDownloading;
                if (part is { Error: ErrorCode.KafkaStorageError, Message: not null })
                    _storageError = part.Failure;
                if (part.Error == ErrorCode.NotLeaderOrFollower)
                    _obstacle ??= part.Message;
                if (call.MayRepeat(part))
                    _needsPause |= Unavailable.Add(part.Index);
                else
                    await TakeAsync(leader, call, part);
                _isThrottled |= page.TakeThrottled();
            }
        }

        _needsPause |= _isThrottled;
    }

    private FetchResult Conclude(bool wasStopped)
    {
        if (page.Records.Count > 0 || (Error is null && wasStopped))
            return new FetchResult(page.Records);
        return new FetchResult([], Error ?? _storageError ?? (_isDownloading ? SlowDownload : null)
            ?? (_isThrottled ? new(ErrorCode.ThrottlingQuotaExceeded, "Other requests are using all memory.")
                : Unavailable.Count < _polled || _polled == 0 ? null
                : new(
                    ErrorCode.LeaderNotAvailable,
                    _obstacle ?? $"Partition {Unavailable.Min} has no reachable leader.")));
    }
}
