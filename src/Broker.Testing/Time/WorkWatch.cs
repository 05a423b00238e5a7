using Broker.Client;
using Broker.Client.TestTime;
using Broker.Server.Queues;
using Stopwatch = System.Diagnostics.Stopwatch;

namespace Broker.Testing.Time;

/// <summary>
/// Waits until the applications have done what they can do at the current time. Work that makes no progress for a while
/// counts as waiting for time, like a job whose lock a test holds, and is not waited for again. One caller at a time.
/// </summary>
internal sealed class WorkWatch(TestCluster cluster, Workers workers)
{
    private static readonly TimeSpan MaxStandstill = TimeSpan.FromSeconds(3);
    private static readonly TimeSpan MinStandstill = TimeSpan.FromMilliseconds(20);
    private static readonly TimeSpan MaxWait = TimeSpan.FromSeconds(15);
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(2);

    private Dictionary<string, Standstill> _known = [];

    /// <summary>
    /// A timer has fired, for which any work may have waited. The wait is shorter each time, so that frequent timers
    /// beside stuck work do not make an advance slow.
    /// </summary>
    public void WaitAgain() => _known = _known.ToDictionary(
        each => each.Key,
        each => new Standstill(
            Stopwatch.GetTimestamp(), each.Value.Limit > 2 * MinStandstill ? each.Value.Limit / 2 : MinStandstill));

    /// <summary>Returns the state of the queues, or null if the applications keep working, as under a load.</summary>
    public async Task<List<QueueOutlook>?> WaitAsync(CancellationToken token)
    {
        long start = Stopwatch.GetTimestamp();
        for (long? quiet = null; Stopwatch.GetElapsedTime(start) < MaxWait;)
        {
            (List<string> work, List<QueueOutlook> queues) = await SampleAsync(token).ConfigureAwait(false);
            long now = Stopwatch.GetTimestamp(), progress = queues.Sum(queue => queue.Progress);
            _known = work.Distinct()
                .ToDictionary(each => each, each => _known.GetValueOrDefault(each, new(now, MaxStandstill)));
            bool isQuiet = _known.Values.All(each => Stopwatch.GetElapsedTime(each.Since, now) >= each.Limit);

            // A sample is no snapshot: work may have moved to a place that it had already passed.
            if (isQuiet && quiet == progress)
                return queues;
            quiet = isQuiet ? progress : null;
            await Task.Delay(Pause, token).ConfigureAwait(false);
        }

        return null;
    }

    // A check that fails or hangs, as during a fault, is work without progress.
    private static async Task<string?> TryAsync(
        string subject, Func<CancellationToken, Task<string?>> check, CancellationToken token)
    {
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(token);
        limit.CancelAfter(MaxStandstill);
        try
        {
            return await check(limit.Token).WaitAsync(limit.Token).ConfigureAwait(false);
        }
        catch (Exception e) when (!token.IsCancellationRequested
            && e is OperationCanceledException or RequestException or UnreachableException or ObjectDisposedException)
        {
            return $"{subject} does not respond";
        }
    }

    private async Task<(List<string> Work, List<QueueOutlook> Queues)> SampleAsync(CancellationToken token)
    {
        List<string?> work = [];
        List<QueueOutlook> queues = [];
        if (cluster.TestClock.UntilNextTimer <= TimeSpan.Zero)
            work.Add($"a timer is due after {cluster.TestClock.Skipped}");
        work.AddRange(await Task.WhenAll(
            workers.OfType<IWorker>().Select(worker => TryAsync("a consumer", worker.FindWorkAsync, token)))
            .ConfigureAwait(false));

        HashSet<(string, string)> readers =
            [.. from reader in workers.OfType<IQueueReader>() from name in reader.Topics select (reader.Group, name)];
        foreach (TestBroker broker in cluster.Connected)
        {
            if (broker.Node is not { DueWork: { } due, Timeouts: { } timeouts })
                continue;
            work.Add(await TryAsync($"broker {broker.Id}", due.RunQueuesAsync, token).ConfigureAwait(false));
            queues.AddRange(due.Inspect(readers));
            work.AddRange(timeouts.OpenTransactions());
            work.Add(timeouts.FindOverdue() is { } late ? $"{late} after {cluster.TestClock.Skipped}" : null);
        }

        return ([.. work.Concat(queues.Select(queue => queue.Work)).OfType<string>()], queues);
    }

    private sealed record Standstill(long Since, TimeSpan Limit);
}
