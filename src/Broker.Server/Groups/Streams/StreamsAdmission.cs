using Broker.Protocol;
using Broker.Server.Groups.Consumer;

namespace Broker.Server.Groups.Streams;

/// <summary>
/// Adds the rules of streams groups to <see cref="Admission"/>: the group's type, its topology and shutdown requests.
/// </summary>
internal static class StreamsAdmission
{
    /// <summary>For a heartbeat of the streams protocol, or any heartbeat to a streams group.</summary>
    public static (ConsumerGroup Group, HeartbeatResult? Refusal) Admit(
        ConsumerGroup group, HeartbeatArgs request, int maxSize)
    {
        ConsumerGroup next = request.IsJoin && group.Members.IsEmpty ? Restart(group, request) : group;
        if ((CheckType(next, request) ?? CheckTopology(next, request)) is var (error, message))
            return (group, HeartbeatResult.Refuse(error, request.MemberId, message));

        (next, HeartbeatResult? refusal) = Admission.Admit(next, request, maxSize);

        // A failing member sends its request when it leaves, by which time its session may have expired.
        if (request.Streams is { RequestsShutdown: true } && (refusal is null || request.IsLeave)
            && next.Streams.ShutdownRequester is null)
        {
            next = next with { Streams = next.Streams with { ShutdownRequester = request.MemberId } };
        }

        return (next, refusal);
    }

    // An empty group takes the type and topology of its next member. Members need an epoch above 0 even while the
    // first assignment is delayed.
    private static ConsumerGroup Restart(ConsumerGroup group, HeartbeatArgs request) => group with
    {
        Topology = request.Streams?.Topology,
        Streams = default,
        Epoch = Math.Max(1, group.Epoch),
        TargetEpoch = Math.Max(1, group.TargetEpoch),
    };

    private static (ErrorCode, string)? CheckType(ConsumerGroup group, HeartbeatArgs request)
    {
        if (request.Streams is not null && group.Topology is null)
        {
            return (ErrorCode.GroupIdNotFound, group.Members.IsEmpty
                ? $"Streams group '{group.Id}' does not exist."
                : $"Group '{group.Id}' is a consumer group. Stop its members, or use another application.id.");
        }

        // An administrator removes members with LeaveGroup.
        if (request.Streams is not null || group.Topology is null || request.IsLeave)
            return null;
        return (request.Classic is null ? ErrorCode.GroupIdNotFound : ErrorCode.InconsistentGroupProtocol,
            $"Group '{group.Id}' is a streams group. Stop its members, or use another group id.");
    }

    private static (ErrorCode, string)? CheckTopology(ConsumerGroup group, HeartbeatArgs request)
    {
        if (request.Streams?.Topology is { } offered && offered.Epoch >= group.Topology!.Epoch
            && !Topology.AreEqual(offered, group.Topology))
        {
            return (ErrorCode.InvalidRequest, $"The members of group '{group.Id}' run another topology. Stop them all, "
                + "and start the new version once the group is empty.");
        }

        // A member may still hold tasks of a topic that has been recreated with fewer partitions.
        return request is { IsLeave: false, Owned: { Count: > 0 } owned } && group.Layout is { Problem: null } layout
            && group.Members.TryGetValue(request.MemberId, out ConsumerMember? member)
            && request.Epoch == member.Current.Epoch
            && owned.Any(task => !layout.Contains(task) && !member.Holds(task))
                ? (ErrorCode.InvalidRequest, "The member reports a task that the group's topology does not have.")
                : null;
    }
}
