using System.CommandLine;
using System.Text.Json.Nodes;
using Broker.Cli.Output;
using Broker.Client;
using Broker.Protocol.Admin.Exchanges;

namespace Broker.Cli.Commands.Exchanges;

/// <summary><c>broker vhost describe</c></summary>
internal sealed class DescribeVirtualHostCommand : ClientCommand
{
    private readonly Option<OutputFormat> _format = CommonOptions.Format();
    private readonly Argument<string> _name =
        new("vhost") { Description = "The virtual host", DefaultValueFactory = _ => VirtualHostDefinition.DefaultName };

    public DescribeVirtualHostCommand()
        : base("describe", "Show the exchanges, declared queues and bindings of a virtual host")
    {
        Arguments.Add(_name);
        Options.Add(_format);
    }

    protected override async Task RunAsync(BrokerClient client, ParseResult parsed, CancellationToken token)
    {
        TopologyDefinitions all = await client.Exchanges.ListAsync(parsed.GetRequiredValue(_name), token);
        if (parsed.GetValue(_format) == OutputFormat.Json)
        {
            Json.Print(new JsonObject
            {
                ["exchanges"] = all.Exchanges.Select(DeclarationOutput.JsonOfExchange).ToJson(),
                ["queues"] = all.Queues.Select(DeclarationOutput.JsonOfQueue).ToJson(),
                ["bindings"] = all.Bindings.Select(DeclarationOutput.JsonOfBinding).ToJson(),
            });
            return;
        }

        DeclarationOutput.PrintExchanges(all.Exchanges);
        Console.WriteLine();
        DeclarationOutput.PrintQueues(all.Queues);
        Console.WriteLine();
        DeclarationOutput.PrintBindings(all.Bindings);
    }
}
