using System.Runtime.ExceptionServices;
using Broker.Client.Connections;
using Broker.Protocol.Messages;

namespace Broker.Client.Administration;

/// <summary>Asks brokers for the URL of their schema registry listener.</summary>
internal static class SchemaRegistryDiscovery
{
    private static readonly TimeSpan MaxWait = TimeSpan.FromSeconds(5);

    public static async Task<IReadOnlyList<Uri>> FindAsync(
        ConnectionPool pool, IReadOnlyList<BrokerDescription> brokers, CancellationToken token)
    {
        (Uri? Url, UnreachableException? Failure)[] results =
            await Task.WhenAll(brokers.Select(broker => QueryAsync(pool, broker, token))).ConfigureAwait(false);
        Uri[] urls = [.. results.Select(result => result.Url).OfType<Uri>().Distinct()];
        if (urls.Length == 0 && Array.Find(results, result => result.Failure is not null).Failure is { } failure)
            ExceptionDispatchInfo.Throw(failure);
        return urls;
    }

    private static async Task<(Uri?, UnreachableException?)> QueryAsync(
        ConnectionPool pool, BrokerDescription broker, CancellationToken token)
    {
        try
        {
            BrokerConnection connection = await pool.GetAsync(broker.Address, token).ConfigureAwait(false);
            DescribeClusterResponse response = await connection
                .SendAsync(new DescribeClusterRequest { IncludeSchemaRegistry = true }, MaxWait, token)
                .ConfigureAwait(false);
            return (Uri.TryCreate(response.SchemaRegistryUrl, UriKind.Absolute, out Uri? url) ? url : null, null);
        }
        catch (UnreachableException failure)
        {
            return (null, failure);
        }
    }
}
