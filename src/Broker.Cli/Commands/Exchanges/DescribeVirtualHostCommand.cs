using System.CommandLine;
using System.Text.Json.Nodes;
using Broker.Cli.Output;
using Broker.Client;
using Broker.Protocol.Admin.Exchanges;

namespace Broker.Cli.Commands.Exchanges;

/// <summary><c>broker vhost describe</c></summary>
internal sealed class DescribeVirtualHostCommand : ResultCommand
{
    private readonly Argument<string> _name =
        new("vhost") { Description = "The virtual host", DefaultValueFactory = _ => VirtualHostDefinition.DefaultName };

    public DescribeVirtualHostCommand()
        : base("describe", "Show the exchanges, declared queues and bindings of a virtual host")
    {
        Arguments.Add(_name);
    }

    protected override async Task<Result?> ExecuteAsync(
        BrokerClient client, ParseResult parsed, CancellationToken token)
    {
        TopologyDefinitions all = await client.Exchanges.ListAsync(parsed.GetRequiredValue(_name), token);
        JsonObject json = new()
        {
            ["exchanges"] = all.Exchanges.Select(DeclarationOutput.JsonOfExchange).ToJson(),
            ["queues"] = all.Queues.Select(DeclarationOutput.JsonOfQueue).ToJson(),
            ["bindings"] = all.Bindings.Select(DeclarationOutput.JsonOfBinding).ToJson(),
        };
        return new(
            json,
            DeclarationOutput.TableOfExchanges(all.Exchanges),
            "",
            DeclarationOutput.TableOfQueues(all.Queues),
            "",
            DeclarationOutput.TableOfBindings(all.Bindings));
    }
}
