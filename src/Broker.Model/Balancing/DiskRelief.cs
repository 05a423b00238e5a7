namespace Broker.Model.Balancing;

/// <summary>Moves replicas off the disks above the threshold, the fullest disk first.</summary>
internal static class DiskRelief
{
    public static void Run(ReplicaLayout layout)
    {
        foreach (PlannedBroker broker in Overfull(layout).OrderByDescending(broker => broker.Usage).ToList())
            Relieve(layout, broker);
    }

    /// <summary>The brokers that have replicas on a disk above the threshold.</summary>
    public static IEnumerable<PlannedBroker> Overfull(ReplicaLayout layout) =>
        layout.Active.Where(broker => broker.Usage > layout.Limits.DiskThreshold && broker.Replicas > 0);

    private static void Relieve(ReplicaLayout layout, PlannedBroker from)
    {
        string explanation = $"The disk of broker {from.Id} is {Math.Round(100 * from.Usage)}% full.";
        long target = (long)(layout.Limits.DiskTarget * from.Capacity);
        List<PlannedPartition> left = [.. from.Partitions.Where(each => each.Spec.Mobility != Mobility.Fixed)];
        while (from.Used > target && left.Count > 0)
        {
            // The smallest one that suffices, or else the largest.
            int at = Math.Min(PlannedPartition.FirstOfAtLeast(left, from.Used - target), left.Count - 1);
            PlannedPartition partition = left[at];
            left.RemoveAt(at);
            IEnumerable<PlannedBroker> candidates = layout.Active.Where(
                to => ReplicaLayout.CanMove(partition, from, to, layout.Limits.ReliefCeiling));
            if (Evacuation.Destination(layout, partition, from, candidates) is { } destination)
                layout.Move(partition, from, destination, MoveReason.Disk, explanation);
        }
    }
}
