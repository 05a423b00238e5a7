using System.CommandLine;
using System.Globalization;
using System.Text.Json.Nodes;
using Broker.Cli.Output;
using Broker.Client;

namespace Broker.Cli.Commands.Topics;

/// <summary><c>broker topic list</c></summary>
internal sealed class ListTopicsCommand()
    : ResultCommand("list", "List all topics")
{
    protected override async Task<Result?> ExecuteAsync(
        BrokerClient client, ParseResult parsed, CancellationToken token)
    {
        IReadOnlyList<TopicDescription> topics = await client.Admin.ListTopicsAsync(token);
        return new(
            topics.Select(ForMachines).ToJson(),
            new TextTable(["TOPIC", "PARTITIONS", "REPLICATION", "ID"], topics.Select(Row)));
    }

    private static JsonObject ForMachines(TopicDescription topic) => new()
    {
        ["name"] = topic.Name,
        ["id"] = topic.Id.ToString(),
        ["partitions"] = topic.Partitions.Count,
    };

    private static string[] Row(TopicDescription topic) =>
    [
        topic.Name,
        topic.Partitions.Count.ToString(CultureInfo.InvariantCulture),
        topic.Partitions.Max(partition => partition.Replicas.Count).ToString(CultureInfo.InvariantCulture),
        topic.Id.ToString(),
    ];
}
