using Broker.Model;
using Response = Broker.Protocol.Messages.StreamsGroupDescribeResponse;

namespace Broker.Client.Groups;

/// <summary>Converts StreamsGroupDescribe responses.</summary>
internal static class StreamsDescriptions
{
    public const string ProtocolType = "streams";

    public static StreamsGroupDescription Of(Response.DescribedGroup group) => new(
        group.GroupId,
        group.GroupState,
        group.GroupEpoch,
        group.AssignmentEpoch,
        group.Topology?.Epoch ?? 0,
        group.Problem,
        [.. group.Topology?.Subtopologies?.Select(Of) ?? []],
        [.. group.Members.Select(Of).OrderBy(member => member.ClientId, StringComparer.Ordinal)]);

    /// <summary>The members with the input partitions of their active tasks.</summary>
    /// <param name="topics">Needed because the inputs of a subtopology can have different partition counts.</param>
    public static IEnumerable<MemberDescription> MembersOf(
        StreamsGroupDescription streams, IEnumerable<TopicDescription> topics)
    {
        var counts = topics.ToDictionary(topic => topic.Name, topic => topic.Partitions.Count);
        return from member in streams.Members
               let assigned =
                   from task in member.ActiveTasks
                   join part in streams.Subtopologies on task.Subtopology equals part.Id
                   from topic in part.SourceTopics.Concat(part.RepartitionSourceTopics)
                   where task.Partition < counts.GetValueOrDefault(topic)
                   select new TopicPartition(topic, task.Partition)
               select new MemberDescription(member.Id, null, member.ClientId, member.Host, [.. assigned]);
    }

    private static StreamsSubtopology Of(Response.Subtopology part) => new(
        part.SubtopologyId,
        [.. part.SourceTopics],
        [.. part.RepartitionSourceTopics.Select(topic => topic.Name)],
        [.. part.RepartitionSinkTopics],
        [.. part.StateChangelogTopics.Select(topic => topic.Name)]);

    private static StreamsGroupMember Of(Response.Member member) => new(
        member.MemberId,
        member.ClientId,
        member.ClientHost,
        member.MemberEpoch,
        member.ProcessId,
        member.UserEndpoint is { } endpoint ? $"{endpoint.Host}:{endpoint.Port}" : null,
        Of(member.Assignment.ActiveTasks),
        Of(member.Assignment.StandbyTasks),
        Of(member.TargetAssignment.ActiveTasks),
        Of(member.TargetAssignment.StandbyTasks));

    private static StreamsTask[] Of(IEnumerable<Response.TaskIds> tasks) =>
        [.. tasks.SelectMany(each => each.Partitions, (each, index) => new StreamsTask(each.SubtopologyId, index))];
}
