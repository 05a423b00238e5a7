using Broker.Model;
using Broker.Model.Acls;
using Broker.Protocol;
using Broker.Replication;
using Broker.Server.Configuration;
using Broker.Server.Configuration.Live;
using Broker.Server.Controller;
using Broker.Server.Groups;
using Broker.Server.Groups.Classic;
using Broker.Server.Groups.Consumer;
using Broker.Server.Security;

namespace Broker.Server.Services;

/// <summary>Group membership in the classic and consumer protocols, on the group's coordinator. Thread-safe.</summary>
internal sealed class MembershipService(
    IClusterView cluster, GroupCoordinators groups, LiveOptions options, Authorizer authorizer)
{
    private readonly GroupFinder _finder = new(groups, authorizer);

    private ConsumerGroupOptions Options => options.At(cluster.Image).Groups.Consumers;

    /// <summary>A member's host as Kafka reports it, with a leading slash.</summary>
    public static string HostOf(in CallContext call) => "/" + call.Address;

    public TimeSpan HeartbeatIntervalOf(string group) => Options.For(group, cluster.Image).HeartbeatInterval;

    public async Task<JoinAnswer> JoinAsync(CallContext call, string group, JoinAsk request)
    {
        if (_finder.Find(call, AclOperation.Read, group, out ErrorCode error) is not { } coordinator)
            return JoinAnswer.Refuse(error, request.MemberId);

        // The limits also apply to a classic member of a consumer protocol group.
        GroupOptions limits = options.At(cluster.Image).Groups;
        if (request.SessionTimeout < limits.MinSessionTimeout || request.SessionTimeout > limits.MaxSessionTimeout)
            return JoinAnswer.Refuse(ErrorCode.InvalidSessionTimeout, request.MemberId);

        try
        {
            Task<JoinAnswer> joined = coordinator.JoinAsync(group, request, call.Client);
            return await WaitAsync(call, coordinator, group, new(request.MemberId, request.InstanceId), joined)
                ?? JoinAnswer.Refuse(ErrorCode.GroupAuthorizationFailed, request.MemberId);
        }
        catch (OperationCanceledException)
        {
            return JoinAnswer.Refuse(ErrorCode.CoordinatorNotAvailable, request.MemberId);
        }
    }

    public async Task<SyncAnswer> SyncAsync(CallContext call, string group, SyncAsk request)
    {
        if (_finder.Find(call, AclOperation.Read, group, out ErrorCode error) is not { } coordinator)
            return SyncAnswer.Refuse(error);

        try
        {
            LeavingMember member = new(request.Claim.MemberId, request.Claim.InstanceId);
            return await WaitAsync(call, coordinator, group, member, coordinator.SyncAsync(group, request))
                ?? SyncAnswer.Refuse(ErrorCode.GroupAuthorizationFailed);
        }
        catch (OperationCanceledException)
        {
            return SyncAnswer.Refuse(ErrorCode.CoordinatorNotAvailable);
        }
    }

    public ErrorCode Heartbeat(in CallContext call, string group, MemberClaim claim) =>
        _finder.Find(call, AclOperation.Read, group, out ErrorCode error)?.Heartbeat(group, claim) ?? error;

    public async Task<(ErrorCode Error, IReadOnlyList<ErrorCode> Results)> LeaveAsync(
        CallContext call, string group, IReadOnlyList<LeavingMember> members) =>
        _finder.Find(call, AclOperation.Read, group, out ErrorCode error) is { } coordinator
            ? await coordinator.LeaveAsync(group, members)
            : (error, []);

    /// <summary>A heartbeat of the consumer protocol (KIP-848). An empty member id is replaced by a new one.</summary>
    /// <param name="validate">The adapter's checks, given the enabled assignors. Runs after authorization.</param>
    public async Task<HeartbeatResult> HeartbeatAsync(
        CallContext call,
        string group,
        HeartbeatArgs request,
        Func<IReadOnlyList<string>, (ErrorCode, string?)> validate)
    {
        (ErrorCode error, string? message) = Rejection(call, group, request) ?? validate(Options.Assignors);
        GroupCoordinator? coordinator = null;
        if (error == ErrorCode.None)
            error = groups.Find(group, out coordinator);
        if (coordinator is null)
            return HeartbeatResult.Refuse(error, request.MemberId, message);

        if (authorizer.Version is { } acls)
            request = request with { Access = new((call.Principal, call.Address), acls, CanSee) };
        HeartbeatResult result = await coordinator.HeartbeatAsync(
            group,
            request.MemberId.Length > 0 ? request : request with { MemberId = groups.NewMemberId() },
            call.Client);

        // A pattern may match topics that the member must not learn of.
        return authorizer.IsEnabled ? result with { Assigned = result.Assigned?.Where(IsVisible) } : result;

        bool IsVisible(PartitionId id) => cluster.Image.FindTopic(id.Topic) is not { } topic || CanSee(topic.Name);

        bool CanSee(string topic) => authorizer.CanSeeTopic(call, topic);
    }

    /// <summary>Waits for a rebalance. Returns null, and removes the member, if its access is revoked.</summary>
    private async Task<T?> WaitAsync<T>(
        CallContext call, GroupCoordinator coordinator, string group, LeavingMember member, Task<T> response)
        where T : class
    {
        var changes = new Pulse();
        using IDisposable? watch = authorizer.Watch(call, changes.Fire);
        while (true)
        {
            Task changed = changes.Next;
            if (authorizer.Denies(call, AclOperation.Read, Resource.Group(group)))
                break;
            if (watch is null || response.IsCompleted)
                return await response.OrCancelledAsync(call.Cancellation);
            await Waiting.FirstAsync(response, changed).OrCancelledAsync(call.Cancellation);
        }

        // It could otherwise be assigned partitions, or lead the rebalance, until its session times out.
        await coordinator.LeaveAsync(group, [member]);
        return null;
    }

    private (ErrorCode, string?)? Rejection(CallContext call, string group, HeartbeatArgs request) =>
        authorizer.Denial(call, AclOperation.Read, Resource.Group(group))
        ?? request.Topics?.Select(topic => authorizer.Denial(call, AclOperation.Describe, Resource.Topic(topic)))
            .FirstOrDefault(denial => denial is not null);
}
