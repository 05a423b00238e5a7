using Broker.Model;

namespace Broker.Server.Controller.Liveness;

/// <summary>Why a broker cannot serve clients.</summary>
internal enum Isolation
{
    None,

    /// <summary>It reaches no metadata leader, and most brokers may be working without it.</summary>
    NoMajority,

    /// <summary>It has no two-way link, although other brokers have them, and it can dial none.</summary>
    CannotDial,

    /// <summary>Likewise, but it can dial a peer.</summary>
    CannotBeDialled,
}

/// <summary>The result of <see cref="FailureDetector.OfSelf"/>.</summary>
/// <param name="IsCutOff">No metadata leader has responded for a broker session, so the image may be stale.</param>
internal sealed record OwnVerdict(bool IsCutOff, Isolation Isolation)
{
    /// <inheritdoc cref="IClusterView.MayMissChanges"/>
    public bool MayMissChanges { get; init; }

    /// <inheritdoc cref="IClusterView.BeyondSplit"/>
    public IReadOnlyList<BrokerId> BeyondSplit { get; init; } = [];

    /// <inheritdoc cref="IClusterView.IsInMinority"/>
    public bool IsInMinority { get; init; }

    /// <summary>The cause and the remedy; null without isolation. Names no address: probes are anonymous.</summary>
    public string? Obstacle => Isolation switch
    {
        Isolation.CannotBeDialled =>
            "no other broker can connect to this one. Check peer.advertised and the firewall of its peer port",
        Isolation.CannotDial =>
            "this broker cannot connect to the others. Check its network, name resolution and firewall",
        Isolation.NoMajority =>
            "this broker reaches neither a metadata leader nor a majority of the brokers. They are down, or its "
            + "network is",
        _ => null,
    };
}
