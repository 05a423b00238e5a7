using Broker.Model;
using Broker.Protocol;
using Broker.Protocol.Messages;
using Broker.Replication;
using Broker.Server.Handlers.Dispatch;
using Broker.Server.Security;
using Broker.Server.Services;
using Answers = Broker.Server.Handlers.Dispatch.Exchange<
    Broker.Protocol.Messages.DeleteRecordsRequest, Broker.Protocol.Messages.DeleteRecordsResponse>;

namespace Broker.Server.Handlers;

/// <summary>
/// DeleteRecords, versions 0 to 2, on the leader only. A partition succeeds when its new log start offset is committed
/// and applied here. The partitions of a request run concurrently, within its timeout. Followers may learn the new
/// offset slightly later, but no leader reports an older one. After a timeout, the records may or may not be deleted.
/// </summary>
internal sealed class DeleteRecordsHandler(PartitionService partitions)
    : MessageHandler<DeleteRecordsRequest, DeleteRecordsResponse>(ApiKey.DeleteRecords)
{
    private const long ToHighWatermark = -1;
    private const long NoLowWatermark = -1;

    protected override async ValueTask<bool> AnswerAsync(Answers exchange, RequestContext context)
    {
        CallContext call = context.CallWithin(exchange.Request.TimeoutMs);
        var deletions = new List<Task>();
        foreach (DeleteRecordsRequest.DeleteRecordsTopic wish in exchange.Request.Topics)
        {
            DeleteRecordsResponse.DeleteRecordsTopicResult results = exchange.Response.Topics.Add();
            results.Name = wish.Name;
            foreach (DeleteRecordsRequest.DeleteRecordsPartition part in wish.Partitions)
            {
                DeleteRecordsResponse.DeleteRecordsPartitionResult result = results.Partitions.Add();
                (result.PartitionIndex, result.LowWatermark) = (part.PartitionIndex, NoLowWatermark);
                deletions.Add(DeleteAsync(call, wish.Name, part.Offset, exchange.Request.OverridesProtection, result));
            }
        }

        await Waiting.AllAsync(deletions);
        return true;
    }

    private async Task DeleteAsync(
        CallContext call, string topic, long offset, bool overridesProtection,
        DeleteRecordsResponse.DeleteRecordsPartitionResult result)
    {
        (result.ErrorCode, Offset start) = await partitions.DeleteRecordsAsync(
            call, new(topic, result.PartitionIndex), offset == ToHighWatermark ? null : new Offset(offset),
            overridesProtection);
        if (result.ErrorCode == ErrorCode.None)
            result.LowWatermark = start.Value;
    }
}
