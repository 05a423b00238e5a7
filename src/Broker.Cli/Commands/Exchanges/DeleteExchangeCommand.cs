using System.CommandLine;
using Broker.Cli.Output;
using Broker.Client;
using Broker.Metadata.Exchanges;

namespace Broker.Cli.Commands.Exchanges;

/// <summary><c>broker exchange delete</c></summary>
internal sealed class DeleteExchangeCommand : ClientCommand
{
    private readonly Option<OutputFormat> _format = CommonOptions.Format();
    private readonly Argument<string> _name = DeclarationOptions.Exchange();
    private readonly Option<string> _host = DeclarationOptions.VirtualHost();
    private readonly Option<bool> _force = new("--force") { Description = "Delete it with its bindings" };

    public DeleteExchangeCommand()
        : base("delete", "Delete an exchange that is not the source of a binding")
    {
        Arguments.Add(_name);
        Options.AddAll(_host, _force, _format);
    }

    protected override async Task RunAsync(BrokerClient client, ParseResult parsed, CancellationToken token)
    {
        (string name, string host) = (parsed.GetRequiredValue(_name), parsed.GetRequiredValue(_host));
        bool existed = await client.Exchanges.DeleteAsync(name, host, parsed.GetValue(_force), token);
        ExitCode =
            DeclarationOutput.PrintDeletion(parsed.GetValue(_format), TopologyNames.OfExchange(host, name), existed);
    }
}
