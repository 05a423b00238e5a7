using System.CommandLine;
using Broker.Cli.Output;
using Broker.Client;
using Broker.Protocol.Admin.Exchanges;

namespace Broker.Cli.Commands.Exchanges;

/// <summary><c>broker exchange list</c></summary>
internal sealed class ListExchangesCommand : ResultCommand
{
    private readonly Option<string?> _host = new("--vhost") { Description = "Only this virtual host" };
    private readonly Option<bool> _rates = new("--rates") { Description = "Show the messages per second" };

    public ListExchangesCommand()
        : base("list", "List the exchanges of all virtual hosts")
    {
        Options.AddAll(_host, _rates);
    }

    protected override async Task<Result?> ExecuteAsync(
        BrokerClient client, ParseResult parsed, CancellationToken token)
    {
        IReadOnlyList<ExchangeDefinition> exchanges = parsed.GetValue(_rates)
            ? await client.Exchanges.ListWithRatesAsync(parsed.GetValue(_host), token)
            : (await client.Exchanges.ListAsync(parsed.GetValue(_host), token)).Exchanges;
        return new(
            exchanges.Select(DeclarationOutput.JsonOfExchange).ToJson(),
            parsed.GetValue(_rates)
                ? DeclarationOutput.TableOfRates(exchanges)
                : DeclarationOutput.TableOfExchanges(exchanges));
    }
}
