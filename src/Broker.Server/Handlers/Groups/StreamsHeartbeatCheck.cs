using Broker.Protocol;
using Request = Broker.Protocol.Messages.StreamsGroupHeartbeatRequest;

namespace Broker.Server.Handlers.Groups;

/// <summary>Validates the fields of a StreamsGroupHeartbeat request, independently of the group's state.</summary>
internal static class StreamsHeartbeatCheck
{
    private const int MaxTextLength = 1000;

    public static (ErrorCode, string?)? Of(Request request)
    {
        if ((Unsupported(request) ?? InvalidText(request) ?? InvalidForEpoch(request)) is { } reason)
            return (ErrorCode.InvalidRequest, reason);
        return request.Topology?.Subtopologies.Any(HasInvalidIndex) == true
            ? (ErrorCode.StreamsInvalidTopology, "A copartition group has a topic index that is out of range.")
            : null;
    }

    // Task offsets are ignored: clients send them from Kafka 4.4 on, and only warm-up tasks would need them.
    private static string? Unsupported(Request request) => request switch
    {
        { InstanceId: not null } =>
            "Streams groups have no static members. Remove group.instance.id, or use group.protocol=classic.",
        { WarmupTasks.Count: > 0 } => "Streams groups have no warm-up tasks.",
        { Topology: { } topology } when topology.Subtopologies.Any(part => part.SourceTopicRegex.Count > 0) =>
            "Streams groups cannot subscribe to a pattern. List the source topics, or use group.protocol=classic.",
        _ => null,
    };

    private static string? InvalidText(Request request)
    {
        (string Name, string? Value)[] ids =
            [("MemberId", request.MemberId), ("GroupId", request.GroupId), ("RackId", request.RackId)];
        foreach ((string name, string? value) in ids)
        {
            if (value is not null && (string.IsNullOrWhiteSpace(value) || value.Length > MaxTextLength))
                return $"{name} must have 1 to {MaxTextLength} characters, and not be blank.";
        }

        return request.ProcessId?.Length > MaxTextLength || request.UserEndpoint?.Host.Length > MaxTextLength
            || request.ClientTags?.Sum(tag => 1L + tag.Key.Length + tag.Value.Length) > MaxTextLength
                ? $"ProcessId, UserEndpoint and ClientTags each have at most {MaxTextLength} characters."
                : null;
    }

    private static string? InvalidForEpoch(Request request) => request switch
    {
        { MemberEpoch: < -1 } => "MemberEpoch is less than -1.",
        { MemberEpoch: 0, RebalanceTimeoutMs: < 0 } => "RebalanceTimeoutMs is required when joining.",
        { MemberEpoch: 0, Topology: null } => "Topology is required when joining.",
        { MemberEpoch: 0, ActiveTasks.Count: 0, StandbyTasks.Count: 0, WarmupTasks.Count: 0 } => null,
        { MemberEpoch: 0 } => "ActiveTasks, StandbyTasks and WarmupTasks must be empty lists when joining.",
        { Topology: not null } => "Topology is allowed only when joining.",
        { ActiveTasks: null, StandbyTasks: null, WarmupTasks: null } => null,
        { ActiveTasks: not null, StandbyTasks: not null, WarmupTasks: not null } => null,
        _ => "Send all of ActiveTasks, StandbyTasks and WarmupTasks, or none.",
    };

    private static bool HasInvalidIndex(Request.Subtopology part) => part.CopartitionGroups.Any(each =>
        each.SourceTopics.Exists(index => index < 0 || index >= part.SourceTopics.Count)
        || each.RepartitionSourceTopics.Exists(index => index < 0 || index >= part.RepartitionSourceTopics.Count));
}
