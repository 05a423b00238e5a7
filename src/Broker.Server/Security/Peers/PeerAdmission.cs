using Broker.Metadata;
using Broker.Model;
using Broker.Replication;
using Broker.Server.Configuration;

namespace Broker.Server.Security.Peers;

/// <summary>
/// Admits brokers that prove a key. Until a secret is required it also admits known brokers without one, so that a
/// cluster can be secured by rolling restarts. Their identity is only claimed, which is why health warns. Thread-safe.
/// </summary>
/// <param name="sessionWith">The process that this broker is connected to under a broker id.</param>
internal sealed class PeerAdmission(BrokerOptions options, PeerKeys keys, Func<BrokerId, PeerIdentity?> sessionWith)
    : IPeerAuthenticator
{
    private const int MaxRelayed = 10_000;

    private readonly Lock _gate = new();
    private readonly SortedDictionary<BrokerId, PeerProof> _lastProofs = [];
    private readonly SortedSet<BrokerId> _relayed = [];
    private ClusterImage _image = ClusterImage.Empty;
    private long _rejections;

    public bool RequiresProof => options.Security.RequiresPeerSecret;

    public long Rejections => Volatile.Read(ref _rejections);

    public IReadOnlyList<byte[]> GetKeys() => keys.Current();

    public byte[] NewNonce(int length) => PeerKeys.NewNonce(length);

    public void Follow(ClusterImage image)
    {
        lock (_gate)
        {
            _relayed.RemoveWhere(id => _image.Brokers.ContainsKey(id) && !image.Brokers.ContainsKey(id));
            _image = image;
        }
    }

    /// <summary>
    /// An admitted broker is connected to this member. The local image may be too old to list it, and can be updated
    /// only through it if it leads the metadata quorum.
    /// </summary>
    public void Relay(BrokerId broker)
    {
        lock (_gate)
        {
            if (_relayed.Count < MaxRelayed)
                _relayed.Add(broker);
        }
    }

    public string? Admit(PeerIdentity self, PeerIdentity peer, PeerProof proof)
    {
        lock (_gate)
        {
            if (proof == PeerProof.Verified || (!RequiresProof && IsKnown(self, peer, proof)))
            {
                if (peer.Broker != self.Broker)
                    _lastProofs[peer.Broker] = proof;
                return null;
            }

            _rejections++;
        }

        return RequiresProof
            ? $"peer authentication failed: broker {peer.Broker} does not have the peer.secret of broker "
                + $"{self.Broker}. To secure a running cluster, first restart all with peer.secret.migration=true"
            : $"peer authentication failed: broker {peer.Broker} is new or has a new data directory, and shares no "
                + $"credentials with broker {self.Broker}. Give all brokers the same peer.secret, or the same "
                + "sasl.bootstrap.user and password";
    }

    private bool IsKnown(PeerIdentity self, PeerIdentity peer, PeerProof proof)
    {
        // A command on this broker's host has read the incarnation from the data directory.
        if (peer.Broker == self.Broker)
            return peer.Incarnation == self.Incarnation;

        BrokerRegistration? registered = _image.Brokers.GetValueOrDefault(peer.Broker);
        if (registered?.Incarnation == peer.Incarnation)
            return true;

        bool isMember = registered is not null || _relayed.Contains(peer.Broker)
            || options.MetadataVoters.Any(voter => voter.Id == peer.Broker);
        bool isInUse = sessionWith(peer.Broker) is { } running && running.Incarnation != peer.Incarnation;
        return isMember && !isInUse && proof >= ExpectedOfNewDisk(self, peer);
    }

    // A broker on a replaced disk keeps its config, so it must give as strong a proof as before.
    private PeerProof ExpectedOfNewDisk(PeerIdentity self, PeerIdentity peer)
    {
        if (_image.ClusterId.IsEmpty)
        {
            // Bootstrapping and loading the metadata need the voters. An empty disk can wait for the latter.
            bool canWait = !self.Cluster.IsEmpty && peer.Cluster.IsEmpty;
            return !canWait ? PeerProof.None : keys.IsEmpty ? PeerProof.Unverified : PeerProof.Verified;
        }

        if (_lastProofs.TryGetValue(peer.Broker, out PeerProof last))
            return last;
        return _relayed.Contains(peer.Broker) ? PeerProof.None : _lastProofs.Values.DefaultIfEmpty().Max();
    }
}
