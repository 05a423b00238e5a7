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

    // The bootstrap addresses that a broker of this cluster has advertised, as opposed to those of a load balancer.
    private readonly HashSet<HostAndPort> _advertised = [];
    private readonly Dictionary<HostAndPort, Sighting> _others = [];
    private readonly Dictionary<HostAndPort, BrokerId> _brokers = [];

    // Includes the brokers that have stopped, which the metadata omits.
    private readonly Dictionary<BrokerId, HostAndPort> _lastAddresses = [];
    private volatile string? _id = options.ClusterId;
    private Ancestry _ancestry = new(options.ClusterId, null, null, 0, null);
    private long? _missingSince;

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
        {
            _others.Clear();
            _missingSince = null;
        }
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
        var brokers = other.Brokers.Select(each => (each.NodeId, new HostAndPort(each.Host, each.Port))).ToArray();
        var ancestry = Ancestry.Of(other);
        lock (_lock)
        {
            Kinship kinship = _ancestry.Relate(ancestry, sharesTopics);
            _others[address] = new Sighting(address, ancestry, brokers, kinship, now);
            return kinship;
        }
    }

    /// <summary>Switches to a successor, if there is one. Returns whether the id has changed.</summary>
    /// <param name="missing">The id of the cluster, none of whose brokers has responded to a request.</param>
    /// <param name="since">When that request began.</param>
    /// <exception cref="RequestException">The pinned id has been wrong from the start.</exception>
    public bool TryFollow(string? missing, long since)
    {
        long now = options.Clock.GetTimestamp();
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

            if (options.ClusterId is not null || seen.Length == 0)
                return false;
            Sighting? successor =
                seen.Where(each => each.Kinship == Kinship.Successor).MaxBy(each => each.Ancestry.Generation)
                ?? FindReplacement(seen, options.Clock.GetElapsedTime(_missingSince ??= since, now));
            if (successor is null)
                return false;
            (_id, _ancestry) = (next = successor.Cluster, successor.Ancestry);
            _others.Clear();
            _missingSince = null;
            _advertised.Clear();
            _lastAddresses.Clear();
        }

        _log.ClusterReplaced(missing, next);
        return true;
    }

    /// <summary>Finds a new cluster with other data, such as a recreated one for development.</summary>
    private Sighting? FindReplacement(Sighting[] seen, TimeSpan outage)
    {
        if (options.Lineage is not null || options.HasSafeDefaults || _ancestry.Site is not null)
            return null;
        var clusters = seen.GroupBy(each => each.Cluster)
            .Where(same => same.All(each => each.Kinship == Kinship.Unrelated))
            .OrderByDescending(each => each.Count()).ToArray();

        // A cluster that has merely reused an address must not get the records during a restart of this one.
        return (clusters.FirstOrDefault(HasTakenAddresses)
            ?? (outage >= options.RequestTimeout ? clusters.FirstOrDefault() : null))?.First();
    }

    private bool HasTakenAddresses(IEnumerable<Sighting> seen) => seen.Any(IsRecreated)
        || seen.Any(each => 2 * each.Brokers.Count(broker => _brokers.ContainsKey(broker.Address)) > _brokers.Count)
        || 2 * seen.Count(each => !_advertised.Contains(each.Address)) >= _bootstrap.Count;

    private bool IsRecreated(Sighting other) => other.Brokers.Length > 0
        && other.Brokers.All(broker => _lastAddresses.GetValueOrDefault(broker.Id) == broker.Address);

    private void Replace(IEnumerable<(BrokerId Id, HostAndPort Address)> brokers)
    {
        _brokers.Clear();
        foreach ((BrokerId id, HostAndPort address) in brokers)
        {
            _brokers[address] = _brokers.ContainsKey(address) ? BrokerId.None : id;
            _lastAddresses[id] = address;
        }

        _advertised.UnionWith(_bootstrap.Where(_brokers.ContainsKey));
    }

    private sealed record Sighting(
        HostAndPort Address, Ancestry Ancestry, (BrokerId Id, HostAndPort Address)[] Brokers, Kinship Kinship, long At)
    {
        public string? Cluster => Ancestry.Cluster;
    }
}
