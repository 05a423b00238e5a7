using System.CommandLine;
using Broker.Client;
using Broker.Protocol;
using Broker.Protocol.Admin.Exchanges;
using Broker.Protocol.Admin.Protecting;

namespace Broker.Cli.Commands.Exchanges;

/// <summary><c>broker exchange bind</c> and <c>unbind</c>, which take the same options.</summary>
internal sealed class BindCommand : ClientCommand
{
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
        Options.AddAll([.. _destinations, _key, _arguments, _host, CommonOptions.Format(), DryRun.Option()]);
        if (!binds)
            Options.Add(LossConsent.AcceptOption());
    }

    protected override async Task RunAsync(BrokerClient client, ParseResult parsed, CancellationToken token)
    {
        if (Array.FindAll(_destinations, each => parsed.GetValue(each) is not null) is not [var destination])
            throw new UsageException("give exactly one of --queue, --exchange and --topic");
        BindingDefinition binding = new(
            parsed.GetRequiredValue(_name), parsed.GetValue(destination)!, destination.Name.TrimStart('-'),
            parsed.GetValue(_key) ?? "", parsed.GetRequiredValue(_host), parsed.GetTable(_arguments));
        string subject = $"the binding of '{binding.Source}' to {binding.DestinationType} '{binding.Destination}' "
            + $"with key '{binding.RoutingKey}'";
        Intent intent = _binds
            ? new($"create {subject}", _ => client.Exchanges.BindAsync(binding, validateOnly: true, token))
            : new($"delete {subject}", _ => RequireBindingAsync(client, binding, token))
            {
                Change = new(ProposedChange.Delete, ProposedChange.Binding, binding.Source)
                {
                    BindingDefinition = binding,
                },
                NameOfLoss = Intent.OfSideEffects(LossNameOf(binding)),
            };
        if (await StopsAtAsync(intent))
            return;

        bool changed = await (_binds
            ? client.Exchanges.BindAsync(binding, token: token)
            : client.Exchanges.UnbindAsync(binding, token));
        if (_binds)
            parsed.Print(DeclarationOutput.OfCreation(subject, changed));
        else
            ExitCode = DeclarationOutput.PrintDeletion(parsed, subject, changed);
    }

    private static string LossNameOf(BindingDefinition binding) => NamedLoss.NameOf(
        "bindings",
        binding.DestinationType == BindingDefinition.Topic ? VirtualHostDefinition.DefaultName : binding.VirtualHost,
        binding.Destination);

    /// <summary>Removing a binding needs the same permissions as adding it.</summary>
    private static async Task RequireBindingAsync(
        BrokerClient client, BindingDefinition binding, CancellationToken token) => Preflight.Require(
        !await client.Exchanges.BindAsync(binding, validateOnly: true, token), ErrorCode.ResourceNotFound,
        "there is no such binding; see 'broker exchange describe'");
}
