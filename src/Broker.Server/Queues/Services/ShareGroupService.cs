using Broker.Metadata;
using Broker.Model.Acls;
using Broker.Protocol;
using Broker.Server.Configuration;
using Broker.Server.Controller;
using Broker.Server.Coordination;
using Broker.Server.Groups.Share;
using Broker.Server.Security;
using Broker.Server.Timing;

namespace Broker.Server.Queues.Services;

/// <summary>Share group membership. Thread-safe.</summary>
internal sealed class ShareGroupService(
    IClusterView cluster,
    ShareGroupFinder finder,
    InternalTopic offsetsTopic,
    ShareRegistrar registrar,
    ShareGroupOptions options,
    QueueUses uses,
    Authorizer authorizer,
    TimeProvider time)
{
    private const int MaxMemberIdLength = 36;

    public TimeSpan HeartbeatIntervalOf(string group) => options.For(group, cluster.Image).HeartbeatInterval;

    /// <summary>On the coordinator only. Completes when the result is committed.</summary>
    public async Task<ShareResult> HeartbeatAsync(CallContext call, string group, ShareHeartbeat request)
    {
        ShareResult? rejection = finder.Reject(call, AclOperation.Read, group)
            ?? DenyTopics(call, AclOperation.Describe, group, request.Topics ?? []);
        if (rejection is { Error: ErrorCode.InvalidGroupId })
            return rejection with { Error = ErrorCode.InvalidRequest };
        if (rejection is not null)
            return rejection;
        if (Validate(request) is { } invalid)
            return ShareResult.Failed(group, ErrorCode.InvalidRequest, invalid);
        uses.Touch(group);
        return await finder.CallAsync(group, coordinator => coordinator.HeartbeatAsync(group, request, call.Client));
    }

    /// <summary>On the coordinator only. Also requires Describe on the subscribed topics.</summary>
    public ShareResult Describe(CallContext call, string group)
    {
        ShareResult found = finder.Reject(call, AclOperation.Describe, group) ?? finder.Describe(group);
        IEnumerable<string> subscribed = found.Group.Members.Values.SelectMany(member => member.Topics).Distinct();
        IEnumerable<string> hidden = found.Group.Topics.Where(topic => !authorizer.CanSeeTopic(call, topic));
        return DenyTopics(call, AclOperation.Describe, group, subscribed, isNameKnown: false)
            ?? found with { Group = found.Group with { Topics = found.Group.Topics.Except(hidden) } };
    }

    /// <summary>
    /// Makes a group whose consumers send no heartbeats known to its coordinator, so that it can be listed, described
    /// and deleted. Works on any broker, writes only the first time, and retries until the call's timeout.
    /// </summary>
    public async Task<ShareRegistration> RegisterAsync(CallContext call, string group, string topic)
    {
        ShareResult? rejection =
            finder.Reject(call, AclOperation.Read, group) ?? DenyTopics(call, AclOperation.Read, group, [topic]);
        if (rejection is not null)
            return new(rejection.Error, rejection.Message);
        if (cluster.Image.FindTopic(topic) is null)
            return new(ErrorCode.UnknownTopicOrPartition, $"Topic '{topic}' does not exist.");

        ShareRegistration result = await new Retries(time, call.Timeout, call.Cancellation).RunAsync(
            TryOnceAsync,
            each => each.Error is not (ErrorCode.None or ErrorCode.PolicyViolation or ErrorCode.GroupIdNotFound));
        call.Cancellation.ThrowIfCancellationRequested();
        return result.Error switch
        {
            ErrorCode.None => result,
            ErrorCode.PolicyViolation =>
                new(result.Error, "The groups budget is full. Delete unused groups, or raise budget.groups.bytes."),
            ErrorCode.GroupIdNotFound =>
                new(result.Error, $"Group '{group}' is not a share group; use another group id."),
            _ => new(
                ErrorCode.CoordinatorNotAvailable,
                $"The first read of share group '{group}' needs its coordinator. "
                + (result.Message ?? $"Its partition of {InternalTopics.ConsumerOffsets} has no reachable leader.")
                + " Start the stopped brokers; see `broker cluster health`."),
        };

        async Task<ShareRegistration> TryOnceAsync()
        {
            (TopicImage? offsets, string? reason) = await offsetsTopic.EnsureAsync();
            return offsets is null
                ? new(ErrorCode.CoordinatorNotAvailable, reason)
                : await registrar.RegisterAsync(
                    cluster.LeaderOf(offsets, KeyPartitions.Of(group, offsets.Partitions.Count)).Leader,
                    group,
                    topic,
                    call.Cancellation);
        }
    }

    private static string? Validate(ShareHeartbeat request) => request switch
    {
        _ when string.IsNullOrWhiteSpace(request.MemberId) || request.MemberId.Length > MaxMemberIdLength =>
            $"MemberId needs 1 to {MaxMemberIdLength} characters; use a UUID.",
        { RackId.Length: 0 } => "RackId is empty; set a value or null.",
        { RackId.Length: > ShareGroupFinder.MaxIdLength } or { ClientId.Length: > ShareGroupFinder.MaxIdLength } =>
            $"RackId and the client id may have at most {ShareGroupFinder.MaxIdLength} characters.",
        { Epoch: < ShareHeartbeat.LeaveEpoch } => "MemberEpoch is less than -1.",
        { Epoch: ShareHeartbeat.JoinEpoch, Topics: null or [] } => "SubscribedTopicNames is required when joining.",
        { Topics: { } topics } when topics.Any(topic => topic.Length > TopicNames.MaxLength) =>
            $"A topic name has at most {TopicNames.MaxLength} characters.",
        _ => null,
    };

    private ShareResult? DenyTopics(
        CallContext call, AclOperation operation, string group, IEnumerable<string> topics, bool isNameKnown = true)
    {
        foreach (string topic in topics)
        {
            if (authorizer.Denial(call, operation, Resource.Topic(topic), isNameKnown) is { } denial)
                return ShareResult.Failed(group, denial.Code, denial.Message);
        }

        return null;
    }
}
