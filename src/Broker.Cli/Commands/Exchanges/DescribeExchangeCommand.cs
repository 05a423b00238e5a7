using System.CommandLine;
using System.Text.Json.Nodes;
using Broker.Cli.Output;
using Broker.Client;
using Broker.Metadata.Exchanges;
using Broker.Protocol;
using Broker.Protocol.Admin.Exchanges;

namespace Broker.Cli.Commands.Exchanges;

/// <summary><c>broker exchange describe</c></summary>
internal sealed class DescribeExchangeCommand : ResultCommand
{
    private readonly Argument<string> _name = DeclarationOptions.Exchange();
    private readonly Option<string> _host = DeclarationOptions.VirtualHost();

    public DescribeExchangeCommand()
        : base("describe", "Show an exchange, and the bindings from and to it")
    {
        Arguments.Add(_name);
        Options.Add(_host);
    }

    protected override async Task<Result?> ExecuteAsync(
        BrokerClient client, ParseResult parsed, CancellationToken token)
    {
        (string name, string host) = (parsed.GetRequiredValue(_name), parsed.GetRequiredValue(_host));
        TopologyDefinitions all = await client.Exchanges.ListAsync(host, token);
        ExchangeDefinition exchange = all.Exchanges.FirstOrDefault(each => each.Name == name)
            ?? throw new RequestException(
                ErrorCode.ResourceNotFound, $"cannot describe {TopologyNames.OfExchange(host, name)}",
                "it does not exist, or this user may not describe it; see 'broker exchange list'");
        IEnumerable<BindingDefinition> bindings = all.Bindings.Where(each =>
            each.Source == name || (each.DestinationType, each.Destination) == (BindingDefinition.Exchange, name));
        JsonObject json = new()
        {
            ["exchange"] = DeclarationOutput.JsonOfExchange(exchange),
            ["bindings"] = bindings.Select(DeclarationOutput.JsonOfBinding).ToJson(),
        };
        return new(
            json,
            DeclarationOutput.TableOfExchanges([exchange]),
            "",
            DeclarationOutput.TableOfBindings(bindings));
    }
}
