using Broker.Model.Acls;
using Broker.Protocol;
using Broker.Server.Configuration;
using Broker.Server.Controller;
using Broker.Server.Groups;
using Broker.Server.Groups.Consumer;
using Broker.Server.Groups.Streams;
using Broker.Server.Security;

namespace Broker.Server.Services.Streams;

/// <summary>Membership in streams groups (KIP-1071), on the group's coordinator. Thread-safe.</summary>
internal sealed class StreamsGroupService(
    IClusterView cluster,
    GroupCoordinators groups,
    InternalTopicCreator creator,
    StreamsGroupOptions options,
    Authorizer authorizer)
{
    public TimeSpan HeartbeatIntervalOf(string group) => options.For(group, cluster.Image).HeartbeatInterval;

    /// <param name="invalid">The result of the adapter's checks, which is reported after authorization.</param>
    public async Task<StreamsResult> HeartbeatAsync(
        CallContext call, string group, HeartbeatArgs request, (ErrorCode, string?)? invalid)
    {
        Topology? offered = request.Streams!.Topology;
        if ((Rejection(call, group, offered) ?? invalid ?? Check(offered, TopologyRules.CheckStructure)) is { } refusal)
            return Refuse(refusal);
        ErrorCode error = groups.Find(group, out GroupCoordinator? coordinator);
        if (coordinator is null)
            return Refuse((error, null));

        HeartbeatResult result = await coordinator.HeartbeatAsync(group, request, call.Client);
        if (result.Group is not { Topology: { } topology, Layout: { } layout } state)
            return new StreamsResult(result, [], null);
        groups.Blocked.Report(group, layout.Problem is not null || state.Streams.ShutdownRequester is not null);

        // These parts name the group's topics, which the member may not have declared, or may no longer see.
        int epoch = state.Streams.EndpointEpoch;
        bool needsEndpoints = request.Streams.EndpointEpoch != epoch || (request.IsJoin && epoch != 0);
        if ((needsEndpoints || layout.Problem is not null) && Denial(call, topology, isNameKnown: false) is { } denial)
            return Refuse(denial);
        if (layout.Missing.Count > 0)
            creator.Start(call, topology, layout.Missing);
        return new StreamsResult(
            result,
            [.. StreamsStatus.Of(state, request.MemberId).Select(status => creator.WithFailure(topology, status))],
            needsEndpoints ? EndpointPartitions.Of(state) : null);

        StreamsResult Refuse((ErrorCode Code, string? Message) why) =>
            new(HeartbeatResult.Refuse(why.Code, request.MemberId, why.Message), [], null);
    }

    /// <summary>The layout of a streams group, and why it cannot run. An empty group uses the current topics.</summary>
    public (TopologyLayout Layout, string? Problem) Inspect(ConsumerGroup group)
    {
        Topology topology = group.Topology!;
        TopologyLayout layout =
            group.Members.IsEmpty ? new(topology, new TopicShapes(cluster.Image.Topics)) : group.Layout!;
        StreamsStatus? status = StreamsStatus.ShutdownOf(group) ?? layout.Problem;
        return (layout, status is null ? null : creator.WithFailure(topology, status).Detail);
    }

    private static (ErrorCode, string?)? Check(Topology? topology, Func<Topology, string?> rule) =>
        topology is not null && rule(topology) is { } reason ? (ErrorCode.StreamsInvalidTopology, reason) : null;

    private (ErrorCode, string?)? Rejection(CallContext call, string group, Topology? topology) =>
        authorizer.Denial(call, AclOperation.Read, Resource.Group(group))
        ?? Check(topology, TopologyRules.CheckNames) ?? Denial(call, topology, isNameKnown: true);

    private (ErrorCode, string?)? Denial(CallContext call, Topology? topology, bool isNameKnown) => topology?.TopicNames
        .Select(topic => authorizer.Denial(call, AclOperation.Describe, Resource.Topic(topic), isNameKnown))
        .FirstOrDefault(denial => denial is not null);
}

/// <param name="Endpoints">Null if the member has the current ones.</param>
internal sealed record StreamsResult(HeartbeatResult Member, StreamsStatus[] Statuses, EndpointPartitions[]? Endpoints);
