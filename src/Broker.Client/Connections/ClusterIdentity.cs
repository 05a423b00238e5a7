using Broker.Client.Telemetry;
using Broker.Model;
using Broker.Protocol;
using Broker.Protocol.Messages;
using Microsoft.Extensions.Logging;

namespace Broker.Client.Connections;

/// <summary>
/// The cluster that a client belongs to, and the broker that it expects at each address. Decides when another cluster
/// at the bootstrap addresses has replaced it. Thread-safe; calls nothing while it holds its lock.
/// </summary>
internal sealed class ClusterIdentity(ClientOptions options)
{
    private readonly Lock _lock = new();
    private readonly ILogger _log = options.CreateLogger();
    private readonly HashSet<HostAndPort> _bootstrap = [.. options.BootstrapServers];
    private readonly Dictionary<HostAndPort, Sighting> _others = [];
    private readonly Dictionary<HostAndPort, BrokerId> _brokers = [];
    private volatile string? _id = options.ClusterId;
    private Ancestry _ancestry = new(options.ClusterId, null, null, 0, null);

    /// <summary>Null until a broker has reported it.</summary>
    public string? Id => _id;

    /// <summary><see cref="BrokerId.None"/> unless exactly one broker advertises the address.</summary>
    public BrokerId BrokerAt(HostAndPort address)
    {
        lock (_lock)
            return _brokers.GetValueOrDefault(address, BrokerId.None);
    }

    public HostAndPort[] Addresses()
    {
        lock (_lock)
            return [.. _brokers.Keys.Union(_bootstrap)];
    }

    public bool HasSeenOther(long since)
    {
        lock (_lock)
            return _others.Values.Any(each => each.At >= since && each.Cluster != _id);
    }

    /// <summary>Whether another site has taken over, so that no broker of this cluster may be used any more.</summary>
    public bool HasSeenNewSite(long since)
    {
        lock (_lock)
        {
            return _others.Values.Any(
                each => each.At >= since && each is { Kinship: Kinship.Successor, Ancestry.Site: not null }
                    && each.Ancestry.Generation > _ancestry.Generation);
        }
    }

    /// <summary>Records the brokers that a response names. False if it comes from another cluster.</summary>
    public bool Accept(IResponse response)
    {
        lock (_lock)
        {
            switch (response)
            {
                case MetadataResponse metadata:
                    if ((_id ??= metadata.ClusterId) != metadata.ClusterId)
                        return false;
                    _ancestry = Ancestry.Of(metadata);
                    Replace(metadata.Brokers.Select(each => (each.NodeId, new HostAndPort(each.Host, each.Port))));
                    break;
                case DescribeClusterResponse { ErrorCode: ErrorCode.None } cluster:
                    Replace(cluster.Brokers.Select(each => (each.BrokerId, new HostAndPort(each.Host, each.Port))));
                    break;
                case FindCoordinatorResponse found:
                    foreach (var each in found.Coordinators.Where(each => each.ErrorCode == ErrorCode.None))
                        Expect(each.NodeId, new HostAndPort(each.Host, each.Port));
                    break;
            }

            RecordContact();
            return true;
        }
    }

    /// <summary>Records that a broker of this cluster has responded, which ends an outage.</summary>
    public void RecordContact()
    {
        lock (_lock)
            _others.Clear();
    }

    public void Expect(BrokerId broker, HostAndPort address)
    {
        lock (_lock)
        {
            if (_brokers.GetValueOrDefault(address, broker) != BrokerId.None)
                _brokers[address] = broker;
        }
    }

    /// <summary>Records that a bootstrap address leads to another cluster.</summary>
    /// <param name="sharesTopics">It has a topic id of this cluster.</param>
    public Kinship RecordOther(HostAndPort address, MetadataResponse other, bool sharesTopics)
    {
        long now = options.Clock.GetTimestamp();
        var ancestry = Ancestry.Of(other);
        lock (_lock)
        {
            Kinship kinship = _ancestry.Relate(ancestry, sharesTopics);
            _others[address] = new Sighting(address, ancestry, kinship, now);
            return kinship;
        }
    }

    /// <summary>Switches to a successor, if there is one. Returns whether the id has changed.</summary>
    /// <param name="missing">The id of the cluster, none of whose brokers has responded to a request.</param>
    /// <param name="since">When that request began.</param>
    /// <exception cref="RequestException">The pinned id has been wrong from the start.</exception>
    public bool TryFollow(string? missing, long since)
    {
        string? next;
        lock (_lock)
        {
            if (_id != missing)
                return true;
            Sighting[] seen = [.. _others.Values.Where(each => each.At >= since && each.Cluster != missing)];
            if (options.ClusterId is not null && _brokers.Count == 0 && seen.Length == _bootstrap.Count)
            {
                throw new RequestException(
                    ErrorCode.InconsistentClusterId,
                    $"{seen[0].Address} belongs to cluster {seen[0].Cluster}, but ClusterId is '{missing}'",
                    "correct ClusterId or the bootstrap servers");
            }

            if (options.ClusterId is not null)
                return false;
            Sighting? successor =
                seen.Where(each => each.Kinship == Kinship.Successor).MaxBy(each => each.Ancestry.Generation);
            if (successor is null)
                return false;
            (_id, _ancestry) = (next = successor.Cluster, successor.Ancestry);
            _others.Clear();
        }

        _log.ClusterReplaced(missing, next);
        return true;
    }

    private void Replace(IEnumerable<(BrokerId Id, HostAndPort Address)> brokers)
    {
        _brokers.Clear();
        foreach ((BrokerId id, HostAndPort address) in brokers)
            _brokers[address] = _brokers.ContainsKey(address) ? BrokerId.None : id;
    }

    private sealed record Sighting(HostAndPort Address, Ancestry Ancestry, Kinship Kinship, long At)
    {
        public string? Cluster => Ancestry.Cluster;
    }
}
