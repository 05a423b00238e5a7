using Broker.Model;
using Broker.Replication;

namespace Broker.Server.Controller.Membership;

/// <summary>What this broker's links show about itself and its peers, beyond the metadata. Any thread.</summary>
internal interface IReachability
{
    /// <summary>No metadata leader has responded for a broker session, so the image may be stale.</summary>
    bool IsCutOff { get; }

    /// <summary>
    /// This broker is cut off, and most voters are silent or most brokers are unreachable by any route.
    /// </summary>
    bool MayMissChanges { get; }

    /// <inheritdoc cref="IClusterView.BeyondSplit"/>
    IReadOnlyList<BrokerId> BeyondSplit { get; }

    /// <inheritdoc cref="IClusterView.IsInMinority"/>
    bool IsInMinority { get; }

    /// <inheritdoc cref="IClusterView.IsUnreachable"/>
    bool IsUnreachable(BrokerId peer);

    /// <summary>Whether the peer's process exited while this one was connected to it and not paused.</summary>
    bool SawExit(BrokerId peer);

    /// <summary>Whether the connection that this broker dialled to the peer works.</summary>
    bool CanDial(BrokerId peer);

    /// <inheritdoc cref="PeerLinkState.HasStopped"/>
    bool HasStopped(BrokerId peer);

    /// <summary>Whether the process responds through another broker.</summary>
    bool IsRelayed(BrokerId broker, ProcessIncarnation process);

    /// <summary>Whether the process responds through another broker, or reports on a connection of its own.</summary>
    bool IsHeard(BrokerId broker, ProcessIncarnation process);

    /// <summary>Whether the process runs, and has asked to be fenced because of its disk or its links.</summary>
    bool IsImpaired(BrokerId broker, ProcessIncarnation process);
}
