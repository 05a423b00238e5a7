using System.CommandLine;
using Broker.Cli.Commands.Protections;
using Broker.Cli.Output;
using Broker.Client;
using Broker.Metadata.Exchanges;
using Broker.Protocol.Admin.Protecting;

namespace Broker.Cli.Commands.Exchanges;

/// <summary><c>broker exchange delete</c></summary>
internal sealed class DeleteExchangeCommand : ClientCommand
{
    private readonly Option<OutputFormat> _format = CommonOptions.Format();
    private readonly Option<bool> _dryRun = DryRun.Option();
    private readonly Argument<string> _name = DeclarationOptions.Exchange();
    private readonly Option<string> _host = DeclarationOptions.VirtualHost();
    private readonly Option<bool> _force = new("--force") { Description = "Delete it with its bindings" };

    public DeleteExchangeCommand()
        : base("delete", "Delete an exchange that is not the source of a binding")
    {
        Arguments.Add(_name);
        Options.AddAll(_host, _force, _dryRun, _format);
    }

    protected override async Task RunAsync(BrokerClient client, ParseResult parsed, CancellationToken token)
    {
        (string name, string host) = (parsed.GetRequiredValue(_name), parsed.GetRequiredValue(_host));
        if (parsed.GetValue(_dryRun))
        {
            ProposedChange change = new(ProposedChange.Delete, ProposedChange.Exchange, name) { Host = host };
            ExitCode = await DryRun.PrintAsync(client, change, parsed.GetValue(_format), token);
            return;
        }

        bool existed = await client.Exchanges.DeleteAsync(name, host, parsed.GetValue(_force), token);
        ExitCode =
            DeclarationOutput.PrintDeletion(parsed.GetValue(_format), TopologyNames.OfExchange(host, name), existed);
    }
}
