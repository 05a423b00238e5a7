using Broker.Server.Health;
using Broker.Server.Monitoring;
using Broker.Server.Network;

namespace Broker.Server.Node;

/// <summary>The extension that knows whether the broker's site is the active one.</summary>
internal interface ISiteMember
{
    /// <summary>
    /// Called with the listeners bound, before the data directory is opened. Returns once the broker may start on that
    /// directory. Until then, the host is a standby.
    /// </summary>
    Task WaitUntilActiveAsync(SiteHost host, CancellationToken stop);

    /// <summary>Called once the broker has opened its replicas. Returns once it may serve clients.</summary>
    Task WaitUntilConfirmedAsync(CancellationToken stop);
}

/// <summary>What a broker offers to its <see cref="ISiteMember"/>.</summary>
/// <param name="Health">Exported only during the wait, like <paramref name="Meter"/>.</param>
/// <param name="Report">Makes the host a standby. Its argument is why it could not take over, or null.</param>
/// <param name="Fail">Ends the broker, also after the wait.</param>
internal sealed record SiteHost(
    BrokerEnvironment Environment, ClientAccess Clients, HealthConditions Health, BrokerMeter Meter,
    HostProbe Probe, Action<string?> Report, Action<Exception> Fail);
