using Broker.Replication;
using Broker.Server.Budgets;
using Broker.Server.Configuration;
using Broker.Server.Discarding;
using Broker.Server.Partitions;
using Broker.Server.Timing;

namespace Broker.Server.Reconciliation;

/// <summary>
/// Frees the state that the budgets count, on every replica. Expiry runs with each retention check, at once when an
/// expiry time changes, and more often while a budget is nearly full. One caller at a time, a round in each step of the
/// <see cref="RetentionKeeper"/>.
/// </summary>
/// <param name="expireCoordinators">Expires offsets and transactional ids.</param>
/// <param name="freeUnused">Frees memory that holds no data, so it runs also while deletions are paused.</param>
/// <param name="evictIds">Evicts transactional ids if necessary. Runs in every step.</param>
internal sealed class StateExpiry(
    DiscardGate gate,
    BrokerOptions initial,
    StateBudgets budgets,
    Action<DiscardRules> expireCoordinators,
    Action freeUnused,
    Action evictIds,
    TimeProvider time)
{
    private static readonly TimeSpan UrgentInterval = TimeSpan.FromSeconds(30);
    private static readonly string ProducerRule = Settings.ProducerIdExpiration.Key;

    private BrokerOptions _options = initial;
    private long _expiredAt = time.GetTimestamp();
    private bool _isDue;

    /// <summary>Expiry was due while deletions were paused.</summary>
    private bool _isPostponed;

    public void Begin(bool isCheck)
    {
        DiscardRules? rules = gate.Rules();
        BrokerOptions options = rules?.Options ?? _options;
        _isDue = isCheck || (_isPostponed && rules is not null) || TimesOf(options) != TimesOf(_options)
            || (time.GetElapsedTime(_expiredAt) >= UrgentInterval && budgets.All.Any(each => each.IsNearlyFull));
        _options = options;
    }

    public void Visit(Replica replica, Partition partition)
    {
        if (_isDue && partition.Budget.HasProducers)
            replica.ExpireState(() => ExpireProducers(partition));
        if (partition.Budget.NeedsCheckpoint || (_isDue && partition.Budget.ShouldEvictProducers))
            replica.ExpireState(partition.Budget.TrimProducers);
        if (partition.Budget.CanTrimAborted)
            replica.ExpireState(partition.Budget.TrimAborted);
    }

    public void End()
    {
        evictIds();
        if (!_isDue)
            return;
        _expiredAt = time.GetTimestamp();
        freeUnused();
        DiscardRules? rules = gate.Rules();
        _isPostponed = rules is null;
        if (rules is not null)
            expireCoordinators(rules);
    }

    /// <summary>On the group's loop. Returns whether there were any.</summary>
    private bool ExpireProducers(Partition partition)
    {
        if (gate.Rules() is not { } rules)
            return false;
        long idleSince = time.ExpiryNow() - (long)rules.Options.Topics.ProducerIdExpiration.TotalMilliseconds;
        int count = partition.ExpireProducers(idleSince);
        if (count > 0)
            rules.Log.Add(partition.Topic, DiscardReason.Producers, count, rules.Explain(ProducerRule));
        return count > 0;
    }

    private static (TimeSpan, TimeSpan, TimeSpan) TimesOf(BrokerOptions options) =>
        (options.Topics.ProducerIdExpiration, options.Transactions.IdExpiration, options.Offsets.Retention);
}
