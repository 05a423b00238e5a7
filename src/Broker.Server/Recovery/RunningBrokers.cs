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
    /// <returns>Ascending. A survivor that has been started presents the cluster id of its recovery.</returns>
    /// <exception cref="RefusedByClusterException">A process at a broker's address cannot be identified.</exception>
    public static async Task<PeerIdentity[]> FindAsync(
        ClusterImage image, BrokerOptions options, BrokerEnvironment environment, CancellationToken cancellation)
    {
        Random random = environment.Random;
        IPeerNetwork network =
            TlsPeerNetwork.Over(environment.PeerNetwork, options, environment.Time, environment.Loggers);
        var incarnation = Incarnation.New(random);
        PeerAdmission? admission = null;
        bool mayBeUnknown = false;
        if (options.Security.ChallengesPeers)
        {
            ILogger logger = environment.Loggers.CreateLogger("Broker.Security");
            PeerKeys keys = new(options.Security, environment.Time, logger);
            mayBeUnknown = keys.IsEmpty && options.MetadataVoters.All(voter => voter.Id != options.Id);
            admission = new PeerAdmission(options, keys, _ => null);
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
            .Select(peer => ProbeAsync(mesh, peer.Address, mayBeUnknown, cancellation))];
        await Waiting.AllAsync(probes);
        SortedList<BrokerId, PeerIdentity> running = [];
        foreach (Task<PeerIdentity?> probe in probes)
        {
            // An empty replacement may already have the cluster's id, but it has another incarnation.
            if (await probe is { } peer && (peer.Cluster == image.ClusterId || peer.Cluster.Supersedes(image.ClusterId))
                && image.Brokers.GetValueOrDefault(peer.Broker)?.Incarnation == peer.Incarnation)
            {
                running[peer.Broker] = peer;
            }
        }

        return [.. running.Values];
    }

    /// <param name="mayBeUnknown">Without a shared key, an empty replacement rejects a broker that is no voter.</param>
    private static async Task<PeerIdentity?> ProbeAsync(
        PeerMesh mesh, HostAndPort address, bool mayBeUnknown, CancellationToken token)
    {
        try
        {
            (PeerIdentity peer, Stream stream) = await mesh.OpenStreamAsync(address, token);
            await stream.DisposeAsync();
            return peer;
        }
        catch (PeerConnectionException e) when (e.RefusedBy is { } peer)
        {
            // For example, it is still starting, or it is a survivor that waits for this one.
            return peer;
        }
        catch (PeerConnectionException e) when (e.Error == PeerConnectionError.Protocol && !mayBeUnknown)
        {
            throw new RefusedByClusterException(
                $"Nothing was changed, because the process at {address} may be a broker with its data: {e.Message}. "
                + "Correct this broker's peer secret or certificate, or stop that process.");
        }
        catch (PeerConnectionException)
        {
            return null;
        }
    }
}
