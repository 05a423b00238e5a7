using System.CommandLine;
using System.Globalization;
using System.Text.Json.Nodes;
using Broker.Cli.Output;
using Broker.Client;
using Broker.Client.Features;

namespace Broker.Cli.Commands.Cluster;

/// <summary><c>broker cluster features</c></summary>
internal sealed class FeaturesCommand()
    : WatchableCommand(
        "features",
        "Show the cluster's feature level, and those that each broker supports",
        "until the cluster is at the latest level")
{
    protected override async Task<bool> ShowAsync(
        BrokerClient client, ParseResult parsed, OutputFormat format, CancellationToken token)
    {
        FeatureDescription features = await client.Features.DescribeAsync(token);
        JsonObject json = new()
        {
            ["level"] = features.Level,
            ["supportedByAll"] = features.SupportedByAll,
            ["brokers"] = features.Brokers.Select(
                broker => new JsonObject
                {
                    ["id"] = broker.Broker.Value,
                    ["oldest"] = broker.Oldest,
                    ["newest"] = broker.Newest,
                }).ToJson(),
        };
        format.Print(new(
            json,
            $"cluster at feature level {Text(features.Level)}",
            new TextTable(
                ["BROKER", "OLDEST", "NEWEST"],
                features.Brokers.Select(
                    broker => new[] { broker.Broker.ToString(), Text(broker.Oldest), Text(broker.Newest) }))));

        return features.Brokers.All(broker => broker.Newest == features.Level);
    }

    private static string Text(int? level) => level?.ToString(CultureInfo.InvariantCulture) ?? "unknown";
}
