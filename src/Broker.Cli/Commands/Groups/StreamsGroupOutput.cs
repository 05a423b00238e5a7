using System.Text.Json.Nodes;
using Broker.Cli.Output;
using Broker.Client.Groups;

namespace Broker.Cli.Commands.Groups;

/// <summary>The part of <c>broker group describe</c> that only a streams group has.</summary>
internal static class StreamsGroupOutput
{
    public static void Print(StreamsGroupDescription streams)
    {
        if (streams.Problem is { } problem)
            Console.WriteLine($"problem: {problem}");
        Console.WriteLine();
        TextTable.Print(["SUBTOPOLOGY", "READS", "REPARTITIONS TO", "CHANGELOGS"], streams.Subtopologies.Select(Row));
        if (streams.Members.Count == 0)
            return;
        Console.WriteLine();
        TextTable.Print(["MEMBER", "PROCESS", "ENDPOINT", "ACTIVE", "STANDBY"], streams.Members.Select(Row));
    }

    public static JsonObject ForMachines(StreamsGroupDescription streams) => new()
    {
        ["problem"] = streams.Problem,
        ["subtopologies"] = streams.Subtopologies.Select(part => new JsonObject
        {
            ["id"] = part.Id,
            ["sourceTopics"] = part.SourceTopics.ToJson(),
            ["repartitionSourceTopics"] = part.RepartitionSourceTopics.ToJson(),
            ["repartitionSinkTopics"] = part.RepartitionSinkTopics.ToJson(),
            ["changelogTopics"] = part.ChangelogTopics.ToJson(),
        }).ToJson(),
        ["members"] = streams.Members.Select(member => new JsonObject
        {
            ["id"] = member.Id,
            ["processId"] = member.ProcessId,
            ["endpoint"] = member.Endpoint,
            ["activeTasks"] = member.ActiveTasks.Select(task => task.ToString()).ToJson(),
            ["standbyTasks"] = member.StandbyTasks.Select(task => task.ToString()).ToJson(),
        }).ToJson(),
    };

    private static string[] Row(StreamsSubtopology part) =>
    [
        part.Id,
        List(part.SourceTopics.Concat(part.RepartitionSourceTopics)),
        List(part.RepartitionSinkTopics),
        List(part.ChangelogTopics),
    ];

    private static string[] Row(StreamsGroupMember member) =>
        [member.Id, member.ProcessId, member.Endpoint ?? "-", List(member.ActiveTasks), List(member.StandbyTasks)];

    private static string List<T>(IEnumerable<T> items) => string.Join(',', items) is { Length: > 0 } text ? text : "-";
}
