using System.Collections.Concurrent;
using System.CommandLine;
using System.Text.Json.Nodes;
using Broker.Cli.Output;
using Broker.Client;
using Broker.Client.Groups;
using Broker.Client.Queues;
using Broker.Protocol;

namespace Broker.Cli.Commands.Queues;

/// <summary><c>broker queue list</c>. Exits with 1 if the list may be incomplete.</summary>
internal sealed class ListQueuesCommand : ClientCommand
{
    private readonly Option<OutputFormat> _format = CommonOptions.Format();

    public ListQueuesCommand()
        : base("list", "List share groups with their topics and backlogs") => Options.Add(_format);

    protected override async Task RunAsync(BrokerClient client, ParseResult parsed, CancellationToken token)
    {
        GroupSurvey survey = await client.Queues.ListAsync(token);
        ConcurrentQueue<string> errors =
            new(survey.Silent.Select(each => $"groups of broker {each.Key} may be missing: {each.Value}"));
        ConcurrentBag<QueueConsumers> found = [];
        await Parallel.ForEachAsync(survey.Groups, token, async (group, cancel) =>
        {
            try
            {
                QueueDescription queue = await client.Queues.DescribeAsync(group.Id, cancel);
                found.Add(new(queue, await client.Queues.ListConsumersAsync(group.Id, cancel)));
            }
            catch (RequestException e)
            {
                if (e.Code != ErrorCode.GroupIdNotFound)
                    errors.Enqueue(e.Message);
            }
        });

        var queues = found.OrderBy(each => each.Queue.Id, StringComparer.Ordinal);
        if (parsed.GetValue(_format) == OutputFormat.Json)
            Json.Print(new JsonObject { ["queues"] = queues.Select(ToJson).ToJson(), ["errors"] = errors.ToJson() });
        else
            TextTable.Print(["GROUP", "STATE", "CONSUMERS", .. QueueFigures.Columns, "TOPICS"], queues.Select(Row));
        foreach (string error in errors)
            await Console.Error.WriteLineAsync($"broker: {error}");
        ExitCode = errors.IsEmpty ? 0 : 1;
    }

    private static IEnumerable<string> Topics(QueueDescription queue) =>
        queue.Partitions.Select(each => each.Partition.Topic).Distinct();

    private static JsonObject ToJson(QueueConsumers each) => new QueueFigures(each.Queue.Partitions).AddTo(new()
    {
        ["id"] = each.Queue.Id,
        ["state"] = each.Queue.State,
        ["members"] = each.Queue.Members.Count,
        ["consumers"] = each.Count,
        ["topics"] = Topics(each.Queue).ToJson(),
    });

    private static string[] Row(QueueConsumers each) =>
    [
        each.Queue.Id, each.State, QueueFigures.Text(each.Count), .. new QueueFigures(each.Queue.Partitions).Cells(),
        string.Join(',', Topics(each.Queue)),
    ];
}
