using System.CommandLine;
using System.Globalization;
using System.Text.Json.Nodes;
using Broker.Cli.Output;
using Broker.Client;
using Broker.Model.Quotas;

namespace Broker.Cli.Commands.Access;

/// <summary><c>broker quota list</c></summary>
internal sealed class ListQuotasCommand()
    : ResultCommand("list", "List all client quotas")
{
    public static Result ResultOf(IEnumerable<ClientQuota> quotas)
    {
        JsonArray json = quotas.Select(quota => new JsonObject
        {
            ["user"] = quota.Entity.User,
            ["clientId"] = quota.Entity.ClientId,
            ["ip"] = quota.Entity.Ip,
            ["key"] = quota.Key,
            ["value"] = quota.Value,
        }).ToJson();
        return new(json, new TextTable(
            ["ENTITY", "QUOTA", "LIMIT"],
            quotas.Select(string[] (each) =>
                [$"{each.Entity}", each.Key, each.Value.ToString(CultureInfo.InvariantCulture)])));
    }

    protected override async Task<Result?> ExecuteAsync(
        BrokerClient client, ParseResult parsed, CancellationToken token) =>
        ResultOf(await client.Quotas.ListAsync(token));
}
