using System.CommandLine;
using System.Text.Json.Nodes;
using Broker.Cli.Output;
using Broker.Client;
using Broker.Model;
using Broker.Protocol.Admin.Teams;

namespace Broker.Cli.Commands.Teams;

/// <summary><c>broker team list</c></summary>
internal sealed class ListTeamsCommand : ClientCommand
{
    private readonly Option<OutputFormat> _format = CommonOptions.Format();

    public ListTeamsCommand()
        : base("list", "List the limits and usage of teams") => Options.Add(_format);

    public static JsonObject JsonOf(TeamStatus team) => new()
    {
        ["prefix"] = team.Limits.Prefix,
        ["topics"] = team.Topics,
        ["partitions"] = team.Partitions,
        ["maxPartitions"] = team.Limits.MaxPartitions,
        ["bytes"] = team.Bytes,
        ["maxBytes"] = team.Limits.MaxBytes,
        ["minReplicationFactor"] = team.Limits.MinReplicationFactor,
        ["topicsBelowMinReplicationFactor"] = team.TopicsBelowMinReplicationFactor,
        ["allowRestore"] = team.Limits.AllowRestore,
    };

    public static void PrintTable(IEnumerable<TeamStatus> teams) => TextTable.Print(
        ["PREFIX", "TOPICS", "PARTITIONS", "STORED", "MIN REPLICAS", "RESTORE"],
        teams.Select(string[] (team) =>
        [
            team.Limits.Prefix,
            $"{team.Topics}",
            Usage(team.Partitions, team.Limits.MaxPartitions, count => $"{count}"),
            Usage(team.Bytes, team.Limits.MaxBytes, ByteText.Of),
            (team.Limits.MinReplicationFactor is { } min ? $"{min}" : "-")
                + (team.TopicsBelowMinReplicationFactor is > 0 and var below ? $" ({below} below)" : ""),
            team.Limits.AllowRestore ? "yes" : "no",
        ]));

    protected override async Task RunAsync(BrokerClient client, ParseResult parsed, CancellationToken token)
    {
        IReadOnlyList<TeamStatus> teams = await client.Teams.ListAsync(token);
        if (parsed.GetValue(_format) == OutputFormat.Json)
            Json.Print(teams.Select(JsonOf));
        else
            PrintTable(teams);
    }

    private static string Usage(long used, long? limit, Func<long, string> format) =>
        limit is { } max ? $"{format(used)} of {format(max)}{(used >= max ? " (full)" : "")}" : format(used);
}
