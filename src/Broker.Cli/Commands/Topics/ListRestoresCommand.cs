using System.CommandLine;
using System.Text.Json.Nodes;
using Broker.Cli.Output;
using Broker.Client;
using Broker.Protocol.Admin.Restoring;

namespace Broker.Cli.Commands.Topics;

/// <summary><c>broker topic restores</c></summary>
internal sealed class ListRestoresCommand()
    : ResultCommand("restores", "List the topic restores in progress")
{
    protected override async Task<Result?> ExecuteAsync(
        BrokerClient client, ParseResult parsed, CancellationToken token)
    {
        IReadOnlyList<TopicRestoreStatus> restores = await client.Restores.ListAsync(token);
        JsonArray json = restores.Select(each => new JsonObject
        {
            ["topic"] = each.Topic,
            ["point"] = each.Point,
            ["partitions"] = each.Partitions,
            ["finishedPartitions"] = each.FinishedPartitions,
            ["remainingOffsets"] = each.RemainingOffsets,
            ["problem"] = each.Problem,
        }).ToJson();
        return new(json, new TextTable(
            ["TOPIC", "POINT", "PARTITIONS", "OFFSETS LEFT", "PROBLEM"],
            restores.Select(string[] (each) =>
            [
                each.Topic, $"{each.Point}", $"{each.FinishedPartitions} of {each.Partitions}",
                $"{each.RemainingOffsets}", each.Problem ?? "-",
            ])));
    }
}
