using System.CommandLine;
using Broker.Cli.Output;
using Broker.Client;
using Broker.Protocol.Admin.Exchanges;

namespace Broker.Cli.Commands.Exchanges;

/// <summary><c>broker exchange list</c></summary>
internal sealed class ListExchangesCommand : ClientCommand
{
    private readonly Option<OutputFormat> _format = CommonOptions.Format();
    private readonly Option<string?> _host = new("--vhost") { Description = "Only this virtual host" };

    public ListExchangesCommand()
        : base("list", "List the exchanges of all virtual hosts")
    {
        Options.AddAll(_host, _format);
    }

    protected override async Task RunAsync(BrokerClient client, ParseResult parsed, CancellationToken token)
    {
        TopologyDefinitions all = await client.Exchanges.ListAsync(parsed.GetValue(_host), token);
        if (parsed.GetValue(_format) == OutputFormat.Json)
            Json.Print(all.Exchanges.Select(DeclarationOutput.JsonOfExchange));
        else
            DeclarationOutput.PrintExchanges(all.Exchanges);
    }
}
