using System.Collections.Immutable;
using Broker.Model;

namespace Broker.Server.Controller.Membership;

/// <summary>
/// Leaderships that have ended without a successor. Only a new leader updates the metadata image, so the image names
/// the last leader of an offline partition for as long as that broker is alive. A broker never leads the same term
/// twice, so an entry cannot become wrong. Thread-safe.
/// </summary>
internal sealed class FormerLeaders
{
    private ImmutableDictionary<BrokerId, HashSet<Leadership>> _byBroker =
        ImmutableDictionary<BrokerId, HashSet<Leadership>>.Empty;

    public bool Contains(BrokerId broker, PartitionId partition, Term term) =>
        _byBroker.TryGetValue(broker, out HashSet<Leadership>? ended)
        && ended.Contains(new Leadership(partition.Topic.Value, partition.Index, term.Value));

    public void Replace(BrokerId broker, IReadOnlyCollection<Leadership> ended) => ImmutableInterlocked.Update(
        ref _byBroker, all => ended.Count == 0 ? all.Remove(broker) : all.SetItem(broker, [.. ended]));
}

internal readonly record struct Leadership(Guid Topic, int Partition, int Term);
