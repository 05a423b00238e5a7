using System.Collections.Immutable;
using Broker.Model;
using Broker.Server.Partitions;

namespace Broker.Server.Controller.Membership;

/// <summary>
/// Leaderships that the metadata does not show yet, for example because its quorum is down. Without them, a broker that
/// has no replica of a partition would not find its new leader. A later term supersedes an entry. Thread-safe.
/// </summary>
internal sealed class UnreportedLeaders
{
    private ImmutableDictionary<BrokerId, Dictionary<PartitionId, Term>> _byBroker =
        ImmutableDictionary<BrokerId, Dictionary<PartitionId, Term>>.Empty;

    /// <summary>The announced leader of the latest term, or <paramref name="known"/> if that is no older.</summary>
    public LeaderView Newest(PartitionId partition, LeaderView known)
    {
        if (_byBroker.IsEmpty)
            return known;

        foreach ((BrokerId broker, Dictionary<PartitionId, Term> led) in _byBroker)
        {
            if (led.TryGetValue(partition, out Term term)
                && (term > known.Epoch || (term == known.Epoch && known.Leader == BrokerId.None)))
            {
                known = new LeaderView(broker, term);
            }
        }

        return known;
    }

    public void Replace(BrokerId broker, IReadOnlyCollection<Leadership> led) => ImmutableInterlocked.Update(
        ref _byBroker,
        all => led.Count == 0 ? all.Remove(broker) : all.SetItem(broker, led.ToDictionary(
            each => new PartitionId(new TopicId(each.Topic), each.Partition), each => new Term(each.Term))));
}
