using Broker.Model;
using Broker.Protocol;
using Broker.Server.Groups.Consumer;
using Broker.Server.Groups.Streams;
using Broker.Server.Handlers.Dispatch;
using Broker.Server.Services;
using Broker.Server.Services.Streams;
using Request = Broker.Protocol.Messages.StreamsGroupHeartbeatRequest;
using Response = Broker.Protocol.Messages.StreamsGroupHeartbeatResponse;

namespace Broker.Server.Handlers.Groups;

/// <summary>StreamsGroupHeartbeat, versions 0 and 1 (KIP-1071). Responds when its changes are committed.</summary>
internal sealed class StreamsGroupHeartbeatHandler(StreamsGroupService streams)
    : MessageHandler<Request, Response>(ApiKey.StreamsGroupHeartbeat)
{
    protected override async ValueTask<bool> AnswerAsync(Exchange<Request, Response> exchange, RequestContext context)
    {
        (Request request, Response response) = (exchange.Request, exchange.Response);
        StreamsResult result = await streams.HeartbeatAsync(
            context.Call, request.GroupId, ArgsOf(request, context), StreamsHeartbeatCheck.Of(request));
        HeartbeatResult member = result.Member;
        (response.ErrorCode, response.ErrorMessage) = (member.Error, member.Message);
        if (member.Error == ErrorCode.None)
            (response.MemberId, response.MemberEpoch) = (member.MemberId, member.Epoch);
        if (member.Group is not { Topology: { } topology } group)
            return true;

        response.HeartbeatIntervalMs = (int)streams.HeartbeatIntervalOf(group.Id).TotalMilliseconds;
        response.Status = [.. result.Statuses.Select(
            status => new Response.GroupStatus { StatusCode = (sbyte)status.Code, StatusDetail = status.Detail })];
        if (member.Assigned is { } tasks)
        {
            response.ActiveTasks = [.. topology.Tasks(tasks, active: true).Select(EntryOf)];
            response.StandbyTasks = [.. topology.Tasks(tasks, active: false).Select(EntryOf)];
            response.WarmupTasks = [];
        }

        response.EndpointInformationEpoch = group.Streams.EndpointEpoch;
        if (result.Endpoints is { } endpoints)
            response.PartitionsByUserEndpoint = [.. endpoints.Select(EntryOf)];
        return true;
    }

    private static HeartbeatArgs ArgsOf(Request request, in RequestContext context) => new()
    {
        MemberId = request.MemberId,
        Epoch = request.MemberEpoch,
        RackId = request.RackId,
        ClientId = context.Header.ClientId ?? "",
        ClientHost = MembershipService.HostOf(context.Call),
        RebalanceTimeout =
            request.RebalanceTimeoutMs < 0 ? null : TimeSpan.FromMilliseconds(request.RebalanceTimeoutMs),
        Owned = request is { ActiveTasks: { } active, StandbyTasks: { } standby }
            ? PartitionSet.Of(TasksOf(active).Concat(TasksOf(standby).Select(TaskIds.Standby)))
            : null,
        Streams = new StreamsHeartbeat
        {
            Topology = request.Topology is { } topology ? TopologyCodec.Read(topology) : null,
            ProcessId = request.ProcessId,
            Endpoint = request.UserEndpoint is { } endpoint ? new(endpoint.Host, endpoint.Port) : null,
            Tags = request.ClientTags?.Select(tag => (tag.Key, tag.Value)).ToArray(),
            EndpointEpoch = request.EndpointInformationEpoch,
            RequestsShutdown = request.ShutdownApplication,
        },
    };

    private static PartitionSet TasksOf(IEnumerable<Request.TaskIds> tasks) =>
        PartitionSet.Of(tasks.Select(each => (TaskIds.KeyOf(each.SubtopologyId), each.Partitions)));

    private static Response.TaskIds EntryOf(IGrouping<string, int> tasks)
    {
        var entry = new Response.TaskIds { SubtopologyId = tasks.Key };
        entry.Partitions.AddRange(tasks);
        return entry;
    }

    private static Response.EndpointToPartitions EntryOf(EndpointPartitions endpoint)
    {
        var entry = new Response.EndpointToPartitions();
        (entry.UserEndpoint.Host, entry.UserEndpoint.Port) = endpoint.Endpoint;
        Fill(entry.ActivePartitions, endpoint.Active);
        Fill(entry.StandbyPartitions, endpoint.Standby);
        return entry;
    }

    private static void Fill(RecycledList<Response.TopicPartitions> into, TopicPartition[] partitions)
    {
        foreach (IGrouping<string, int> topic in partitions.GroupBy(each => each.Topic, each => each.Partition))
        {
            Response.TopicPartitions entry = into.Add();
            entry.Topic = topic.Key;
            entry.Partitions.AddRange(topic.Distinct().Order());
        }
    }
}
