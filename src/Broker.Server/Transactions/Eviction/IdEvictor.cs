using Broker.Metadata;
using Broker.Server.Budgets;
using Broker.Server.Controller;
using Broker.Server.Coordination;
using Broker.Server.Security;
using Broker.Server.Timing;
using Microsoft.Extensions.Logging;

namespace Broker.Server.Transactions.Eviction;

/// <summary>
/// Keeps the budget for transactional ids below its health warning. It plans with the ids of all local replicas, and
/// deletes those that this broker coordinates. One caller at a time.
/// </summary>
internal sealed partial class IdEvictor(IClusterView cluster, TransactionResources resources)
{
    /// <summary>A plan sorts all ids, so one that freed little waits this long, or for more ids.</summary>
    private static readonly TimeSpan Backoff = TimeSpan.FromSeconds(30);

    private long? _freedLittleAt;
    private long _usedAtPlan;

    public void Step(Func<IReadOnlyList<TransactionCoordinator>> local)
    {
        StateBudget budget = resources.Budgets.TransactionalIds;
        (long limit, ClusterImage image) = (budget.EffectiveLimit, cluster.Image);
        if (budget.Used <= limit / 4 * 3
            || (_freedLittleAt is { } at && resources.Time.GetElapsedTime(at) < Backoff
                && budget.Used - _usedAtPlan <= limit / 32))
        {
            return;
        }

        IReadOnlyList<TransactionCoordinator> coordinators = local();
        List<TransactionState> chosen =
            EvictionPlan.Choose([.. coordinators.SelectMany(each => each.Stored())], limit, resources.Time.ExpiryNow());
        _usedAtPlan = budget.Used;
        int partitions = image.FindTopic(InternalTopics.TransactionState)?.Partitions.Count ?? 1;
        var byPartition = chosen.ToLookup(state => KeyPartitions.Of(state.Id, partitions));
        string[] evicted = [.. coordinators.SelectMany(each => each.Evict(byPartition[each.Id.Index]))];
        _freedLittleAt = evicted.Sum(TransactionBudget.SizeOf) <= limit / 64 ? resources.Time.GetTimestamp() : null;
        if (evicted.Length > 0)
        {
            string example = AuditLog.Escape(evicted[^1]);
            LogEvicting(resources.Logger, evicted.Length, example);
        }
    }

    [LoggerMessage(2405, LogLevel.Information,
        "Evicting {Count} transactional ids of old checkpoints, such as {TransactionalId}. To keep more, raise "
        + "budget.transactional.ids.bytes.")]
    private static partial void LogEvicting(ILogger logger, int count, string transactionalId);
}
