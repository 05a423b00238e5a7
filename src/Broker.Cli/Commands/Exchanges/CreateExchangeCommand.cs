using System.CommandLine;
using Broker.Cli.Output;
using Broker.Client;
using Broker.Metadata.Exchanges;
using Broker.Protocol.Admin.Exchanges;
using Broker.Protocol.Admin.Protecting;

namespace Broker.Cli.Commands.Exchanges;

/// <summary><c>broker exchange create</c></summary>
internal sealed class CreateExchangeCommand : ResultCommand
{
    private readonly Argument<string> _name = DeclarationOptions.Exchange();
    private readonly Option<string> _host = DeclarationOptions.VirtualHost();
    private readonly Option<bool> _durable = DeclarationOptions.Durable();
    private readonly Option<bool> _autoDelete = new("--auto-delete") { Description = "End with its last binding" };
    private readonly Option<bool> _internal = new("--internal") { Description = "Only exchanges may route to it" };
    private readonly Option<string[]> _arguments =
        DeclarationOptions.Table("--arg", "An argument, such as alternate-exchange=unrouted");
    private readonly Option<string> _type =
        new("--type") { Description = "How it matches bindings", DefaultValueFactory = _ => "direct" };

    public CreateExchangeCommand()
        : base("create", "Create an exchange, unless an equivalent one exists")
    {
        _type.AcceptOnlyFromAmong([.. ExchangeDeclaration.Types]);
        Arguments.Add(_name);
        Options.AddAll(_type, _host, _durable, _autoDelete, _internal, _arguments);
        Options.Add(DryRun.Option());
    }

    protected override async Task<Result?> ExecuteAsync(
        BrokerClient client, ParseResult parsed, CancellationToken token)
    {
        (string name, string host) = (parsed.GetRequiredValue(_name), parsed.GetRequiredValue(_host));
        ExchangeDefinition exchange = new(
            name, parsed.GetRequiredValue(_type), host, parsed.GetValue(_durable), parsed.GetValue(_autoDelete),
            parsed.GetValue(_internal), parsed.GetTable(_arguments));
        Intent intent = new(
            $"create {TopologyNames.OfExchange(host, name)}, unless it exists",
            _ => client.Exchanges.DeclareAsync(exchange, validateOnly: true, token))
        {
            Change = new(ProposedChange.Create, ProposedChange.Exchange, name) { ExchangeDefinition = exchange },
        };
        if (await StopsAtAsync(intent))
            return null;

        bool isNew = await client.Exchanges.DeclareAsync(exchange, token: token);
        return DeclarationOutput.OfCreation(TopologyNames.OfExchange(host, name), isNew);
    }
}
