using System.CommandLine;
using System.Text.Json.Nodes;
using Broker.Cli.Commands.Protections;
using Broker.Cli.Output;
using Broker.Client;
using Broker.Protocol;
using Broker.Protocol.Admin.Protecting;

namespace Broker.Cli.Commands.Topics;

/// <summary><c>broker topic delete</c></summary>
internal sealed class DeleteTopicCommand : ClientCommand
{
    private readonly Argument<string> _topic = CommonOptions.Topic();
    private readonly Option<bool> _ifExists = new("--if-exists") { Description = "Succeed if the topic is missing" };
    private readonly Option<bool> _dryRun = DryRun.Option();
    private readonly Option<OutputFormat> _format = CommonOptions.Format();

    public DeleteTopicCommand()
        : base("delete", "Delete a topic with all its records")
    {
        Arguments.Add(_topic);
        Options.AddAll(_ifExists, _dryRun, _format);
    }

    protected override async Task RunAsync(BrokerClient client, ParseResult parsed, CancellationToken token)
    {
        string name = parsed.GetRequiredValue(_topic);
        OutputFormat format = parsed.GetValue(_format);
        bool existed = true;
        try
        {
            if (parsed.GetValue(_dryRun))
            {
                ProposedChange change = new(ProposedChange.Delete, ProposedChange.Topic, name);
                ExitCode = await DryRun.PrintAsync(client, change, format, token);
                return;
            }

            await client.Admin.DeleteTopicAsync(name, token);
        }
        catch (RequestException e) when (e.Code == ErrorCode.UnknownTopicOrPartition && parsed.GetValue(_ifExists))
        {
            existed = false;
        }

        if (format == OutputFormat.Json)
            Json.Print(new JsonObject { ["name"] = name, ["deleted"] = existed });
        else
            Console.WriteLine(existed ? $"deleted topic '{name}'" : $"topic '{name}' does not exist");
    }
}
