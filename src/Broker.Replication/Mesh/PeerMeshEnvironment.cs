using System.Diagnostics.Metrics;
using Microsoft.Extensions.Logging;

namespace Broker.Replication;

/// <summary>The dependencies of a <see cref="PeerMesh"/>. The mesh locks the random source while it uses it.</summary>
internal sealed record PeerMeshEnvironment(
    IPeerNetwork Network, TimeProvider Time, Random Random, ILoggerFactory Loggers)
{
    /// <summary>Creates the meter with the given name.</summary>
    public Func<string, Meter> NewMeter { get; init; } = name => new Meter(name);

    /// <summary>Null admits every peer that the network connects.</summary>
    public IPeerAuthenticator? Authenticator { get; init; }
}
