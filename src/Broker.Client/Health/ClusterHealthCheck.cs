using Broker.Model;
using Broker.Protocol;
using Broker.Protocol.Admin.Health;

namespace Broker.Client.Health;

/// <summary>
/// The checks behind <c>broker cluster health</c> and <c>can-stop</c>. They need Describe on the cluster. They cover
/// all topics, and name only those that the caller may describe. A broker that this client cannot reach counts as not
/// responding. Thread-safe.
/// </summary>
internal static class ClusterHealthCheck
{
    /// <summary>Checks the brokers, the metadata quorum and every partition. Works without a quorum.</summary>
    /// <exception cref="UnreachableException">No broker responds.</exception>
    public static async Task<ClusterHealthReport> RunAsync(BrokerClient client, CancellationToken token = default)
    {
        ListenerProbe probe = await ListenerProbe.RunAsync(client, token).ConfigureAwait(false);
        try
        {
            HealthResponse response = await probe
                .RunAsync(HealthOperations.Check, new(probe.Unreachable), "cannot check the cluster's health", token)
                .ConfigureAwait(false);
            return HealthReports.Of(response);
        }
        catch (RequestException denial) when (denial.Code == ErrorCode.ClusterAuthorizationFailed)
        {
            return HealthReports.OfDenial(denial, probe.Unreachable);
        }
    }

    /// <summary>Only <see cref="ClusterHealthReport.Links"/>, without the cost of checking every partition.</summary>
    /// <exception cref="UnreachableException">No broker responds.</exception>
    /// <exception cref="RequestException">The caller is not authorized.</exception>
    public static async Task<IReadOnlyList<BrokerLink>> DescribeLinksAsync(
        BrokerClient client, CancellationToken token = default)
    {
        ListenerProbe probe = await ListenerProbe.RunAsync(client, token).ConfigureAwait(false);
        IReadOnlyList<LinkStatus> links = await probe
            .RunAsync(HealthOperations.DescribeLinks, new(), "cannot describe the links", token)
            .ConfigureAwait(false);
        return [.. links.Select(HealthReports.Of)];
    }

    /// <summary>
    /// Checks whether every partition and the metadata quorum would stay writable without these brokers, and whether
    /// they could start again. It reserves nothing.
    /// </summary>
    /// <returns>An empty list if the brokers can be stopped together.</returns>
    /// <exception cref="ArgumentException">No broker is given.</exception>
    /// <exception cref="RequestException">
    /// A broker is unknown (<see cref="ErrorCode.BrokerIdNotRegistered"/>), or the caller is not authorized.
    /// </exception>
    /// <exception cref="UnreachableException">No broker responds.</exception>
    public static async Task<IReadOnlyList<StopBlocker>> FindStopBlockersAsync(
        BrokerClient client, IReadOnlyList<BrokerId> brokers, CancellationToken token = default)
    {
        ArgumentOutOfRangeException.ThrowIfZero(brokers.Count);
        ListenerProbe probe = await ListenerProbe.RunAsync(client, token).ConfigureAwait(false);
        CanStopResponse response = await probe
            .RunAsync(HealthOperations.CanStop, new(brokers, probe.Unreachable), "cannot check the brokers", token)
            .ConfigureAwait(false);
        return response.Blockers;
    }

    /// <summary>
    /// Returns one broker's version, configs without secrets, metrics and crash reports. It takes about a second, works
    /// without a quorum, and also needs DescribeConfigs on the cluster.
    /// </summary>
    /// <exception cref="RequestException">The caller is not authorized.</exception>
    /// <exception cref="UnreachableException">The broker does not respond.</exception>
    public static Task<DiagnosticsResponse> DescribeDiagnosticsAsync(
        BrokerClient client, BrokerDescription broker, CancellationToken token = default)
    {
        string failed = $"cannot read the diagnostics of broker {broker.Id}";
        return client.AdminClient.Operations.RunOnAnyAsync(
            [broker.Address], HealthOperations.DescribeDiagnostics, new(broker.Id), failed,
            client.Options.RequestTimeout, token);
    }
}
