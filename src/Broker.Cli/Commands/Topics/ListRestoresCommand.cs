using System.CommandLine;
using System.Text.Json.Nodes;
using Broker.Cli.Output;
using Broker.Client;
using Broker.Protocol.Admin.Restoring;

namespace Broker.Cli.Commands.Topics;

/// <summary><c>broker topic restores</c></summary>
internal sealed class ListRestoresCommand : ClientCommand
{
    private readonly Option<OutputFormat> _format = CommonOptions.Format();

    public ListRestoresCommand()
        : base("restores", "List the topic restores in progress") => Options.Add(_format);

    protected override async Task RunAsync(BrokerClient client, ParseResult parsed, CancellationToken token)
    {
        IReadOnlyList<TopicRestoreStatus> restores = await client.Restores.ListAsync(token);
        if (parsed.GetValue(_format) == OutputFormat.Json)
        {
            Json.Print(restores.Select(each => new JsonObject
            {
                ["topic"] = each.Topic,
                ["point"] = each.Point,
                ["partitions"] = each.Partitions,
                ["finishedPartitions"] = each.FinishedPartitions,
                ["remainingOffsets"] = each.RemainingOffsets,
                ["problem"] = each.Problem,
            }).ToJson());
            return;
        }

        TextTable.Print(
            ["TOPIC", "POINT", "PARTITIONS", "OFFSETS LEFT", "PROBLEM"],
            restores.Select(string[] (each) =>
            [
                each.Topic, $"{each.Point}", $"{each.FinishedPartitions} of {each.Partitions}",
                $"{each.RemainingOffsets}", each.Problem ?? "-",
            ]));
    }
}
