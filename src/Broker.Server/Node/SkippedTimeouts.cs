using Broker.Server.Queues;
using Broker.Server.Queues.Messaging;
using Broker.Server.Transactions;

namespace Broker.Server.Node;

/// <summary>
/// Applies a test's skipped time to the timeouts that run on the monotonic clock: those of transactions, of consumers
/// and of unused queues. Thread-safe.
/// </summary>
internal sealed class SkippedTimeouts(NodeServices services, NodeReplicas replicas, StalledConsumers stalls)
{
    /// <summary>The queues that are deleted if they stay unused.</summary>
    public string[] ExpiringQueues => services.QueueUses.Names;

    /// <summary>Until the next transaction or consumer times out.</summary>
    public TimeSpan UntilNext =>
        services.Transactions.All().Select(each => each.UntilTimeout()).Append(stalls.UntilTimeout()).Min();

    /// <summary>Each transaction that has not ended. The text changes with its progress.</summary>
    public IEnumerable<string> OpenTransactions() =>
        from state in Transactions
        where state.Status is TransactionStatus.Ongoing
        select $"transaction {state.Number} of '{state.Id}' is open";

    /// <param name="used">The queues whose groups have members.</param>
    public void Skip(TimeSpan time, IReadOnlySet<string> used)
    {
        foreach (TransactionCoordinator coordinator in services.Transactions.All())
            coordinator.ShortenTimeouts(time);
        stalls.AddTime(time);
        foreach (SharePartition share in replicas.Queues.Replicas.Led())
        {
            if (!used.Contains(share.Group) && !share.HasFetches && share.Consumers.Count() == 0)
                share.AddIdleTime((long)time.TotalMilliseconds);
        }

        services.QueueUses.AddIdleTime((long)time.TotalMilliseconds, used);
    }

    /// <summary>A timeout that is due, and has not taken effect; null if there is none.</summary>
    public string? FindOverdue() =>
        UntilNext <= TimeSpan.Zero ? "a transaction or consumer is timing out"
        : Transactions.FirstOrDefault(
            each => each.Status is TransactionStatus.PrepareAbort or TransactionStatus.PrepareCommit) is { } ending
            ? $"the transaction of '{ending.Id}' is ending"
        : null;

    /// <summary>Only the metadata leader deletes unused queues, so only its result counts.</summary>
    public string? FindUnusedQueue() => services.QueueUses.FindDue().FirstOrDefault()?.Name;

    private IEnumerable<TransactionState> Transactions =>
        services.Transactions.All().SelectMany(coordinator => coordinator.List().States);
}
