using Broker.Model;
using Broker.Model.Balancing;

namespace Broker.Metadata;

/// <summary>Plans the records that set or clear a draining mark, and that start a drain.</summary>
internal static class DrainPlanner
{
    /// <summary>One <see cref="BrokerDraining"/>, nothing where it is marked so already, or why not.</summary>
    /// <param name="disks">What brokers tell of theirs; one that does not tell is taken to have room.</param>
    public static Plan Mark(
        ClusterImage image,
        BrokerId broker,
        bool isDraining,
        IReadOnlyDictionary<BrokerId, RoomReport> disks)
    {
        if (!image.Brokers.TryGetValue(broker, out BrokerRegistration? found))
        {
            return NotRegistered(image, broker);
        }

        if (found.IsDraining == isDraining)
        {
            return Plan.Nothing;
        }

        return isDraining && CheckRoom(image, broker, disks) is { } refusal
            ? refusal
            : Plan.Of(new BrokerDraining(broker, isDraining));
    }

    /// <summary>Marks the broker, and makes the metadata leader move its replicas. Idempotent.</summary>
    public static Plan Start(ClusterImage image, BrokerId broker, IReadOnlyDictionary<BrokerId, RoomReport> disks)
    {
        Plan marked = Mark(image, broker, isDraining: true, disks);
        var configs = image.ConfigsOf(broker).SetItem(ClusterImage.DrainStartedConfig, "true");
        return marked.Refusal is not null || image.IsDrainStarted(broker)
            ? marked
            : Plan.Of([.. marked.Records, new BrokerConfigsChanged(broker, configs)]);
    }

    internal static Refusal NotRegistered(ClusterImage image, BrokerId broker) => new(
        RefusalReason.InvalidRequest,
        $"Broker {broker} is not registered; the brokers are {string.Join(", ", image.Brokers.Keys)}.");

    internal static string GetsNone(BrokerId broker) =>
        $"Broker {broker} is being drained and accepts no new replicas: choose another, or cancel the drain (broker "
        + $"cluster decommission {broker} --cancel).";

    private static Refusal? CheckRoom(
        ClusterImage image, BrokerId leaving, IReadOnlyDictionary<BrokerId, RoomReport> disks)
    {
        ReplicaLayout layout = new ImageLayout(image, disks).Build(broker => broker.Id == leaving);
        if (layout.Active.Count == 0)
        {
            return NoRoom($"Broker {leaving} is the last live broker that accepts replicas");
        }

        List<PlannedPartition> stuck = Evacuation.Run(layout, layout.Find(leaving));
        if (stuck.Find(partition => Evacuation.IsEverywhere(layout, partition))?.Spec is { } everywhere)
        {
            return NoRoom(
                $"{NameOf(everywhere)} has replicas on {string.Join(", ", everywhere.Replicas)}, and no other live "
                + $"broker can replace broker {leaving}",
                ", or reassign that partition to fewer replicas");
        }

        return stuck is [{ Spec: var large }, ..]
            ? NoRoom(
                $"{NameOf(large)} needs {large.Bytes} bytes, and no other broker has enough disk space after the other "
                + "planned moves",
                ", or delete records")
            : null;
    }

    private static string NameOf(PartitionSpec partition) => $"{partition.Name.Topic}/{partition.Name.Partition}";

    private static Refusal NoRoom(string why, string or = "") => new(
        RefusalReason.NoRoom, $"{why}: start another broker first, or cancel another broker's drain{or}.");
}
