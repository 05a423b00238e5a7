using Broker.Client.Connections;
using Broker.Model;
using Broker.Protocol.Admin;
using Broker.Protocol.Messages;

namespace Broker.Client.Health;

/// <summary>
/// Tests the advertised address of every live broker, which only a client can do. It then sends a check to a broker
/// that has just responded, so that a hung one does not get it.
/// </summary>
internal sealed class ListenerProbe(BrokerClient client, ClusterDescription cluster, ListenerProbe.Result[] results)
{
    private static readonly TimeSpan MaxWait = TimeSpan.FromSeconds(10);

    /// <summary>How long a broker's check may wait for hung peers, whatever the request timeout.</summary>
    private static readonly TimeSpan CheckTime = TimeSpan.FromSeconds(30);

    /// <summary>The reasons, by broker id.</summary>
    public Dictionary<int, string> Unreachable =>
        results.Where(each => each.Error is not null).ToDictionary(each => each.Broker.Id.Value, each => each.Error!);

    public static async Task<ListenerProbe> RunAsync(BrokerClient client, CancellationToken token)
    {
        ClusterDescription cluster = await client.Admin.DescribeClusterAsync(token).ConfigureAwait(false);
        Result[] results = await Task.WhenAll(cluster.Brokers.Select(broker => QueryAsync(client, broker, token)))
            .ConfigureAwait(false);
        return new ListenerProbe(client, cluster, results);
    }

    public async Task<TResponse> RunAsync<TRequest, TResponse>(
        AdminOperation<TRequest, TResponse> operation, TRequest request, string failed, CancellationToken token)
        where TRequest : class
        where TResponse : class
    {
        // The controller first, because it is the least likely to be cut off from the others.
        HostAndPort[] responding = [.. results.Where(each => each.Error is null)
            .OrderBy(each => each.Broker.Id != cluster.Controller).Select(each => each.Broker.Address)];
        return await client.MetadataCache.ThroughOutageAsync(
            each => client.AdminClient.Operations.RunOnAnyAsync(
                responding.Length > 0 ? responding : client.Options.BootstrapServers,
                operation, request, failed, client.Options.RequestTimeout + CheckTime, each),
            null,
            token).ConfigureAwait(false);
    }

    private static async Task<Result> QueryAsync(BrokerClient client, BrokerDescription broker, CancellationToken token)
    {
        TimeSpan timeout = client.Options.RequestTimeout < MaxWait ? client.Options.RequestTimeout : MaxWait;
        try
        {
            BrokerConnection connection =
                await client.Connections.GetAnyAsync(broker.Address, token).ConfigureAwait(false);
            DescribeClusterResponse response = await connection
                .SendAsync(new DescribeClusterRequest { IncludeHealth = true }, timeout, token).ConfigureAwait(false);
            AdminClient.ThrowIfFailed(
                response.ErrorCode, $"cannot describe the health of broker {broker.Id}", response.ErrorMessage);
            return response.Health is { } report && report.BrokerId != broker.Id
                ? new(broker, $"its advertised address {broker.Address} leads to broker {report.BrokerId}")
                : new(broker, null);
        }
        catch (Exception e) when (e is UnreachableException or RequestException)
        {
            return new(broker, e.Message);
        }
    }

    internal sealed record Result(BrokerDescription Broker, string? Error);
}
