using Broker.Metadata;
using Broker.Protocol;
using Broker.Protocol.Messages;
using Broker.Server.Controller;
using Broker.Server.Handlers.Dispatch;
using Broker.Server.Services;

namespace Broker.Server.Handlers.Departing;

/// <summary>Completes a Produce response after a leader change: forwards batches and adds leader hints.</summary>
internal sealed class ProduceRedirects(
    IClusterView cluster, PartitionFinder finder, LeaderHints hints, ControlledShutdown shutdown, LateBatches late)
{
    private const short FirstWithHints = 10;

    private readonly SequenceGaps _gaps = new();

    /// <returns>False if the connection is closed without a response.</returns>
    public ValueTask<bool> CompleteAsync(ProduceRequest request, ProduceResponse response, in RequestContext context)
    {
        if (shutdown.IsInProgress && !context.Session.Client.IsBroker)
            shutdown.NoteProduce();
        foreach (ProduceResponse.TopicProduceResponse topic in response.Responses)
        {
            foreach (ProduceResponse.PartitionProduceResponse result in topic.PartitionResponses)
            {
                if (result.ErrorCode != ErrorCode.None)
                    return CompleteFailedAsync(request, response, context);
            }
        }

        return new(true);
    }

    private static bool IsNotLeader(ProduceEntry batch) => batch.Answer.ErrorCode == ErrorCode.NotLeaderOrFollower;

    private static bool AffectsSequence(ProduceEntry batch) =>
        batch.Answer.ErrorCode == ErrorCode.OutOfOrderSequenceNumber || SequenceGaps.LeavesGap(batch.Answer.ErrorCode);

    private async ValueTask<bool> CompleteFailedAsync(
        ProduceRequest request, ProduceResponse response, RequestContext context)
    {
        // A forwarded request is never forwarded again.
        bool isFromClient = !context.Session.Client.IsBroker;
        bool supportsHints = context.Version >= FirstWithHints && request.Acks != 0;
        List<ProduceEntry> batches = [.. ProduceEntry.Of(request, response)];
        List<ProduceEntry> moved = batches.FindAll(IsNotLeader);
        bool isForwarded = isFromClient && moved.Count > 0 && await late.PassOnAsync(request, response, context);
        if (moved.Count > 0 || batches.Exists(AffectsSequence))
            await _gaps.SettleAsync(request, response, moved, context);

        moved = batches.FindAll(IsNotLeader);
        if (isFromClient && shutdown.IsInProgress && moved.Count > 0)
        {
            // An append must be reported, or a producer without idempotence would repeat it.
            bool mustRespond = supportsHints || moved.Count < batches.Count;
            if (!await shutdown.RedirectAsync(context.Session, mustRespond, () => moved.TrueForAll(HasNewLeader)))
                return false;
        }

        bool hintsSuccess = isForwarded && shutdown.RedirectForwarded(context.Session, supportsHints);
        foreach (ProduceEntry batch in batches)
        {
            ErrorCode error = batch.Answer.ErrorCode;
            if (error != ErrorCode.None)
                batch.Answer.ErrorMessage ??= ErrorText.MessageFor(error);
            if (PartitionFinder.WantsHint(error) || (error == ErrorCode.None && hintsSuccess && HasNewLeader(batch)))
                AddHint(response, batch, supportsHints, context);
        }

        return true;

        bool HasNewLeader(ProduceEntry batch) =>
            finder.IsLedElsewhere(cluster.Image.FindTopic(batch.Topic), batch.Data.Index, context.Listener);
    }

    private void AddHint(ProduceResponse response, ProduceEntry batch, bool followsHints, in RequestContext context)
    {
        TopicImage? topic = cluster.Image.FindTopic(batch.Topic);
        ErrorCode error = batch.Answer.ErrorCode;
        if (hints.Find(error, topic, batch.Data.Index, followsHints, context) is not var (leader, node))
            return;

        batch.Answer.CurrentLeader = new() { LeaderId = leader.Leader, LeaderEpoch = leader.Epoch.Value };
        if (response.NodeEndpoints.Any(known => known.NodeId == leader.Leader))
            return;

        ProduceResponse.NodeEndpoint endpoint = response.NodeEndpoints.Add();
        (endpoint.NodeId, endpoint.Host, endpoint.Port) = (leader.Leader, node.Address.Host, node.Address.Port);
        endpoint.Rack = node.Rack;
    }
}
