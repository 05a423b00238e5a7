using Broker.Client;
using Broker.Client.Health;
using Broker.Model;
using Broker.Protocol.Admin.Health;

namespace Broker.Cli.Commands.Bundles;

/// <summary>Collects the cluster's health, and queries each broker directly, so that it needs no quorum.</summary>
internal sealed class ClusterCollector(DebugBundle bundle, BrokerClient client)
{
    private const string LocalRemedy = "On its host, run `broker debug bundle --offline --config FILE`.";

    private IReadOnlyList<BrokerDescription> _brokers = [];

    public async Task CollectAsync(CancellationToken token)
    {
        if (!await bundle.TryAsync("the cluster", ListBrokersAsync, token))
            return;

        await Task.WhenAll(_brokers.Select(broker => CollectBrokerAsync(broker, token))
            .Append(bundle.TryAsync("health", CollectHealthAsync, token)));
    }

    private async Task ListBrokersAsync(CancellationToken token)
    {
        ClusterDescription cluster = await client.Admin.DescribeClusterAsync(token);
        _brokers = cluster.Brokers;
        bundle.AddLines("cluster.txt",
        [
            $"cluster id: {cluster.ClusterId}",
            $"controller: {cluster.Controller}",
            $"metadata leader: {(cluster.MetadataLeader == BrokerId.None ? "none" : cluster.MetadataLeader)}",
            .. _brokers.Select(broker => $"broker {broker.Id}: {broker.Address}, rack {broker.Rack ?? "none"}"),
        ]);
    }

    private async Task CollectHealthAsync(CancellationToken token)
    {
        ClusterHealthReport report = await ClusterHealthCheck.RunAsync(client, token);
        bundle.AddLines("health.txt",
        [
            $"healthy: {report.Severity is not (HealthSeverity.Error or HealthSeverity.Warning)}",
            .. report.ClusterProblems().Concat(report.Warnings).Select(problem => $"{problem}"),
            .. report.Partitions.Select(each => $"{each.Name}: {each.State}; leader {each.Partition.Leader}; "
                + $"not in sync: {string.Join(',', each.NotInSync)}; {string.Join("; ", each.Details())}"),
            .. report.Links.Select(link => $"link from {link.From} to {link.To}: {(link.IsUp ? "up" : "down")}"),
            $"feature level: {report.Features?.Level}",
            .. report.Features?.Brokers.Select(each => $"broker {each.Broker} supports level {each.Newest}") ?? [],
        ]);
        foreach (BrokerId down in report.Down.Union(report.VotersDown).Except(_brokers.Select(broker => broker.Id)))
            bundle.AddMissing($"broker {down}", $"it is down. {LocalRemedy}");
    }

    private async Task CollectBrokerAsync(BrokerDescription broker, CancellationToken token)
    {
        string folder = $"brokers/{broker.Id}";
        if (!await bundle.TryAsync($"broker {broker.Id}: version, metrics and crash reports", DiagnosticsAsync, token))
            await bundle.TryAsync($"broker {broker.Id}: configs", ConfigsAsync, token);

        async Task DiagnosticsAsync(CancellationToken limit)
        {
            DiagnosticsResponse response = await ClusterHealthCheck.DescribeDiagnosticsAsync(client, broker, limit);
            bundle.Add($"{folder}/version.txt", response.Version);
            bundle.Add($"{folder}/conditions.txt", response.Conditions);
            bundle.Add($"{folder}/config.properties", response.Configs);
            bundle.Add($"{folder}/metrics.txt", response.Metrics);
            foreach ((string name, string text) in response.CrashReports)
                bundle.Add($"{folder}/crashes/{Uri.EscapeDataString(name)}", text);
        }

        // DescribeConfigs also works with Apache Kafka. It hides passwords but not the credentials in URLs.
        async Task ConfigsAsync(CancellationToken limit) => bundle.Add(
            $"{folder}/config.properties",
            bundle.Secrets.Format((await client.BrokerConfigs.DescribeAsync(broker.Id, limit))
                .Select(config => KeyValuePair.Create(config.Name, config.Value ?? ""))));
    }
}
