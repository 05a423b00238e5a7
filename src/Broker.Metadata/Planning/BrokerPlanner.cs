using Broker.Model;

namespace Broker.Metadata;

/// <summary>Who may be a broker of this cluster.</summary>
internal static class BrokerPlanner
{
    /// <summary>
    /// Takes a broker process in. The same incarnation (data directory) may always come back. A new one under an id
    /// that is registered takes the id over once its predecessor is fenced; while that one is alive, it is refused. So
    /// is a second process of one incarnation while the first is seen to live: a copy of its data directory would
    /// acknowledge and vote in its name.
    /// </summary>
    /// <param name="seen">The process of that broker with which there is a connection, if there is one.</param>
    public static Plan Register(ClusterImage image, BrokerWish wish, ProcessIncarnation? seen = null) =>
        Register(image, wish, seen, isRunning: false);

    /// <summary>Removes the registration of a broker that is stopped and has no replicas.</summary>
    public static Plan Unregister(ClusterImage image, BrokerId broker) => Unregister(image, broker, isRunning: false);

    /// <param name="isRunning">The registered process runs, even if it is fenced.</param>
    public static Plan Register(ClusterImage image, BrokerWish wish, ProcessIncarnation? seen, bool isRunning)
    {
        BrokerRegistered details = wish.Details;
        if (!wish.Cluster.IsEmpty && wish.Cluster != image.ClusterId)
        {
            return Plan.Refuse(
                RefusalReason.WrongCluster,
                $"Broker {details.Broker} has data of cluster {wish.Cluster}; this is cluster {image.ClusterId}. "
                + "Correct its metadata.voters, or give it an empty data.dir to join this one.");
        }

        if (image.Level < details.OldestLevel || image.Level > details.NewestLevel)
        {
            return Plan.Refuse(
                RefusalReason.UnsupportedLevel,
                $"Broker {details.Broker} supports feature levels {details.OldestLevel} to {details.NewestLevel}; this "
                + $"cluster is at {image.Level}. Start it with "
                + $"{(image.Level > details.NewestLevel ? "a newer" : "an older")} version.");
        }

        if (!image.Brokers.TryGetValue(details.Broker, out BrokerRegistration? old))
        {
            return Plan.Of(details);
        }

        isRunning |= old.IsAlive;
        if (old.Incarnation != details.Incarnation && isRunning)
        {
            return Plan.Refuse(
                RefusalReason.DuplicateBroker,
                $"Broker id {details.Broker} is in use by a live broker at {old.Peer} with another data directory "
                + $"(incarnation {old.Incarnation}, not {details.Incarnation}): start this one with another broker.id, "
                + "or stop that broker first to replace it.");
        }

        if (isRunning && old.Process != details.Process && seen == old.Process)
        {
            return Plan.Refuse(
                RefusalReason.DuplicateBroker,
                $"Broker {details.Broker} is already running at {old.Peer}, on this data directory or a copy of it "
                + $"(incarnation {details.Incarnation}): stop that process first, or delete this directory and start "
                + "with another broker.id.");
        }

        return old.IsAlive && IsSame(old.Details, details) ? Plan.Nothing : Plan.Of(details);
    }

    /// <param name="isRunning">The registered process runs, even if it is fenced.</param>
    public static Plan Unregister(ClusterImage image, BrokerId broker, bool isRunning)
    {
        if (!image.Brokers.ContainsKey(broker))
        {
            return Plan.Refuse(RefusalReason.UnknownBroker, $"Broker {broker} is not registered.");
        }

        int replicas = image.Topics.Values.Sum(topic => topic.Partitions.Count(each => each.Replicas.Contains(broker)));
        if (replicas > 0)
        {
            return Plan.Refuse(
                RefusalReason.InvalidRequest,
                $"Broker {broker} still has {replicas} replica(s). Drain it or reassign its partitions first.");
        }

        return isRunning || image.IsAlive(broker)
            ? Plan.Refuse(RefusalReason.InvalidRequest, $"Broker {broker} is running. Stop it first.")
            : Plan.Of(new BrokerUnregistered(broker));
    }

    private static bool IsSame(BrokerRegistered left, BrokerRegistered right) =>
        left with { Listeners = [] } == right with { Listeners = [] } && left.Listeners.SequenceEqual(right.Listeners);
}
