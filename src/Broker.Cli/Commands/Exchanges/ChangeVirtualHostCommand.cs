using System.CommandLine;
using Broker.Cli.Commands.Protections;
using Broker.Cli.Output;
using Broker.Client;
using Broker.Protocol.Admin.Protecting;

namespace Broker.Cli.Commands.Exchanges;

/// <summary><c>broker vhost create</c> and <c>delete</c></summary>
internal sealed class ChangeVirtualHostCommand : ClientCommand
{
    private readonly Option<OutputFormat> _format = CommonOptions.Format();
    private readonly Option<bool> _dryRun = DryRun.Option();
    private readonly Argument<string> _name = new("vhost") { Description = "The virtual host" };
    private readonly bool _creates;

    public ChangeVirtualHostCommand(bool creates)
        : base(
            creates ? "create" : "delete",
            creates ? "Create a virtual host" : "Delete a virtual host that has no declared queues, with its exchanges")
    {
        _creates = creates;
        Arguments.Add(_name);
        Options.Add(_format);
        if (!creates)
            Options.Add(_dryRun);
    }

    protected override async Task RunAsync(BrokerClient client, ParseResult parsed, CancellationToken token)
    {
        string name = parsed.GetRequiredValue(_name);
        if (!_creates && parsed.GetValue(_dryRun))
        {
            ProposedChange change = new(ProposedChange.Delete, ProposedChange.VirtualHost, name);
            ExitCode = await DryRun.PrintAsync(client, change, parsed.GetValue(_format), token);
            return;
        }

        bool changed = await (_creates
            ? client.Exchanges.DeclareVirtualHostAsync(name, token: token)
            : client.Exchanges.DeleteVirtualHostAsync(name, token));
        if (_creates)
            DeclarationOutput.PrintCreation(parsed.GetValue(_format), $"vhost '{name}'", changed);
        else
            ExitCode = DeclarationOutput.PrintDeletion(parsed.GetValue(_format), $"vhost '{name}'", changed);
        if (_creates && changed)
            await DryRun.WarnAsync(client, [new(ProposedChange.Create, ProposedChange.VirtualHost, name)], token);
    }
}
