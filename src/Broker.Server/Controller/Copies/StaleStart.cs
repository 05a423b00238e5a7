using Broker.Metadata;
using Broker.Model;

namespace Broker.Server.Controller.Copies;

/// <summary>What decides whether a process may serve without registering. Pure.</summary>
/// <param name="Self">The registration that the process requests.</param>
/// <param name="MinIndex">The newest index that the broker or a peer is known to have had; null if unknown.</param>
/// <param name="Reached">The peers with two-way links.</param>
internal sealed record StaleStart(
    ClusterImage Image, BrokerRegistered Self, long? MinIndex, IReadOnlyCollection<BrokerId> Reached)
{
    /// <summary>A peer is connected to another process with a copy of this data directory.</summary>
    public bool HasTwin { get; init; }

    /// <summary>The image is below <see cref="FeatureLevel.Floor"/>, and the upgrade may be a rolling one.</summary>
    public bool MayHaveOldPeers { get; init; }

    public bool IsExpired { get; init; }

    /// <summary>Why the broker must wait for the quorum; null if it may serve.</summary>
    public string? Obstacle =>
        MinIndex is null ? "it has no copy of the metadata"
        : Image.Index < MinIndex ? "its copy of the metadata is incomplete, and no peer has sent a newer one"
        : Image.Brokers.GetValueOrDefault(Self.Broker) is not { } known || known.Incarnation != Self.Incarnation
            ? "its data directory is not the registered one"
        : known.Peer != Self.Peer || !known.Listeners.ToHashSet().SetEquals(Self.Listeners)
            ? "its advertised addresses are not the registered ones"
        : HasTwin ? "another process is running with a copy of its data directory"
        : MayHaveOldPeers ? "a broker with an older release may be running"
        : IsExpired ? "its metadata may lack revocations for longer than metadata.max.staleness.ms allows"
        : !CanServe(Image, [Self.Broker, .. Reached]) ? "it reaches no majority of any partition's replicas"
        : null;

    /// <summary>Whether these brokers alone are the majority of some partition.</summary>
    public static bool CanServe(ClusterImage image, BrokerId[] brokers)
    {
        // During a reassignment, the image does not show which of the two sets votes.
        return image.Topics.Values.Any(
            topic => topic.Partitions.Any(each => IsMajority(each.Original) || IsMajority(each.Target)));

        bool IsMajority(IReadOnlyCollection<BrokerId> replicas) =>
            2 * replicas.Count(brokers.Contains) > replicas.Count;
    }
}
