using Broker.Metadata;
using Broker.Server.Controller.Copies;
using Broker.Server.Health;
using Broker.Server.Partitions.Reading;
using Broker.Server.Recovery.Rollbacks;
using Broker.Storage;

namespace Broker.Server.Node;

/// <summary>The components that exist once a broker has opened its metadata log.</summary>
internal sealed record NodeParts(
    NodeIdentity Identity,
    DataDirectory Directory,
    NodeStorage Storage,
    NodePeers Peers,
    NodeListeners Listeners,
    IMetadataLog Log,
    NodeMetrics Metrics,
    HealthConditions Health,
    ClockSync Clock)
{
    public required NodeExtensions Extensions { get; init; }

    public required NodeFailures Failures { get; init; }

    public required RollbackGuard Rollbacks { get; init; }

    public required SurvivorService Survivor { get; init; }

    public required ImageCopy Copy { get; init; }

    public required FeatureFloor Floor { get; init; }

    /// <summary>The disk loop for the small files in the data directory's root.</summary>
    public required DiskReads StateFiles { get; init; }
}
