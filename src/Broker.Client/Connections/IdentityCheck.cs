using Broker.Client.Metadata;
using Broker.Client.Telemetry;
using Broker.Model;
using Broker.Protocol;
using Broker.Protocol.Messages;
using Microsoft.Extensions.Logging;

namespace Broker.Client.Connections;

/// <summary>
/// Checks that a connection leads to the expected cluster and broker: with ApiVersions 5 (KIP-1242), or else with the
/// broker's metadata. It runs after the login, because Apache Kafka ignores the ids before it. Thread-safe.
/// </summary>
internal sealed class IdentityCheck(ClientOptions options, ClusterIdentity cluster, MetadataCache metadata)
{
    public const short FirstVersion = 5;
    private static readonly TimeSpan WarningInterval = TimeSpan.FromMinutes(1);

    private readonly ILogger _log = options.CreateLogger();
    private long _nextWarning = long.MinValue;

    /// <param name="anyBroker">Only the cluster has to match.</param>
    public bool IsNeeded(BrokerConnection connection, bool anyBroker) => cluster.Id is not { } id
        ? options.Lineage is not null
        : connection.ClusterId != id
            || (!anyBroker && cluster.BrokerAt(connection.Address) is var broker
                && broker != BrokerId.None && broker != connection.BrokerId);

    /// <exception cref="UnreachableException">The connection leads elsewhere, or has failed.</exception>
    public async Task RunAsync(BrokerConnection connection, bool anyBroker, CancellationToken token)
    {
        if (cluster.Id is null && options.Lineage is not null)
            await AdoptIfOfLineageAsync(connection, token).ConfigureAwait(false);
        if (cluster.Id is not { } id)
            return;
        HostAndPort address = connection.Address;
        BrokerId broker = anyBroker ? BrokerId.None : cluster.BrokerAt(address);
        TimeSpan timeout = connection.HasRequestsInFlight ? options.RequestTimeout : options.ConnectTimeout;
        bool isExpected;
        if (broker != BrokerId.None && connection.Supports(ApiKey.ApiVersions)
            && connection.VersionOf(ApiKey.ApiVersions) >= FirstVersion)
        {
            ApiVersionsRequest request = VersionTable.Request();
            (request.ClusterId, request.NodeId) = (id, broker);
            ApiVersionsResponse response = await connection.SendAsync(request, timeout, token).ConfigureAwait(false);
            isExpected = response.ErrorCode == ErrorCode.None;
        }
        else
        {
            MetadataResponse response = await connection
                .SendAsync(MetadataCache.Request([], mayCreate: false), timeout, token).ConfigureAwait(false);
            if (response.ClusterId != id)
            {
                Kinship? kinship = response.ClusterId is not null && options.BootstrapServers.Contains(address)
                    ? await RecordOtherAsync(connection, timeout, token).ConfigureAwait(false)
                    : null;
                string remedy = kinship switch
                {
                    Kinship.Copy => ", and is a copy that has not succeeded it; restart the client to move there",
                    Kinship.Unrelated when options is { ClusterId: null, Lineage: null } =>
                        ", and has other data; if it has replaced that cluster, restart the client",
                    _ => "",
                };
                throw Misrouted($"{address} belongs to cluster {response.ClusterId}, not to cluster {id}{remedy}");
            }

            // Such a broker does not report its id, but it knows which broker has registered this address.
            BrokerId[] registered = [.. response.Brokers
                .Where(each => new HostAndPort(each.Host, each.Port) == address).Select(each => each.NodeId)];
            isExpected = broker == BrokerId.None || registered.Length == 0 || registered.Contains(broker);
        }

        if (!isExpected)
            throw Misrouted($"{address} does not lead to broker {broker} of cluster {id}");
        (connection.ClusterId, connection.BrokerId) = (id, broker);
        cluster.RecordContact();
    }

    /// <summary>Whether the cluster confirms that none of its live brokers has this address.</summary>
    public async Task<bool> IsVacatedAsync(HostAndPort address, CancellationToken token)
    {
        try
        {
            return cluster.Id is not null
                && await metadata.AskAnyAsync(new DescribeClusterRequest(), token).Observed()
                    .WaitAsync(options.ConnectTimeout, options.Clock, token).ConfigureAwait(false)
                    is { ErrorCode: ErrorCode.None } live
                && live.Brokers.All(each => new HostAndPort(each.Host, each.Port) != address);
        }
        catch (Exception e) when (e is UnreachableException or RequestException or TimeoutException)
        {
            return false;
        }
    }

    /// <summary>Whether a broker of the cluster responds, either to the request or on a new connection.</summary>
    public async Task<bool> IsAliveAsync(Task request, CancellationToken token)
    {
        ConnectionPool pool = metadata.CreatePool();
        await using var disposal = pool.ConfigureAwait(false);
        IEnumerable<Task> checks = cluster.Addresses().Select(each => pool.GetForLookupAsync(each, token).Observed());
        await foreach (Task check in Task.WhenEach(checks).ConfigureAwait(false))
        {
            if (check.IsCompletedSuccessfully)
                return true;
        }

        token.ThrowIfCancellationRequested();
        return request.IsCompletedSuccessfully;
    }

    private async Task AdoptIfOfLineageAsync(BrokerConnection connection, CancellationToken token)
    {
        MetadataResponse response = await connection
            .SendAsync(MetadataCache.Request([], mayCreate: false), options.ConnectTimeout, token)
            .ConfigureAwait(false);
        if (response.Lineage != options.Lineage)
        {
            throw Misrouted(
                $"{connection.Address} has lineage '{response.Lineage}', but Lineage is '{options.Lineage}'");
        }

        cluster.Accept(response);
    }

    private async Task<Kinship> RecordOtherAsync(BrokerConnection connection, TimeSpan timeout, CancellationToken token)
    {
        ClusterSnapshot known = metadata.Current;
        MetadataRequest request = MetadataCache.Request(known.Topics.Keys, mayCreate: false);
        MetadataResponse other = await connection.SendAsync(request, timeout, token).ConfigureAwait(false);
        bool shares = other.Topics.Any(each => !each.TopicId.IsEmpty && each.TopicId == known.IdOf(each.Name ?? ""));
        return cluster.RecordOther(connection.Address, other, shares);
    }

    private UnreachableException Misrouted(string cause)
    {
        if (Deadlines.HasPassed(options, Volatile.Read(ref _nextWarning)))
        {
            Volatile.Write(ref _nextWarning, Deadlines.After(options, WarningInterval));
            _log.Misrouted(cause);
        }

        return new UnreachableException(cause);
    }
}
