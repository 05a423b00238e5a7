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

    public DeleteQueueCommand()
        : base("delete", "Delete a share group that has no members, with its delivery state; its topics stay")
    {
        Arguments.Add(_group);
        Array.ForEach<Option>([_topic, _format], Options.Add);
    }

    protected override async Task RunAsync(BrokerClient client, ParseResult parsed, CancellationToken token)
    {
        (string group, string? topic) = (parsed.GetRequiredValue(_group), parsed.GetValue(_topic));
        if (topic is null)
            await client.Queues.DeleteAsync(group, token);
        else
            await client.Queues.DeleteOffsetsAsync(group, topic, token);
        if (parsed.GetValue(_format) == OutputFormat.Json)
            Json.Print(new JsonObject { ["deleted"] = group, ["topic"] = topic });
        else
            Console.WriteLine($"deleted {(topic is null ? "" : $"the state of '{topic}' in ")}share group '{group}'");
    }
}
