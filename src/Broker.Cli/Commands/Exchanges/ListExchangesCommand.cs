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
    private readonly Option<bool> _rates = new("--rates") { Description = "Show the messages per second" };

    public ListExchangesCommand()
        : base("list", "List the exchanges of all virtual hosts")
    {
        Options.AddAll(_host, _rates, _format);
    }

    protected override async Task RunAsync(BrokerClient client, ParseResult parsed, CancellationToken token)
    {
        IReadOnlyList<ExchangeDefinition> exchanges = parsed.GetValue(_rates)
            ? await client.Exchanges.ListWithRatesAsync(parsed.GetValue(_host), token)
            : (await client.Exchanges.ListAsync(parsed.GetValue(_host), token)).Exchanges;
        if (parsed.GetValue(_format) == OutputFormat.Json)
            Json.Print(exchanges.Select(DeclarationOutput.JsonOfExchange));
        else if (parsed.GetValue(_rates))
            DeclarationOutput.PrintRates(exchanges);
        else
            DeclarationOutput.PrintExchanges(exchanges);
    }
}
