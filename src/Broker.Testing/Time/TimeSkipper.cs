using System.Runtime.CompilerServices;
using Broker.Client;
using Broker.Client.Queues;
using Broker.Client.TestTime;
using Broker.Server.Queues;
using Broker.Server.Timing;

namespace Broker.Testing.Time;

/// <summary>Skips time from one event to the next, and lets the applications react to each. Thread-safe.</summary>
internal sealed class TimeSkipper
{
    // Work that repeats forever would make a long advance endless. Beyond these counts, the rest has few, even steps.
    private const int MaxStops = 10_000;
    private const int MaxTimerStops = 500;
    private const int CoarseSteps = 20;

    /// <summary>A longer wait counts toward the advance, because the clock runs meanwhile.</summary>
    private static readonly TimeSpan NegligibleWait = TimeSpan.FromSeconds(1);

    private readonly TestCluster _cluster;
    private readonly WorkWatch _watch;
    private readonly ConditionalWeakTable<object, StrongBox<TimeSpan>> _heldSince = [];
    private Task _last = Task.CompletedTask;

    // Of the advance in progress.
    private TimeSpan _left;

    public TimeSkipper(TestCluster cluster) => (_cluster, _watch) = (cluster, new(cluster, Workers));

    public Workers Workers { get; } = new();

    public SkippedLockTime Locks { get; } = new();

    private TestClock Clock => _cluster.TestClock;

    /// <summary>Concurrent calls run one after another.</summary>
    public async Task AdvanceAsync(TimeSpan time, CancellationToken token)
    {
        if (time == TimeSpan.Zero)
            return;
        TaskCompletionSource done = new(TaskCreationOptions.RunContinuationsAsynchronously);
        await Interlocked.Exchange(ref _last, done.Task).ConfigureAwait(false);
        _left = time;
        try
        {
            await FollowAllAsync(token).ConfigureAwait(false);
        }
        finally
        {
            done.SetResult();
        }
    }

    private static TimeSpan Until(IEnumerable<QueueOutlook> queues, Func<QueueOutlook, long> ms) =>
        queues.Select(ms).DefaultIfEmpty(long.MaxValue).Min() is var next && next < TimeSpan.MaxValue.TotalMilliseconds
            ? TimeSpan.FromMilliseconds(next)
            : TimeSpan.MaxValue;

    private async Task FollowAllAsync(CancellationToken token)
    {
        List<QueueOutlook>? queues = await SettleAsync(token).ConfigureAwait(false);
        TimeSpan coarse = _left / CoarseSteps;
        for (int stops = 0, timerStops = 0; _left > TimeSpan.Zero; stops++)
        {
            HashSet<string> used = await FindUsedQueuesAsync(token).ConfigureAwait(false);
            TimeSpan ofBrokers = _cluster.Connected.Select(broker => broker.Node.Timeouts?.UntilNext ?? _left)
                .Append(Until(queues ?? [], queue => Math.Min(queue.UntilDue, queue.UntilTimeout)))
                .Append(FindRenewals()).Min();
            TimeSpan timer = Clock.UntilNextTimer;
            if (timer < ofBrokers && timerStops++ >= MaxTimerStops && timer < coarse)
                timer = coarse;
            TimeSpan shortest = queues is null ? _left : stops < MaxStops ? TimeSpan.FromMilliseconds(1) : coarse;
            var step = TimeSpan.FromTicks(
                Math.Min(_left.Ticks, Math.Max(shortest.Ticks, Math.Min(ofBrokers.Ticks, timer.Ticks))));

            if (Clock.UntilNextTimer <= step)
                _watch.WaitAgain();
            Locks.Add(step);
            Skip(step);
            foreach (TestBroker broker in _cluster.Brokers.Where(broker => broker.IsRunning))
                broker.Node.Timeouts?.Skip(step, used);
            queues = queues is null ? null : await SettleAsync(token).ConfigureAwait(false);
        }
    }

    private void Skip(TimeSpan step)
    {
        Clock.Skip(step);
        _left -= step;
    }

    // It waits even if no time is left, so that the test sees the result of the last events.
    private async Task<List<QueueOutlook>?> SettleAsync(CancellationToken token)
    {
        long start = Clock.GetTimestamp();
        List<QueueOutlook>? queues = await _watch.WaitAsync(token).ConfigureAwait(false);
        if (Clock.GetElapsedTime(start) is var waited && waited > NegligibleWait)
            _left = waited < _left ? _left - waited : TimeSpan.Zero;
        return queues;
    }

    /// <summary>Marks the consumers that would renew their locks, and returns how long all of them go on.</summary>
    private TimeSpan FindRenewals()
    {
        Dictionary<string, TimeSpan> left = [];
        foreach (IQueueReader reader in Workers.OfType<IQueueReader>())
        {
            TimeSpan shortest =
                reader.RenewedLocks().Select(each => each.Limit - HeldFor(each.Lock)).DefaultIfEmpty().Min();
            if (shortest > TimeSpan.Zero)
                left[reader.Member] = shortest;
        }

        Locks.Renewing = left.Keys.ToHashSet();
        return left.Values.DefaultIfEmpty(TimeSpan.MaxValue).Min();

        TimeSpan HeldFor(object held) => Clock.Skipped - _heldSince.GetValue(held, _ => new(Clock.Skipped)).Value;
    }

    /// <summary>The queues that would not expire, because the heartbeats of their members count as a use.</summary>
    private async Task<HashSet<string>> FindUsedQueuesAsync(CancellationToken token)
    {
        HashSet<string> used = [.. Workers.OfType<IQueueReader>().Select(reader => reader.Group)];
        string[] others =
            [.. _cluster.Connected.SelectMany(broker => broker.Node.Timeouts?.ExpiringQueues ?? []).Except(used)];
        if (others.Length == 0)
            return used;

        BrokerClient client = BrokerClient.Create(_cluster.ClientOptions);
        await using (client.ConfigureAwait(false))
        {
            foreach (string name in others)
            {
                Task<QueueDescription> group = client.Queues.DescribeAsync(name, token);
                await ((Task)group).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
                if (group.Exception?.InnerException is not RequestException { Code: Protocol.ErrorCode.GroupIdNotFound }
                    && (!group.IsCompletedSuccessfully || (await group.ConfigureAwait(false)).Members.Count > 0))
                {
                    used.Add(name);
                }
            }
        }

        return used;
    }
}
