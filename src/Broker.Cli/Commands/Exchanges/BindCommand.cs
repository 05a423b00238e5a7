using System.CommandLine;
using Broker.Cli.Commands.Protections;
using Broker.Cli.Output;
using Broker.Client;
using Broker.Protocol.Admin.Exchanges;
using Broker.Protocol.Admin.Protecting;

namespace Broker.Cli.Commands.Exchanges;

/// <summary><c>broker exchange bind</c> and <c>unbind</c>, which take the same options.</summary>
internal sealed class BindCommand : ClientCommand
{
    private readonly Option<OutputFormat> _format = CommonOptions.Format();
    private readonly Option<bool> _dryRun = DryRun.Option();
    private readonly Argument<string> _name = DeclarationOptions.Exchange();
    private readonly Option<string> _host = DeclarationOptions.VirtualHost();
    private readonly bool _binds;
    private readonly Option<string?> _key = new("--key", "--routing-key") { Description = "The key or pattern" };
    private readonly Option<string[]> _arguments =
        DeclarationOptions.Table("--arg", "For a headers exchange: a header to match, or x-match=any");
    private readonly Option<string?>[] _destinations =
    [
        new("--queue") { Description = "To this queue, by its name in the virtual host" },
        new("--exchange") { Description = "To this exchange" },
        new("--topic") { Description = "To this Kafka topic, by its full name" },
    ];

    public BindCommand(bool binds)
        : base(binds ? "bind" : "unbind", $"{(binds ? "Add" : "Remove")} a binding to a queue, exchange or topic")
    {
        _binds = binds;
        Arguments.Add(_name);
        Options.AddAll([.. _destinations, _key, _arguments, _host, _format]);
        if (!binds)
            Options.Add(_dryRun);
    }

    protected override async Task RunAsync(BrokerClient client, ParseResult parsed, CancellationToken token)
    {
        if (Array.FindAll(_destinations, each => parsed.GetValue(each) is not null) is not [var destination])
            throw new UsageException("give exactly one of --queue, --exchange and --topic");
        BindingDefinition binding = new(
            parsed.GetRequiredValue(_name), parsed.GetValue(destination)!, destination.Name.TrimStart('-'),
            parsed.GetValue(_key) ?? "", parsed.GetRequiredValue(_host), parsed.GetTable(_arguments));
        if (!_binds && parsed.GetValue(_dryRun))
        {
            ProposedChange change =
                new(ProposedChange.Delete, ProposedChange.Binding, binding.Source) { BindingDefinition = binding };
            ExitCode = await DryRun.PrintAsync(client, change, parsed.GetValue(_format), token);
            return;
        }

        string subject = $"the binding of '{binding.Source}' to {binding.DestinationType} '{binding.Destination}' "
            + $"with key '{binding.RoutingKey}'";
        bool changed = await (_binds
            ? client.Exchanges.BindAsync(binding, token: token)
            : client.Exchanges.UnbindAsync(binding, token));
        if (_binds)
            DeclarationOutput.PrintCreation(parsed.GetValue(_format), subject, changed);
        else
            ExitCode = DeclarationOutput.PrintDeletion(parsed.GetValue(_format), subject, changed);
    }
}
