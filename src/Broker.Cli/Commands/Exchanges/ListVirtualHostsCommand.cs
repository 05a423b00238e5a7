using System.CommandLine;
using System.Text.Json.Nodes;
using Broker.Cli.Output;
using Broker.Client;
using Broker.Protocol.Admin.Exchanges;

namespace Broker.Cli.Commands.Exchanges;

/// <summary><c>broker vhost list</c></summary>
internal sealed class ListVirtualHostsCommand : ClientCommand
{
    private readonly Option<OutputFormat> _format = CommonOptions.Format();

    public ListVirtualHostsCommand()
        : base("list", "List the virtual hosts, with the prefixes of their names in topics and ACLs")
    {
        Options.Add(_format);
    }

    protected override async Task RunAsync(BrokerClient client, ParseResult parsed, CancellationToken token)
    {
        IReadOnlyList<VirtualHostDefinition> hosts = (await client.Exchanges.ListAsync(token: token)).VirtualHosts;
        if (parsed.GetValue(_format) == OutputFormat.Json)
            Json.Print(hosts.Select(host => new JsonObject { ["name"] = host.Name, ["prefix"] = host.Prefix }));
        else
            TextTable.Print(["VHOST", "PREFIX"], hosts.Select(string[] (host) => [host.Name, host.Prefix ?? ""]));
    }
}
