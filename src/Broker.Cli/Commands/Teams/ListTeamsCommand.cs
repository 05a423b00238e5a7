using System.CommandLine;
using System.Text.Json.Nodes;
using Broker.Cli.Output;
using Broker.Client;
using Broker.Model;
using Broker.Protocol.Admin.Teams;

namespace Broker.Cli.Commands.Teams;

/// <summary><c>broker team list</c></summary>
internal sealed class ListTeamsCommand()
    : ResultCommand("list", "List the limits and usage of teams")
{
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

    public static TextTable TableOf(IEnumerable<TeamStatus> teams) => new(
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

    protected override async Task<Result?> ExecuteAsync(
        BrokerClient client, ParseResult parsed, CancellationToken token)
    {
        IReadOnlyList<TeamStatus> teams = await client.Teams.ListAsync(token);
        return new(teams.Select(JsonOf).ToJson(), TableOf(teams));
    }

    private static string Usage(long used, long? limit, Func<long, string> format) =>
        limit is { } max ? $"{format(used)} of {format(max)}{(used >= max ? " (full)" : "")}" : format(used);
}
