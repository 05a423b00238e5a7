using System.Collections.Concurrent;
using Broker.Model;
using Broker.Replication;
using Broker.Server.Configuration;
using Broker.Server.Security.Peers;
using Microsoft.Extensions.Logging.Abstractions;

namespace Broker.Server.Tests.Security.Peers;

/// <summary>A peer port on loopback, with security settings that are separated by spaces.</summary>
internal sealed class SecuredMesh : IAsyncDisposable
{
    public const string Sasl = "listener.security.protocol.map=c:SASL_PLAINTEXT";
    public const string Password = Sasl + " sasl.bootstrap.user=admin sasl.bootstrap.password=";

    public SecuredMesh(int id, string settings)
    {
        BrokerOptions options = Load(settings);
        var random = new Random(id);
        Mesh = new PeerMesh(
            new PeerIdentity(ClusterId.Empty, new(id), Incarnation.New(random), ProcessIncarnation.New(random)),
            new() { ConnectTimeout = TimeSpan.FromMinutes(1), HandshakeTimeout = TimeSpan.FromMinutes(1) },
            new(new TcpPeerNetwork(), TimeProvider.System, random, NullLoggerFactory.Instance)
            {
                Authenticator = !options.Security.ChallengesPeers ? null : new PeerAdmission(
                    options, new(options.Security, TimeProvider.System, NullLogger.Instance), _ => null),
            });
        Mesh.AcceptStreams((_, stream) => stream.Dispose());
        Mesh.ObserveClusters((_, peer) => ObservedClusters.Enqueue(peer));
        Address = Mesh.Start(new HostAndPort("127.0.0.1", 0));
    }

    public PeerMesh Mesh { get; }

    public HostAndPort Address { get; }

    public ConcurrentQueue<ClusterId> ObservedClusters { get; } = [];

    public static BrokerOptions Load(string settings) => BrokerOptionsLoader.Load(
        "test",
        """{"broker.id": 1, "data.dir": "d", "listeners.c.bind": "a:9", "metadata.voters": "1@a:1,2@b:1,3@c:1"}""",
        [],
        [.. settings.Split(' ', StringSplitOptions.RemoveEmptyEntries).Select(setting => $"--{setting}")]);

    public ValueTask DisposeAsync() => Mesh.DisposeAsync();
}
