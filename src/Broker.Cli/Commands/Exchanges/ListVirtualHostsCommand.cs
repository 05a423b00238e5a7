using System.CommandLine;
using System.Text.Json.Nodes;
using Broker.Cli.Output;
using Broker.Client;
using Broker.Protocol.Admin.Exchanges;

namespace Broker.Cli.Commands.Exchanges;

/// <summary><c>broker vhost list</c></summary>
internal sealed class ListVirtualHostsCommand()
    : ResultCommand("list", "List the virtual hosts, with the prefixes of their names in topics and ACLs")
{
    protected override async Task<Result?> ExecuteAsync(
        BrokerClient client, ParseResult parsed, CancellationToken token)
    {
        IReadOnlyList<VirtualHostDefinition> hosts = (await client.Exchanges.ListAsync(token: token)).VirtualHosts;
        return new(
            hosts.Select(host => new JsonObject { ["name"] = host.Name, ["prefix"] = host.Prefix }).ToJson(),
            new TextTable(["VHOST", "PREFIX"], hosts.Select(string[] (host) => [host.Name, host.Prefix ?? ""])));
    }
}
