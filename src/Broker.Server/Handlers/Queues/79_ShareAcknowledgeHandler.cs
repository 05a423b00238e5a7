using Broker.Model;
using Broker.Protocol;
using Broker.Protocol.Messages;
using Broker.Server.Handlers.Dispatch;
using Broker.Server.Partitions.Transactions;
using Broker.Server.Queues.Services;
using Broker.Server.Services;

namespace Broker.Server.Handlers.Queues;

/// <summary>ShareAcknowledge, versions 1 and 2. Version 2 adds lock renewal; tags can name a transaction.</summary>
internal sealed class ShareAcknowledgeHandler(QueueService queues, ShareSessions sessions, PartitionFinder finder)
    : MessageHandler<ShareAcknowledgeRequest, ShareAcknowledgeResponse>(ApiKey.ShareAcknowledge)
{
    public override bool Overlaps => true;

    protected override async ValueTask<bool> AnswerAsync(
        Exchange<ShareAcknowledgeRequest, ShareAcknowledgeResponse> exchange, RequestContext context)
    {
        (ShareAcknowledgeRequest request, ShareAcknowledgeResponse response) = (exchange.Request, exchange.Response);
        (string? group, string? member, int epoch) = (request.GroupId, request.MemberId, request.ShareSessionEpoch);
        ShareSessions.Session? session = null;
        (response.ErrorCode, response.ErrorMessage) = epoch == ShareSessions.InitialEpoch
            ? sessions.Check(context.Call, group, member)
                ?? (ErrorCode.InvalidShareSessionEpoch, "Only ShareFetch can open a share session.")
            : sessions.Use(context.Call, group, member, epoch, out session);
        if (session is null)
            return true;

        using ShareRound round = queues.Begin(group!, member!);
        if (request.TransactionalId is { } id)
            round.Transaction = new TransactionClaim(id, request.ProducerId, request.ProducerEpoch, Joins: true);
        ShareParts parts = Decode(request, round);
        response.ErrorCode = await queues.RunAsync(context.Call, round);
        if (epoch == ShareSessions.FinalEpoch)
            sessions.Close(session);
        if (response.ErrorCode != ErrorCode.None)
            return true;

        response.AcquisitionLockTimeoutMs = round.LockDurationMs;
        foreach (SharePart part in parts.ById.Values)
            Encode(part, response, context.Listener);
        return true;
    }

    private static ShareParts Decode(ShareAcknowledgeRequest request, ShareRound round)
    {
        var parts = new ShareParts(round, request.IsRenewAck);
        foreach (ShareAcknowledgeRequest.AcknowledgeTopic topic in request.Topics)
        {
            foreach (ShareAcknowledgeRequest.AcknowledgePartition partition in topic.Partitions)
            {
                SharePart part = parts.Of(new PartitionId(topic.TopicId, partition.PartitionIndex));
                foreach (ShareAcknowledgeRequest.AcknowledgementBatch ack in partition.AcknowledgementBatches)
                {
                    parts.Acknowledge(
                        part, ack.FirstOffset, ack.LastOffset, ack.AcknowledgeTypes, ack.IsUnread, ack.ErrorMessage);
                }
            }
        }

        return parts;
    }

    private void Encode(SharePart part, ShareAcknowledgeResponse response, string listener)
    {
        if (response.Responses.Count == 0 || response.Responses[^1].TopicId != part.Wanted.Id)
            response.Responses.Add().TopicId = part.Wanted.Id;
        ShareAcknowledgeResponse.PartitionData data = response.Responses[^1].Partitions.Add();
        ErrorCode error = part.AcknowledgeError == ErrorCode.None ? part.Error : part.AcknowledgeError;
        (data.PartitionIndex, data.ErrorCode, data.ErrorMessage) = (part.Index, error, part.AcknowledgeMessage);
        data.ErrorReason = (short?)part.AcknowledgeReason ?? ErrorCause.NoReason;
        if (!PartitionFinder.WantsHint(error)
            || !finder.TryFindHint(error, part.Topic, part.Index, listener, out var leader, out NodeAddress node))
        {
            return;
        }

        (data.CurrentLeader.LeaderId, data.CurrentLeader.LeaderEpoch) = (leader.Leader, leader.Epoch.Value);
        if (response.NodeEndpoints.All(known => known.NodeId != leader.Leader))
        {
            response.NodeEndpoints.Add(
                new() { NodeId = leader.Leader, Host = node.Address.Host, Port = node.Address.Port, Rack = node.Rack });
        }
    }
}
