using Broker.Model;
using Broker.Simulation.Worlds.Sites;

namespace Broker.Simulation.Worlds.Disasters.Applications;

/// <summary>Compares the logs, and what the consumers have got, with the ledger. Applications keep running.</summary>
internal sealed class Audit(BucketWorld world, RunningApplications applications, Remains remains)
{
    /// <summary>Covers the timeout of a transaction, and the lock of a job.</summary>
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(45);

    private readonly MessageLedger _ledger = applications.Ledger;
    private readonly HashSet<string> _stored = [];
    private readonly HashSet<string> _committed = [];

    /// <summary>Returns how many acknowledged records were lost.</summary>
    public int Run()
    {
        if (!AwaitWrites())
            return 0;

        // A producer's last commit has ended all its earlier transactions.
        Transaction[] ended =
        [
            .. _ledger.Transactions.GroupBy(each => each.Id).SelectMany(all =>
                all.Reverse().SkipWhile(each => each.Cluster != remains.Cluster).Reverse()),
        ];
        var isJob = _ledger.Acknowledged.ToLookup(each => each.Partition == RunningApplications.Jobs);
        if (!RunningApplications.Events.Concat(RunningApplications.Payments).All(each => Read(each, isCommitted: false))
            || !RunningApplications.Payments.All(each => Read(each, isCommitted: true)))
        {
            return 0;
        }

        Message[] lost = [.. isJob[false].Where(each => !_stored.Contains(each.Key))];
        foreach (Message message in lost)
        {
            if (WhyKept(message) is { } reason)
                _ledger.Violated($"Lost: the log lacks {message}, although {reason}");
        }

        Array.ForEach(ended, Check);
        _ledger.Transactions.RemoveAll(ended.Contains);
        _ledger.Acknowledged.RemoveAll(lost.Concat(isJob[true]).ToHashSet().Contains);

        // A queue deletes its finished jobs, so only the worker shows which ones it had.
        AwaitDelivery(
        [
            .. isJob[false].Where(each => (each.Transaction is null ? _stored : _committed).Contains(each.Key)),
            .. isJob[true].Where(each => WhyKept(each) is not null),
        ]);
        return lost.Length;
    }

    private bool AwaitWrites()
    {
        DateTimeOffset since = _ledger.Now;
        return Await(() => applications.Writers.FirstOrDefault(each =>
            _ledger.Progress.GetValueOrDefault(each.Name) is var last
            && (last.Cluster != remains.Cluster || last.At <= since)) is { } stuck
            ? $"NotWritable: {stuck.Name} gets {stuck.Obstacle ?? "only errors that are not retriable"}"
            : null);
    }

    /// <summary>Reads a partition up to its present high watermark.</summary>
    private bool Read(TopicPartition partition, bool isCommitted)
    {
        var router = new Router(world, "auditor", knowsEpochs: false);
        var reader = new Consumer(router, _ledger, partition) { ReadsCommitted = isCommitted };
        long end = long.MaxValue;
        Task reading = router.Process.Begin(async () =>
        {
            while (reader.Position < end)
            {
                foreach ((long offset, string key) in await reader.PollAsync())
                {
                    if (!(isCommitted ? _committed : _stored).Add(key))
                        _ledger.Violated($"Duplicate: {partition}@{offset} repeats the record {key}");
                }

                end = Math.Min(end, reader.HighWatermark > 0 ? reader.HighWatermark : end);
                await router.Process.PauseAsync(50);
            }
        });
        return Await(() => reading.IsCompleted ? null
            : isCommitted && reader.StableOffset < end ? $"OpenTransaction: {partition} is stable only up to "
                + $"{reader.StableOffset}, of {reader.HighWatermark}"
            : $"Unreadable: {reader}");
    }

    /// <summary>Null if the disaster may have taken the record.</summary>
    private string? WhyKept(Message message) =>
        message.Cluster == remains.Cluster ? "the running cluster has acknowledged it"
        : remains.Survived?.Invoke(message) == true ? "a survivor had it"
        : message.AcknowledgedAt < CutOf(message) ? "it was acknowledged before the backup point"
        : null;

    private void Check(Transaction transaction)
    {
        int found = transaction.Messages.Count(each => _committed.Contains(each.Key));
        if (found == transaction.Messages.Count)
            return;

        string what = $"{found} records of {transaction} are committed: {string.Join(", ", transaction.Messages)}";
        if (transaction.Cluster == remains.Cluster
            && (!transaction.WasRetried || transaction.Messages.TrueForAll(each => each.Cluster == remains.Cluster)))
        {
            _ledger.Violated($"Lost: the running cluster has acknowledged the commit, but only {what}");
        }
        else if (remains.IsAtomic && (found > 0 || transaction.OffsetSeenIn == remains.Cluster))
        {
            _ledger.Violated($"Split: {(found > 0 ? "" : "its offset and ")}only {what}");
        }
        else if (remains.IsAtomic && !transaction.Cluster.IsEmpty
            && transaction.Messages.TrueForAll(each => transaction.CommittedAt < CutOf(each)))
        {
            _ledger.Violated($"Lost: the commit was acknowledged before the backup point, but only {what}");
        }
    }

    private void AwaitDelivery(Message[] messages) => Await(() => (
        from receiver in applications.Receivers
        from message in messages
        where message.Partition == receiver.Partition && !message.IsInDoubt && !receiver.Received.Contains(message.Key)
        select $"Skipped: {message} does not reach {receiver}").FirstOrDefault());

    private DateTimeOffset CutOf(Message message) => remains.CutOf(applications.IdOf(message.Partition));

    /// <summary>Waits until there is no problem, and otherwise reports the last one.</summary>
    private bool Await(Func<string?> findProblem)
    {
        for (long end = world.Queue.Now + Timeout.Ticks; world.Findings.First is null;)
        {
            if (findProblem() is not { } problem)
                return true;
            if (world.Queue.Now > end)
                _ledger.Violated(problem);
            world.RunFor(TimeSpan.FromMilliseconds(100));
        }

        return false;
    }
}
