using Broker.Server.Configuration;
using Broker.Server.Routing;

namespace Broker.Server.Node;

/// <summary>
/// The components that Broker.Tiering uses. The broker has registered, and has opened no replica yet.
/// </summary>
internal sealed record TieringHost(
    BrokerOptions Options,
    BrokerEnvironment Environment,
    NodeParts Parts,
    NodeControl Control,
    NodeReplicas Replicas,
    NodeWork Work);

/// <summary>Tiered storage and backup in one run of a broker. They stop with <see cref="TieringHost.Work"/>.</summary>
internal interface ITiering
{
    /// <summary>Called once the replicas are open and the services exist.</summary>
    void Serve(NodeServices services, IRouter router);
}

/// <summary>Lets Broker.Tiering register itself in an environment.</summary>
internal static class TieringHook
{
    public static BrokerEnvironment WithTieringStarter(
        this BrokerEnvironment environment, Func<TieringHost, ITiering> start) => environment with { Tiering = start };

    /// <summary>Null in an environment without Broker.Tiering.</summary>
    public static Func<TieringHost, ITiering>? TieringStarter(this BrokerEnvironment environment) =>
        (Func<TieringHost, ITiering>?)environment.Tiering;
}
