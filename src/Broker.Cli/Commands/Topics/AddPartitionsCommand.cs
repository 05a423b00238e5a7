using System.CommandLine;
using System.Text.Json.Nodes;
using Broker.Cli.Output;
using Broker.Client;

namespace Broker.Cli.Commands.Topics;

/// <summary><c>broker topic add-partitions</c></summary>
internal sealed class AddPartitionsCommand : ClientCommand
{
    private readonly Argument<string> _topic = CommonOptions.Topic();
    private readonly Option<OutputFormat> _format = CommonOptions.Format();
    private readonly Option<int?> _total = new("--partitions", "-p", "--total")
    {
        Description = "The new total number of partitions",
        Required = true,
    };

    public AddPartitionsCommand()
        : base("add-partitions", "Increase a topic's partition count; keys may then map to other partitions")
    {
        Arguments.Add(_topic);
        Options.Add(_total);
        Options.Add(_format);
    }

    protected override async Task RunAsync(BrokerClient client, ParseResult parsed, CancellationToken token)
    {
        string name = parsed.GetRequiredValue(_topic);
        int total = parsed.GetAtLeast(_total, 1).GetValueOrDefault();
        await client.Admin.AddPartitionsAsync(name, total, token);
        if (parsed.GetValue(_format) == OutputFormat.Json)
            Json.Print(new JsonObject { ["name"] = name, ["partitions"] = total });
        else
            Console.WriteLine($"topic '{name}' now has {total} partitions");
    }
}
