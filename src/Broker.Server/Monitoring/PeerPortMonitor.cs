using Broker.Server.Configuration;
using Broker.Server.Configuration.Authentication;
using Broker.Server.Health;
using Broker.Server.Security.Peers;
using Microsoft.Extensions.Logging;

namespace Broker.Server.Monitoring;

/// <summary>Reports a secured broker whose peer port does not require authentication yet.</summary>
internal static partial class PeerPortMonitor
{
    private const string Open = "The peer port does not require authentication, so a caller that poses as a known "
        + "broker bypasses SASL and ACLs. Set peer.secret or use TLS between brokers, and then remove the migration "
        + "setting; see docs/operate/security.md.";

    /// <summary>Whether the port is open, and the configuration does not state that the network is trusted.</summary>
    public static bool IsReported(BrokerOptions options) =>
        options.Security is { RequiresPeerTls: false, RequiresPeerSecret: false }
            and ({ ChallengesPeers: true } or { IsMigratingPeers: true })
        && !InsecurePorts.IsAllowed(options, InsecurePorts.Peer);

    /// <param name="admission">Null with mutual TLS, and on a broker without any authentication.</param>
    public static void Register(
        BrokerOptions options, PeerAdmission? admission, HealthConditions health, BrokerMeter meter, ILogger logger)
    {
        bool isOpen = IsReported(options);
        Severity severity = AddressDefaults.IsLoopback(options.PeerBind.Host) ? Severity.Note : Severity.Warning;
        health.AddOwn("peer_port_open", severity, () => isOpen ? Open : null);
        meter.Gauge(
            "broker.peer.port.open", null, "1 if a secured broker still admits known peers without credentials.",
            () => isOpen ? 1 : 0);
        meter.Counter(
            "broker.peer.authentication.failures", "Peer connections rejected for missing or wrong credentials.",
            () => admission?.Rejections ?? 0);
        if (isOpen)
            LogOpen(logger);
    }

    [LoggerMessage(2763, LogLevel.Warning, Open)]
    private static partial void LogOpen(ILogger logger);
}
