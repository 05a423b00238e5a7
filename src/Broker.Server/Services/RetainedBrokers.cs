using System.Collections.Immutable;
using Broker.Metadata;
using Broker.Model;
using Broker.Server.Controller;

namespace Broker.Server.Services;

/// <summary>
/// Chooses the <see cref="UnlistedBrokers"/> that librdkafka is still given. Each removal can deadlock it, and helps
/// only if the host may be lost while other brokers do its work (docs/design/client-failover.md). Thread-safe.
/// </summary>
internal sealed class RetainedBrokers(IClusterView cluster)
{
    private volatile Scan? _scan;

    /// <summary>They stay listed until each is back, because the links of a split do not all recover at once.</summary>
    private volatile Outages _beyondSplit = Outages.None;

    /// <summary>Brokers are fenced and unfenced one at a time, and the list should not change at each step.</summary>
    public IEnumerable<BrokerId> Of(BrokerId[] unlisted, DroppedBrokers dropped)
    {
        if (unlisted.Length == 0 || IsAlone()
            || (unlisted.Length > 1 && cluster.Image.Brokers.Keys.Count(cluster.WasAliveLately) <= 1))
        {
            return unlisted;
        }

        ClusterImage image = cluster.Image;
        if (unlisted.Length > 1 && MayLead(unlisted, image))
            _beyondSplit = new Outages(unlisted, image);
        return unlisted.Where(broker => !cluster.IsUnreachable(broker)
            || (_beyondSplit.Contains(broker, image) && dropped.Contains(broker, image)));
    }

    private bool IsAlone()
    {
        BrokerRegistration[] others = [.. cluster.Image.Brokers.Values.Where(each => each.Id != cluster.Self)];
        return others.Count(cluster.MayBeRunning) > 1
            && others.All(each => !cluster.IsAlive(each.Id) || cluster.IsUnreachable(each.Id));
    }

    /// <summary>Whether these brokers are the majority of a replicated partition, beyond a split.</summary>
    private bool MayLead(BrokerId[] brokers, ClusterImage image)
    {
        if (_scan is { } last && last.Index == image.Index && last.Brokers.SequenceEqual(brokers))
            return last.MayLead;

        Func<BrokerId, bool> isAmong = brokers.ToHashSet().Contains;
        bool mayLead = image.Topics.Values.Any(
            topic => topic.Partitions.Any(each => AreMostOf(each.Original) || AreMostOf(each.Target)));
        _scan = new Scan(image.Index, brokers, mayLead);
        return mayLead;

        bool AreMostOf(ImmutableArray<BrokerId> replicas) =>
            replicas.Length > 1 && 2 * replicas.Count(isAmong) > replicas.Length;
    }

    private sealed record Scan(long Index, BrokerId[] Brokers, bool MayLead);
}
