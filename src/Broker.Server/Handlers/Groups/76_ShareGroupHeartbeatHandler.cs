using Broker.Model;
using Broker.Protocol;
using Broker.Protocol.Messages;
using Broker.Server.Groups.Share;
using Broker.Server.Handlers.Dispatch;
using Broker.Server.Queues.Services;
using Broker.Server.Services;

namespace Broker.Server.Handlers.Groups;

/// <summary>ShareGroupHeartbeat, version 1 (KIP-932).</summary>
internal sealed class ShareGroupHeartbeatHandler(ShareGroupService groups)
    : MessageHandler<ShareGroupHeartbeatRequest, ShareGroupHeartbeatResponse>(ApiKey.ShareGroupHeartbeat)
{
    protected override async ValueTask<bool> AnswerAsync(
        Exchange<ShareGroupHeartbeatRequest, ShareGroupHeartbeatResponse> exchange, RequestContext context)
    {
        (ShareGroupHeartbeatRequest request, ShareGroupHeartbeatResponse response) =
            (exchange.Request, exchange.Response);
        var heartbeat = new ShareHeartbeat(
            request.MemberId,
            request.MemberEpoch,
            context.Call.ClientId,
            MembershipService.HostOf(context.Call),
            request.RackId,
            request.SubscribedTopicNames);
        (ShareGroup group, response.ErrorCode, response.ErrorMessage) =
            await groups.HeartbeatAsync(context.Call, request.GroupId, heartbeat);
        if (response.ErrorCode != ErrorCode.None)
            return true;

        ShareAssignment? assignment = group.Assignments.GetValueOrDefault(request.MemberId);
        (response.MemberId, response.MemberEpoch) = (request.MemberId, assignment?.Epoch ?? ShareHeartbeat.LeaveEpoch);
        if (assignment is null)
            return true;

        response.HeartbeatIntervalMs = (int)groups.HeartbeatIntervalOf(request.GroupId).TotalMilliseconds;
        if (assignment.Epoch == request.MemberEpoch && request.SubscribedTopicNames is null)
            return true;

        response.Assignment = new();
        foreach (IGrouping<TopicId, int> topic in assignment.Partitions.ByTopic())
        {
            ShareGroupHeartbeatResponse.AssignedPartitions entry = response.Assignment.TopicPartitions.Add();
            entry.TopicId = topic.Key;
            entry.Partitions.AddRange(topic);
        }

        return true;
    }
}
