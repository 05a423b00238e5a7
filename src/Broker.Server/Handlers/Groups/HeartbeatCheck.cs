using Broker.Protocol;
using Broker.Protocol.Messages;
using Broker.Server.Groups.Consumer;

namespace Broker.Server.Handlers.Groups;

/// <summary>Validates the fields of a ConsumerGroupHeartbeat request, independently of the group's state.</summary>
internal static class HeartbeatCheck
{
    public static (ErrorCode Error, string? Why) Of(
        ConsumerGroupHeartbeatRequest request, short version, IReadOnlyList<string> assignors)
    {
        if (Missing(request, version) is { } missing)
            return (ErrorCode.InvalidRequest, missing);
        if (request.ServerAssignor is { } assignor && !assignors.Contains(assignor))
        {
            return (ErrorCode.UnsupportedAssignor,
                $"Assignor '{assignor}' is not supported; use one of: {string.Join(", ", assignors)}.");
        }

        return string.IsNullOrEmpty(request.SubscribedTopicRegex)
            || TopicPattern.IsValid(request.SubscribedTopicRegex)
            ? (ErrorCode.None, null)
            : (ErrorCode.InvalidRegularExpression,
                $"SubscribedTopicRegex must be a valid RE2 regular expression of at most {TopicPattern.MaxLength} "
                + "characters, without backreferences or lookarounds.");
    }

    private static string? Missing(ConsumerGroupHeartbeatRequest request, short version) => request switch
    {
        { GroupId.Length: 0 } => "GroupId is empty.",
        { InstanceId.Length: 0 } => "InstanceId is empty; set a value or null.",
        { RackId.Length: 0 } => "RackId is empty; set a value or null.",
        { MemberEpoch: < -2 } => "MemberEpoch is less than -2.",
        { MemberId.Length: 0 } when version > 0 || request.MemberEpoch != 0 => "MemberId is empty.",
        { MemberEpoch: -2, InstanceId: null } => "InstanceId is missing: only a static member can leave temporarily.",
        { MemberEpoch: not 0 } => null,
        { RebalanceTimeoutMs: < 0 } => "RebalanceTimeoutMs is required when joining.",
        { TopicPartitions: not { Count: 0 } } => "TopicPartitions must be empty when joining.",
        { SubscribedTopicNames: null, SubscribedTopicRegex: null } =>
            "SubscribedTopicNames or SubscribedTopicRegex is required when joining.",
        _ => null,
    };
}
