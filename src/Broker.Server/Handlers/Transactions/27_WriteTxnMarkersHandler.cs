using Broker.Metadata;
using Broker.Protocol;
using Broker.Protocol.Messages;
using Broker.Replication;
using Broker.Server.Handlers.Dispatch;
using Broker.Server.Partitions;
using Broker.Server.Partitions.Transactions;

namespace Broker.Server.Handlers.Transactions;

/// <summary>
/// WriteTxnMarkers, versions 1 and 2, for an operator who aborts a hanging transaction (KIP-664). Coordinators send
/// their markers by peer calls, so a commit marker is never legitimate here: INVALID_REQUEST.
/// </summary>
internal sealed class WriteTxnMarkersHandler(HandlerServices services)
    : MessageHandler<WriteTxnMarkersRequest, WriteTxnMarkersResponse>(ApiKey.WriteTxnMarkers, services)
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(10);

    protected override async ValueTask<bool> AnswerAsync(
        Exchange<WriteTxnMarkersRequest, WriteTxnMarkersResponse> exchange, RequestContext context)
    {
        foreach (WriteTxnMarkersRequest.WritableTxnMarker marker in exchange.Request.Markers)
        {
            WriteTxnMarkersResponse.WritableTxnMarkerResult result = exchange.Response.Markers.Add();
            result.ProducerId = marker.ProducerId;
            foreach (WriteTxnMarkersRequest.WritableTxnMarkerTopic topic in marker.Topics)
            {
                WriteTxnMarkersResponse.WritableTxnMarkerTopicResult entry = result.Topics.Add();
                entry.Name = topic.Name;
                foreach (int index in topic.PartitionIndexes)
                {
                    ErrorCode error = await AbortAsync(marker, topic.Name, index, context.Session.Closed);
                    entry.Partitions.Add(new() { PartitionIndex = index, ErrorCode = error });
                }
            }
        }

        return true;
    }

    private async Task<ErrorCode> AbortAsync(
        WriteTxnMarkersRequest.WritableTxnMarker marker, string name, int index, CancellationToken cancellation)
    {
        if (marker.TransactionResult)
            return ErrorCode.InvalidRequest;

        TopicImage? topic = Services.Cluster.Image.FindTopic(name);
        ErrorCode error = PartitionFinder.Find(Services, topic, index, out IPartition? found);
        if (error != ErrorCode.None)
            return error;
        if (found is not Partition { IsAttached: true } partition)
            return ErrorCode.NotLeaderOrFollower;

        Task<ErrorCode> abort =
            new ForcedAbort(partition, marker.ProducerId, marker.ProducerEpoch, marker.CoordinatorEpoch)
                .ProposeAsync(Services.Deadlines.Time.GetUtcNow());
        return await abort.WithinAsync(Timeout, Services.Deadlines.Time, cancellation)
            ? await abort
            : ErrorCode.RequestTimedOut;
    }
}
