using System.Collections.Concurrent;
using Broker.Metadata;
using Broker.Model;

namespace Broker.Server.Controller.Balancing;

/// <summary>How full each broker's disk was at its last heartbeat, in percent. Thread-safe.</summary>
/// <param name="threshold">The percentage above which a disk is avoided.</param>
internal sealed class DiskLevels(Func<ClusterImage, int> threshold)
{
    private const int Margin = 5;
    private const int AlmostFull = 95;

    private readonly ConcurrentDictionary<BrokerId, int> _levels = new();

    public void Report(BrokerId broker, int percent) => _levels[broker] = percent;

    /// <summary>The live brokers that are full, or above the threshold and clearly fuller than some other.</summary>
    public IReadOnlySet<BrokerId> Crowded(ClusterImage image)
    {
        BrokerId[] live = [.. image.Brokers.Keys.Where(image.IsAlive)];
        int emptiest = live.Select(LevelOf).DefaultIfEmpty().Min();
        int limit = Math.Min(99, Math.Max(threshold(image), emptiest + Margin));
        return new SortedSet<BrokerId>(live.Where(broker => LevelOf(broker) > limit));
    }

    /// <summary>
    /// The crowded brokers that new partitions avoid. Until it is almost full, a broker is still used if three replicas
    /// would otherwise share fewer racks.
    /// </summary>
    public IEnumerable<BrokerId> Avoided(ClusterImage image)
    {
        IReadOnlySet<BrokerId> crowded = Crowded(image);
        RackMap racks = image.Racks;
        BrokerId[] others =
            [.. image.Brokers.Keys.Where(id => image.IsAlive(id) && image.TakesReplicas(id) && !crowded.Contains(id))];
        bool lacksRacks = others.Length >= 3 && racks.Count(others) < 3;
        return crowded.Where(broker =>
            !lacksRacks || LevelOf(broker) >= AlmostFull || others.Any(other => racks.AreTogether(other, broker)));
    }

    private int LevelOf(BrokerId broker) => _levels.GetValueOrDefault(broker);
}
