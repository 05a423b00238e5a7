using System.CommandLine;
using System.Text.Json;
using System.Text.Json.Nodes;
using Broker.Cli.Output;
using Broker.Client;
using Broker.Metadata.Exchanges;
using Broker.Protocol;
using Broker.Protocol.Admin.Exchanges;

namespace Broker.Cli.Commands.Exchanges;

/// <summary><c>broker policy explain</c></summary>
internal sealed class ExplainPolicyCommand : ResultCommand
{
    private readonly Argument<string> _name = new("name") { Description = "A declared queue" };
    private readonly Option<string> _host = DeclarationOptions.VirtualHost();
    private readonly Option<bool> _exchange = new("--exchange") { Description = "The name is that of an exchange" };

    public ExplainPolicyCommand()
        : base("explain", "Show the settings of a queue or exchange, and where each comes from")
    {
        Arguments.Add(_name);
        Options.AddAll(_host, _exchange);
    }

    protected override async Task<Result?> ExecuteAsync(
        BrokerClient client, ParseResult parsed, CancellationToken token)
    {
        (string name, string host) = (parsed.GetRequiredValue(_name), parsed.GetRequiredValue(_host));
        TopologyDefinitions all = await client.Exchanges.ListAsync(host, token);
        bool isExchange = parsed.GetValue(_exchange);
        string subject = isExchange ? TopologyNames.OfExchange(host, name) : TopologyNames.OfQueue(host, name);
        (PolicyStatus? policies, IReadOnlyList<EffectiveSetting>? settings) = (isExchange
            ? all.Exchanges.Where(each => each.Name == name).Select(each => (each.AppliedPolicies, each.Settings))
            : all.Queues.Where(each => each.Name == name).Select(each => (each.AppliedPolicies, each.Settings)))
            .ToArray() is [var found] ? found : throw new RequestException(
                ErrorCode.ResourceNotFound, $"cannot explain {subject}",
                "it is not declared, or this user may not describe it; see 'broker vhost describe'");
        JsonObject json = new()
        {
            ["policy"] = policies?.Policy,
            ["operatorPolicy"] = policies?.OperatorPolicy,
            ["settings"] = Json.OfArguments((settings ?? []).ToDictionary(each => each.Name, each => each.Value)),
            ["sources"] = (settings ?? []).Select(each => new JsonObject
            {
                ["name"] = each.Name,
                ["source"] = each.Source,
                ["sourceName"] = each.SourceName,
            }).ToJson(),
        };
        return new(
            json,
            $"policy: {policies?.Policy ?? "-"}",
            $"operator policy: {policies?.OperatorPolicy ?? "-"}",
            "",
            new TextTable(
                ["SETTING", "VALUE", "SOURCE"],
                (settings ?? []).Select(string[] (each) =>
                    [each.Name, TextOf(each.Value), $"{each.Source} {each.SourceName}".TrimEnd()])));
    }

    /// <summary>The broker reports a rule that is switched off as -1.</summary>
    private static string TextOf(JsonElement value) => value.GetRawText() is var text and not "-1" ? text : "off";
}
