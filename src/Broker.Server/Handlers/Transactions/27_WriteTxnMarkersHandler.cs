using Broker.Protocol;
using Broker.Protocol.Messages;
using Broker.Server.Handlers.Dispatch;
using Broker.Server.Services;

namespace Broker.Server.Handlers.Transactions;

/// <summary>
/// WriteTxnMarkers, versions 1 and 2, for an operator who aborts a hanging transaction (KIP-664). Coordinators send
/// their markers by peer calls, so a commit marker is never legitimate here: INVALID_REQUEST.
/// </summary>
internal sealed class WriteTxnMarkersHandler(PartitionService partitions)
    : MessageHandler<WriteTxnMarkersRequest, WriteTxnMarkersResponse>(ApiKey.WriteTxnMarkers)
{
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
                    ErrorCode error = marker.TransactionResult ? ErrorCode.InvalidRequest : await partitions.AbortAsync(
                        context.Call,
                        new(topic.Name, index),
                        marker.ProducerId,
                        marker.ProducerEpoch,
                        marker.CoordinatorEpoch);
                    entry.Partitions.Add(new() { PartitionIndex = index, ErrorCode = error });
                }
            }
        }

        return true;
    }
}
