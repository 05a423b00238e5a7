using System.CommandLine;
using System.Text.Json.Nodes;
using Broker.Cli.Output;
using Broker.Client;
using Broker.Protocol.Admin;

namespace Broker.Cli.Commands.Queues;

/// <summary><c>broker queue list</c>. Exits with 1 if the list may be incomplete.</summary>
internal sealed class ListQueuesCommand()
    : ResultCommand("list", "List queues and share groups with their topics and backlogs")
{
    protected override async Task<Result?> ExecuteAsync(
        BrokerClient client, ParseResult parsed, CancellationToken token)
    {
        (List<QueueSummary> queues, List<string> errors) = ([], []);
        for (QueuePage? page = null; page is not { Next: null };)
        {
            page = await client.Queues.ListCountsAsync(new(After: page?.Next), token);
            queues.AddRange(page.Queues);
            errors = [.. errors.Union(page.Errors)];
        }

        ExitCode = errors.Count == 0 ? 0 : 1;
        return new(
            new JsonObject { ["queues"] = queues.Select(ToJson).ToJson(), ["errors"] = errors.ToJson() },
            new TextTable(
                [
                    "GROUP", "STATE", "CONSUMERS", .. QueueFigures.Columns, "TOPICS", QueueFigures.PendingColumn,
                    "VHOST", "DECLARED AS",
                ],
                queues.Select(Row)))
        {
            Warnings = errors.Select(error => $"broker: {error}"),
        };
    }

    private static JsonObject ToJson(QueueSummary each) => QueueFigures.Of(each).AddTo(new()
    {
        ["id"] = each.Queue.Id,
        ["name"] = each.Queue.Name,
        ["virtualHost"] = each.Queue.VirtualHost,
        ["owner"] = each.Queue.Owner,
        ["state"] = each.State,
        ["members"] = each.Members,
        ["consumers"] = each.Consumers,
        ["topics"] = each.Topics.ToJson(),
        ["deadLetters"] = each.DeadLetters,
    });

    private static string[] Row(QueueSummary each) =>
    [
        each.Queue.Id, QueueFigures.StateOf(each.State, each.Consumers), QueueFigures.Text(each.Consumers),
        .. QueueFigures.Of(each).Cells(),
        each.Queue.Owner is not null ? "(transient)" : each.Topics is [] ? "-" : string.Join(',', each.Topics),
        QueueFigures.Text(each.PendingDeadLetters), each.Queue.VirtualHost ?? "-", each.Queue.Name ?? "-",
    ];
}
