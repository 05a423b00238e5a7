using Broker.Metadata;
using Broker.Replication;
using Broker.Server.Budgets;
using Broker.Server.Configuration;
using Broker.Server.Configuration.Live;
using Broker.Server.Partitions;
using Broker.Server.Timing;

namespace Broker.Server.Reconciliation;

/// <summary>
/// Frees the state that the budgets count, on every replica. Expiry runs with each retention check, at once when an
/// expiry time changes, and more often while a budget is nearly full. One caller at a time, a round in each step of the
/// <see cref="RetentionKeeper"/>.
/// </summary>
/// <param name="expireCoordinators">Expires offsets, transactional ids and share-partitions.</param>
/// <param name="evictIds">Evicts transactional ids if necessary. Runs in every step.</param>
internal sealed class StateExpiry(
    Func<ClusterImage> image,
    LiveOptions live,
    StateBudgets budgets,
    Action<BrokerOptions> expireCoordinators,
    Action evictIds,
    TimeProvider time)
{
    private static readonly TimeSpan UrgentInterval = TimeSpan.FromSeconds(30);

    private BrokerOptions _options = live.Own;
    private long _expiredAt = time.GetTimestamp();
    private bool _isDue;

    public void Begin(bool isCheck)
    {
        BrokerOptions options = live.At(image());
        _isDue = isCheck || TimesOf(options) != TimesOf(_options)
            || (time.GetElapsedTime(_expiredAt) >= UrgentInterval && budgets.All.Any(each => each.IsNearlyFull));
        _options = options;
    }

    public void Visit(Replica replica, Partition partition)
    {
        if (_isDue && partition.Budget.HasProducers)
        {
            long idleSince = time.ExpiryNow() - (long)_options.Topics.ProducerIdExpiration.TotalMilliseconds;
            replica.ExpireState(() => partition.ExpireProducers(idleSince));
        }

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
        expireCoordinators(_options);
    }

    private static (TimeSpan, TimeSpan, TimeSpan) TimesOf(BrokerOptions options) =>
        (options.Topics.ProducerIdExpiration, options.Transactions.IdExpiration, options.Offsets.Retention);
}
