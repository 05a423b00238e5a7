using System.Diagnostics.Metrics;
using Microsoft.Extensions.Logging;

namespace Broker.Replication;

/// <summary>What a mesh is given from outside; the random source is only used under the mesh's own lock.</summary>
public sealed record PeerMeshEnvironment(
    IPeerNetwork Network, TimeProvider Time, Random Random, ILoggerFactory Loggers)
{
    /// <summary>Makes a meter of a name.</summary>
    public Func<string, Meter> NewMeter { get; init; } = name => new Meter(name);

    /// <summary>Null admits every peer that the network connects.</summary>
    public IPeerAuthenticator? Authenticator { get; init; }
}
