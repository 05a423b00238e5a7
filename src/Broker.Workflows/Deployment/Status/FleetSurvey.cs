using Broker.Client;
using Broker.Client.Administration;
using Broker.Client.Health;
using Broker.Protocol;
using Broker.Protocol.Admin.Health;
using Broker.Protocol.Messages;
using Broker.Workflows.Deployment.Restarting;

namespace Broker.Workflows.Deployment.Status;

/// <summary>Observes every registered broker. What cannot be read is part of the result.</summary>
internal static class FleetSurvey
{
    /// <exception cref="UnreachableException">No broker responds.</exception>
    /// <exception cref="RequestException">The caller is not authorized.</exception>
    public static async Task<FleetObservation> ObserveAsync(BrokerClient client, CancellationToken token)
    {
        ClusterDescription cluster = await client.Admin.DescribeClusterAsync(token);
        var running = Task.WhenAll(cluster.Brokers.Select(broker => ObserveAsync(client, broker, token)));
        var registered = TryAsync(
            client.SendToControllerAsync(new DescribeClusterRequest { IncludeFencedBrokers = true }, token));
        var links = TryAsync(ClusterHealthCheck.DescribeLinksAsync(client, token));
        await Task.WhenAll(running, registered, links);

        IEnumerable<ObservedHost> stopped = (await registered).Value?.Brokers
            .Select(each => new ObservedHost(each.BrokerId, each.Host, "it is down")) ?? [];
        string?[] gaps =
        [
            (await registered).Failure is { } unlisted ? $"the stopped brokers could not be listed: {unlisted}" : null,
            (await links).Failure is { } unread ? $"the links could not be read: {unread}" : null,
        ];
        return new(
            [.. (await running).UnionBy(stopped, host => host.Id)], (await links).Value ?? [],
            [.. gaps.OfType<string>()]);
    }

    private static async Task<ObservedHost> ObserveAsync(
        BrokerClient client, BrokerDescription broker, CancellationToken token)
    {
        (DiagnosticsResponse? found, string? failure) =
            await TryAsync(ClusterHealthCheck.DescribeDiagnosticsAsync(client, broker, token));
        return found is null
            ? new(broker.Id, broker.Address.Host, failure)
            : new(broker.Id, broker.Address.Host, null, RollingRestart.VersionOf(found), found.NextStart);
    }

    private static async Task<(T? Value, string? Failure)> TryAsync<T>(Task<T> query)
        where T : class
    {
        try
        {
            return (await query, null);
        }
        catch (Exception e) when (
            e is UnreachableException or RequestException { Code: not ErrorCode.ClusterAuthorizationFailed })
        {
            return (null, e.Message.TrimEnd('.'));
        }
    }
}
