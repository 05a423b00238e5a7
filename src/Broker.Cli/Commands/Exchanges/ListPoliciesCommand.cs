using System.CommandLine;
using System.Text.Json.Nodes;
using Broker.Cli.Output;
using Broker.Client;
using Broker.Protocol.Admin.Exchanges;
using Broker.Workflows.Setup.Files;

namespace Broker.Cli.Commands.Exchanges;

/// <summary><c>broker policy list</c></summary>
internal sealed class ListPoliciesCommand : ResultCommand
{
    private readonly Option<string?> _host = new("--vhost") { Description = "Only this virtual host" };

    public ListPoliciesCommand()
        : base("list", "List the policies and operator policies, and how many queues and exchanges have each")
    {
        Options.Add(_host);
    }

    protected override async Task<Result?> ExecuteAsync(
        BrokerClient client, ParseResult parsed, CancellationToken token)
    {
        TopologyDefinitions all = await client.Exchanges.ListAsync(parsed.GetValue(_host), token);
        var users = all.Queues.Select(each => (each.VirtualHost, each.AppliedPolicies))
            .Concat(all.Exchanges.Select(each => (each.VirtualHost, each.AppliedPolicies)))
            .SelectMany(each => new[]
            {
                (each.VirtualHost, each.AppliedPolicies?.Policy, false),
                (each.VirtualHost, each.AppliedPolicies?.OperatorPolicy, true),
            })
            .CountBy(each => each).ToDictionary();
        IReadOnlyList<PolicyDefinition> policies = all.Policies;
        JsonArray json = policies.Select(each => new JsonObject
        {
            ["virtualHost"] = each.VirtualHost,
            ["name"] = each.Name,
            ["operator"] = each.IsOperator,
            ["pattern"] = each.Pattern,
            ["applyTo"] = each.ApplyTo,
            ["priority"] = each.Priority,
            ["definition"] = Json.OfArguments(each.Definition),
            ["applied"] = CountOf(each),
        }).ToJson();
        return new(json, new TextTable(
            ["VHOST", "POLICY", "KIND", "PATTERN", "APPLY TO", "PRIORITY", "APPLIED", "DEFINITION"],
            policies.Select(string[] (each) =>
            [
                each.VirtualHost, each.Name, each.IsOperator ? "operator" : "user", each.Pattern, each.ApplyTo,
                $"{each.Priority}", $"{CountOf(each)}", ArgumentTable.Format(each.Definition) ?? "-",
            ])));

        int CountOf(PolicyDefinition each) => users.GetValueOrDefault((each.VirtualHost, each.Name, each.IsOperator));
    }
}
