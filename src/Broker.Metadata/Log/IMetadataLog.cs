using Broker.Model;

namespace Broker.Metadata;

/// <summary>
/// The replicated log of metadata records, one per broker: on a voter the quorum itself, elsewhere a follower of it.
/// All members may be called from any thread.
/// </summary>
internal interface IMetadataLog
{
    /// <summary>
    /// The leader as known here. This broker appears in it as the leader only once its own image holds everything that
    /// was committed before its term.
    /// </summary>
    MetadataLeadership Leadership { get; }

    /// <summary>
    /// Why no leader is known here, as a short phrase that names no address. Null if a leader is known, or if the cause
    /// is not.
    /// </summary>
    string? Obstacle => null;

    /// <summary>How long after its successor's election a leader that is cut off may still act as one.</summary>
    TimeSpan LeaderOverlap => TimeSpan.FromSeconds(1);

    /// <summary>The image after the last entry applied here.</summary>
    ClusterImage Image { get; }

    /// <summary>
    /// Commits the records as one atomic entry if this broker still leads in <paramref name="term"/> and they apply to
    /// its image. Completes when the entry is applied here. Proposals are taken one at a time, in order of arrival.
    /// Cancelling, like a loss of leadership, leaves the outcome <see cref="ProposeStatus.Unknown"/>.
    /// </summary>
    ValueTask<ProposeOutcome> ProposeAsync(
        long term, IReadOnlyList<MetadataRecord> records, CancellationToken cancellation);

    /// <summary>
    /// Linearizable read: on return <see cref="Image"/> includes everything that was committed before the call. Waits
    /// for a leader; throws <see cref="OperationCanceledException"/> when cancelled.
    /// </summary>
    ValueTask BarrierAsync(CancellationToken cancellation);

    /// <summary>Gives leadership up if it is here, so that another voter is elected. Does nothing elsewhere.</summary>
    ValueTask ResignAsync(CancellationToken cancellation);

    /// <summary>
    /// Replaces the set of brokers that should not lead, because their disks are hung or slow. If this broker is among
    /// them and the other voters form a majority, it stops leading and keeps its image current without its disk. Never
    /// blocks.
    /// </summary>
    void AvoidLeaders(IReadOnlySet<BrokerId> brokers)
    {
    }

    /// <summary>
    /// Reports that a broker's process has ended. If it led, the election need not wait for a timeout. Never blocks.
    /// </summary>
    void PeerGone(BrokerId broker)
    {
    }

    /// <summary>
    /// Replaces <see cref="Image"/> with a committed image of this cluster that was obtained without a leader, if that
    /// is newer. The log continues after it.
    /// </summary>
    void Adopt(ClusterImage image)
    {
    }

    /// <summary>
    /// Starts to tell the subscriber: first the image as it is now and the leadership, then every change, in order.
    /// Subscribers live as long as the log.
    /// </summary>
    void Subscribe(IMetadataSubscriber subscriber);
}
