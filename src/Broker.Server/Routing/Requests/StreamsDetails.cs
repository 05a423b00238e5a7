using Response = Broker.Protocol.Messages.StreamsGroupDescribeResponse;

namespace Broker.Server.Routing.Requests;

/// <summary>The topology and tasks of a streams group. The HTTP API returns these records as they are.</summary>
internal sealed record StreamsDetails(string? Problem, SubtopologyTopics[] Subtopologies, MemberTasks[] Members)
{
    public static StreamsDetails Of(Response.DescribedGroup group) => new(
        group.Problem,
        [
            .. group.Topology!.Subtopologies!.Select(part => new SubtopologyTopics(
                part.SubtopologyId,
                [.. part.SourceTopics],
                [.. part.RepartitionSourceTopics.Select(topic => topic.Name)],
                [.. part.RepartitionSinkTopics],
                [.. part.StateChangelogTopics.Select(topic => topic.Name)])),
        ],
        [
            .. group.Members.OrderBy(each => each.ClientId, StringComparer.Ordinal).Select(member => new MemberTasks(
                member.MemberId,
                member.ProcessId,
                member.UserEndpoint is { } endpoint ? $"{endpoint.Host}:{endpoint.Port}" : null,
                NamesOf(member.Assignment.ActiveTasks),
                NamesOf(member.Assignment.StandbyTasks))),
        ]);

    private static string[] NamesOf(IEnumerable<Response.TaskIds> tasks) =>
        [.. tasks.SelectMany(each => each.Partitions, (each, index) => $"{each.SubtopologyId}_{index}")];
}

internal sealed record SubtopologyTopics(
    string Id, string[] SourceTopics, string[] RepartitionSourceTopics, string[] RepartitionSinkTopics,
    string[] ChangelogTopics);

internal sealed record MemberTasks(
    string Id, string ProcessId, string? Endpoint, string[] ActiveTasks, string[] StandbyTasks);
