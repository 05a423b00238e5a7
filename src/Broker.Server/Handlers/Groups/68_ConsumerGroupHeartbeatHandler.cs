using Broker.Metadata;
using Broker.Protocol;
using Broker.Protocol.Messages;
using Broker.Server.Groups;
using Broker.Server.Groups.Consumer;
using Broker.Server.Handlers.Dispatch;
using Answers = Broker.Server.Handlers.Dispatch.Exchange<
    Broker.Protocol.Messages.ConsumerGroupHeartbeatRequest, Broker.Protocol.Messages.ConsumerGroupHeartbeatResponse>;

namespace Broker.Server.Handlers.Groups;

/// <summary>
/// ConsumerGroupHeartbeat, versions 0 and 1 (KIP-848). Answered when what it changes is committed. Needs the feature
/// level at which every broker can read what is written then.
/// </summary>
internal sealed class ConsumerGroupHeartbeatHandler(HandlerServices services)
    : MessageHandler<ConsumerGroupHeartbeatRequest, ConsumerGroupHeartbeatResponse>(
        ApiKey.ConsumerGroupHeartbeat, services)
{
    protected override async ValueTask<bool> AnswerAsync(Answers exchange, RequestContext context)
    {
        ConsumerGroupHeartbeatRequest request = exchange.Request;
        (ErrorCode error, string? why) = HeartbeatCheck.Of(
            request, context.Version, Services.Options.Groups.Consumers.Assignors);
        if (Services.Cluster.Image.Level < FeatureLevel.ConsumerGroups)
        {
            (error, why) = (ErrorCode.UnsupportedVersion,
                $"The newer group protocol needs feature level {FeatureLevel.ConsumerGroups}; this cluster is at "
                + $"{Services.Cluster.Image.Level}. Raise it when all brokers are of this version, or use "
                + "group.protocol=classic.");
        }

        GroupCoordinator? coordinator = null;
        if (error == ErrorCode.None)
            error = Services.Groups.Find(request.GroupId, out coordinator);
        HeartbeatAnswer answer = coordinator is null
            ? HeartbeatAnswer.Refuse(error, request.MemberId, why)
            : await coordinator.HeartbeatAsync(request.GroupId, AskOf(request, context));
        Fill(exchange.Response, request.GroupId, answer);
        return true;
    }

    private HeartbeatAsk AskOf(ConsumerGroupHeartbeatRequest request, in RequestContext context) => new()
    {
        MemberId = request.MemberId.Length > 0 ? request.MemberId : Services.Groups.NewMemberId(),
        Epoch = request.MemberEpoch,
        InstanceId = request.InstanceId,
        RackId = request.RackId,
        ClientId = context.Header.ClientId ?? "",
        ClientHost = GroupFinder.HostOf(context.Session.Client),
        RebalanceTimeout =
            request.RebalanceTimeoutMs < 0 ? null : TimeSpan.FromMilliseconds(request.RebalanceTimeoutMs),
        Topics = request.SubscribedTopicNames is { } topics ? [.. topics] : null,
        Pattern = request.SubscribedTopicRegex,
        Assignor = request.ServerAssignor,
        Owned = request.TopicPartitions is { } owned
            ? PartitionSet.Of(owned.Select(topic => (topic.TopicId, topic.Partitions)))
            : null,
    };

    private void Fill(ConsumerGroupHeartbeatResponse response, string group, HeartbeatAnswer answer)
    {
        (response.ErrorCode, response.ErrorMessage) = (answer.Error, answer.Message);
        (response.MemberId, response.MemberEpoch) = (answer.MemberId, answer.Epoch);
        if (answer.Error != ErrorCode.None)
            return;

        ConsumerGroupOptions options = Services.Options.Groups.Consumers.For(group, Services.Cluster.Image);
        response.HeartbeatIntervalMs = (int)options.HeartbeatInterval.TotalMilliseconds;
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
