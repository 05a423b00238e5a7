using System.CommandLine;
using System.Text.Json.Nodes;
using Broker.Cli.Output;
using Broker.Client;
using Broker.Client.Groups;

namespace Broker.Cli.Commands.Groups;

/// <summary><c>broker group list</c>. Ends with 1 where a broker did not tell of its groups.</summary>
internal sealed class ListGroupsCommand()
    : ResultCommand("list", "List all groups with their states, coordinators and lag")
{
    protected override async Task<Result?> ExecuteAsync(
        BrokerClient client, ParseResult parsed, CancellationToken token)
    {
        Task<GroupLags> measuring = GroupLags.ReadAsync(client, group: null, token);
        GroupSurvey survey = await client.Groups.ListAsync(token);
        GroupLags lags = await measuring;
        ExitCode = survey.Silent.Count == 0 ? 0 : 1;
        JsonObject json = new()
        {
            ["groups"] = survey.Groups.Select(group => lags.AddTo(ForMachines(group), group.Id)).ToJson(),
            ["notTold"] = survey.Silent.Select(told => new JsonObject
            {
                ["broker"] = told.Key.Value,
                ["why"] = told.Value,
            }).ToJson(),
        };
        return new(
            json,
            new TextTable(
                ["GROUP", "STATE", "TYPE", "PROTOCOL TYPE", "COORDINATOR", .. GroupLags.Columns],
                survey.Groups.Select(string[] (group) => [.. Row(group), .. lags.Cells(group.Id)])))
        {
            Warnings = survey.Silent.Select(each =>
                $"broker: groups of broker {each.Key} may be missing: {each.Value}").Append(lags.Warning),
        };
    }

    private static JsonObject ForMachines(GroupListing group) => new()
    {
        ["id"] = group.Id,
        ["state"] = group.State,
        ["type"] = group.Type,
        ["protocolType"] = group.ProtocolType,
        ["coordinator"] = group.Coordinator.Value,
    };

    private static string[] Row(GroupListing group) =>
    [
        group.Id,
        group.State,
        group.Type.Length == 0 ? "-" : group.Type,
        group.ProtocolType.Length == 0 ? "-" : group.ProtocolType,
        group.Coordinator.ToString(),
    ];
}
