using Broker.Model;
using Broker.Tiering.Backups;

namespace Broker.Simulation.Worlds.Disasters.Applications;

/// <summary>What the manual promises about the records from before a disaster.</summary>
/// <param name="Cluster">The cluster that runs now.</param>
/// <param name="Points">The backup points from which it comes.</param>
internal sealed record Remains(ClusterId Cluster, params BackupPoint[] Points)
{
    /// <summary>After <c>broker recover</c>, whether a record was on a survivor's disk.</summary>
    public Predicate<Message>? Survived { get; init; }

    /// <summary>No transaction may be split.</summary>
    public bool IsAtomic => Survived is null && Array.TrueForAll(Points, point => point.IsComplete);

    /// <summary>What a partition has acknowledged before this time must be kept.</summary>
    public DateTimeOffset CutOf(PartitionId partition) => Points
        .Select(point => point.Carried.GetValueOrDefault(partition, point.Time))
        .DefaultIfEmpty(Survived is null ? DateTimeOffset.MaxValue : DateTimeOffset.MinValue)
        .Min();
}
