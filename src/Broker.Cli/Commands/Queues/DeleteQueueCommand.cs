using System.CommandLine;
using System.Text.Json.Nodes;
using Broker.Cli.Output;
using Broker.Client;

namespace Broker.Cli.Commands.Queues;

/// <summary><c>broker queue delete GROUP</c></summary>
internal sealed class DeleteQueueCommand : ClientCommand
{
    private readonly Argument<string> _group = CommonOptions.Group();
    private readonly Option<OutputFormat> _format = CommonOptions.Format();
    private readonly Option<string?> _topic = new("--topic", "-t")
    {
        Description = "Delete only the group's delivery state for this topic",
    };

    private readonly Option<bool> _force = new("--force")
    {
        Description = "Delete a queue even if it has unfinished jobs or dead letters",
    };

    public DeleteQueueCommand()
        : base("delete", "Delete an empty queue with its topics, or another share group's state; stop workers first")
    {
        Arguments.Add(_group);
        Options.AddAll(_topic, _force, _format);
    }

    protected override async Task RunAsync(BrokerClient client, ParseResult parsed, CancellationToken token)
    {
        (string group, string? topic) = (parsed.GetRequiredValue(_group), parsed.GetValue(_topic));
        bool isQueue = false;
        if (topic is null)
            isQueue = await client.Queues.DeleteAsync(group, parsed.GetValue(_force), token);
        else
            await client.Queues.DeleteOffsetsAsync(group, topic, token);
        if (parsed.GetValue(_format) == OutputFormat.Json)
            Json.Print(new JsonObject { ["deleted"] = group, ["topic"] = topic });
        else if (isQueue)
            Console.WriteLine($"deleted queue '{group}' and its topics");
        else
            Console.WriteLine($"deleted {(topic is null ? "" : $"the state of '{topic}' in ")}share group '{group}'");
    }
}
