using Broker.Protocol;
using Broker.Protocol.Messages;
using Broker.Server.Groups.Consumer;
using Broker.Server.Handlers.Dispatch;
using Broker.Server.Services;
using Answers = Broker.Server.Handlers.Dispatch.Exchange<
    Broker.Protocol.Messages.ConsumerGroupHeartbeatRequest, Broker.Protocol.Messages.ConsumerGroupHeartbeatResponse>;

namespace Broker.Server.Handlers.Groups;

/// <summary>ConsumerGroupHeartbeat, versions 0 and 1 (KIP-848). Responds when its changes are committed.</summary>
internal sealed class ConsumerGroupHeartbeatHandler(MembershipService members)
    : MessageHandler<ConsumerGroupHeartbeatRequest, ConsumerGroupHeartbeatResponse>(
        ApiKey.ConsumerGroupHeartbeat)
{
    protected override async ValueTask<bool> AnswerAsync(Answers exchange, RequestContext context)
    {
        ConsumerGroupHeartbeatRequest request = exchange.Request;
        HeartbeatResult answer = await members.HeartbeatAsync(
            context.Call,
            request.GroupId,
            AskOf(request, context),
            assignors => HeartbeatCheck.Of(request, context.Version, assignors));
        Fill(exchange.Response, request.GroupId, answer);
        return true;
    }

    private static HeartbeatArgs AskOf(ConsumerGroupHeartbeatRequest request, in RequestContext context) => new()
    {
        MemberId = request.MemberId,
        Epoch = request.MemberEpoch,
        InstanceId = request.InstanceId,
        RackId = request.RackId,
        ClientId = context.Header.ClientId ?? "",
        ClientHost = MembershipService.HostOf(context.Call),
        RebalanceTimeout =
            request.RebalanceTimeoutMs < 0 ? null : TimeSpan.FromMilliseconds(request.RebalanceTimeoutMs),
        Topics = request.SubscribedTopicNames is { } topics ? [.. topics] : null,
        Pattern = request.SubscribedTopicRegex,
        Assignor = request.ServerAssignor,
        Owned = request.TopicPartitions is { } owned
            ? PartitionSet.Of(owned.Select(topic => (topic.TopicId, topic.Partitions)))
            : null,
    };

    private void Fill(ConsumerGroupHeartbeatResponse response, string group, HeartbeatResult answer)
    {
        (response.ErrorCode, response.ErrorMessage) = (answer.Error, answer.Message);
        (response.MemberId, response.MemberEpoch) = (answer.MemberId, answer.Epoch);
        if (answer.Error != ErrorCode.None || answer.Epoch < 0)
            return;

        response.HeartbeatIntervalMs = (int)members.HeartbeatIntervalOf(group).TotalMilliseconds;
        if (answer.Assigned is not { } assigned)
            return;

        response.Assignment = new();
        foreach (IGrouping<Broker.Model.TopicId, int> topic in assigned.ByTopic())
        {
            ConsumerGroupHeartbeatResponse.AssignedPartitions entry = response.Assignment.TopicPartitions.Add();
            entry.TopicId = topic.Key;
            entry.Partitions.AddRange(topic);
        }
    }
}
