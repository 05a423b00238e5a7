using System.CommandLine;
using System.Text.Json.Nodes;
using Broker.Cli.Output;
using Broker.Client;
using Broker.Client.Groups;
using Broker.Model;

namespace Broker.Cli.Commands.Groups;

/// <summary><c>broker group list</c>. Ends with 1 where a broker did not tell of its groups.</summary>
internal sealed class ListGroupsCommand : ClientCommand
{
    private readonly Option<OutputFormat> _format = CommonOptions.Format();

    public ListGroupsCommand()
        : base("list", "List all groups with their states and coordinators") =>
        Options.Add(_format);

    protected override async Task RunAsync(BrokerClient client, ParseResult parsed, CancellationToken token)
    {
        GroupSurvey survey = await client.Groups.ListAsync(token);
        if (parsed.GetValue(_format) == OutputFormat.Json)
        {
            Json.Print(new JsonObject
            {
                ["groups"] = survey.Groups.Select(ForMachines).ToJson(),
                ["notTold"] = survey.Silent.Select(told => new JsonObject
                {
                    ["broker"] = told.Key.Value,
                    ["why"] = told.Value,
                }).ToJson(),
            });
        }
        else
        {
            TextTable.Print(["GROUP", "STATE", "TYPE", "PROTOCOL TYPE", "COORDINATOR"], survey.Groups.Select(Row));
        }

        foreach ((BrokerId broker, string why) in survey.Silent)
            await Console.Error.WriteLineAsync($"broker: groups of broker {broker} may be missing: {why}");
        ExitCode = survey.Silent.Count == 0 ? 0 : 1;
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
