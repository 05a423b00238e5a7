using Broker.Metadata;
using Broker.Model;
using Broker.Replication;
using Broker.Server.Configuration;
using Broker.Server.Security.Peers;
using Broker.Server.Security.Tls;
using Microsoft.Extensions.Logging;

namespace Broker.Server.Recovery;

/// <summary>Finds the brokers of an image that still run on the data directories they registered with.</summary>
internal static class RunningBrokers
{
    public static async Task<IReadOnlyList<BrokerId>> FindAsync(
        ClusterImage image, BrokerOptions options, BrokerEnvironment environment, CancellationToken cancellation)
    {
        Random random = environment.Random;
        IPeerNetwork network =
            TlsPeerNetwork.Over(environment.PeerNetwork, options, environment.Time, environment.Loggers);
        var incarnation = Incarnation.New(random);
        PeerAdmission? admission = null;
        if (options.Security.ChallengesPeers)
        {
            ILogger logger = environment.Loggers.CreateLogger("Broker.Security");
            admission = new PeerAdmission(options, new PeerKeys(options.Security, environment.Time, logger), _ => null);
            admission.Follow(image);

            // Without a shared key, the other brokers recognize this one by its data directory.
            incarnation = image.Brokers.GetValueOrDefault(options.Id)?.Incarnation ?? incarnation;
        }

        await using var mesh = new PeerMesh(
            new PeerIdentity(ClusterId.Empty, options.Id, incarnation, ProcessIncarnation.New(random)),
            PeerMeshOptions.Default,
            new PeerMeshEnvironment(network, environment.Time, random, environment.Loggers)
            {
                Authenticator = admission,
            });
        Task<PeerIdentity?>[] probes = [.. options.MetadataVoters.Select(voter => (voter.Id, voter.Address))
            .Union(image.Brokers.Values.Select(broker => (broker.Id, Address: broker.Peer)))
            .Where(peer => peer.Id != options.Id)
            .Select(peer => ProbeAsync(mesh, peer.Address, cancellation))];
        SortedSet<BrokerId> running = [];
        foreach (Task<PeerIdentity?> probe in probes)
        {
            if (await probe is { } peer && peer.Cluster == image.ClusterId
                && image.Brokers.GetValueOrDefault(peer.Broker)?.Incarnation == peer.Incarnation)
            {
                running.Add(peer.Broker);
            }
        }

        return [.. running];
    }

    private static async Task<PeerIdentity?> ProbeAsync(PeerMesh mesh, HostAndPort address, CancellationToken token)
    {
        try
        {
            (PeerIdentity peer, Stream stream) = await mesh.OpenStreamAsync(address, token);
            await stream.DisposeAsync();
            return peer;
        }
        catch (PeerConnectionException)
        {
            return null;
        }
    }
}
