using System.Runtime.InteropServices;
using Broker.Model;
using Broker.Model.Quotas;
using Broker.Protocol;
using Broker.Protocol.Messages;
using Broker.Server.Handlers.Dispatch;
using Broker.Server.Partitions;
using Broker.Server.Security;
using Broker.Server.Services;

namespace Broker.Server.Handlers;

/// <summary>CopyRecords, version 0, at the partitions' leader. Each partition has its own result.</summary>
internal sealed class CopyRecordsHandler(CopyService copies)
    : MessageHandler<CopyRecordsRequest, CopyRecordsResponse>(ApiKey.CopyRecords)
{
    public override bool Overlaps => true;

    protected override bool KeepsFrame(in RequestContext context) => true;

    protected override async ValueTask<bool> AnswerAsync(
        Exchange<CopyRecordsRequest, CopyRecordsResponse> exchange, RequestContext context)
    {
        CopyRecordsRequest request = exchange.Request;
        context.Charge(ClientQuota.ProducerByteRate, context.Frame.Length);
        CallContext call = context.CallWithin(request.TimeoutMs);
        var appends = request.Partitions.Select(each => copies.AppendAsync(
            call, request.Owner, new PartitionId(each.TopicId, each.Index), RecordsOf(each, context),
            new Offset(each.LogStartOffset)));
        foreach (Task<(ErrorCode, string?)> append in appends.ToArray())
        {
            CopyRecordsResponse.PartitionResult result = exchange.Response.Partitions.Add();
            (result.ErrorCode, result.ErrorMessage) = await append;
        }

        return true;
    }

    private static ProduceBatch RecordsOf(CopyRecordsRequest.CopiedPartition part, in RequestContext context)
    {
        MemoryMarshal.TryGetArray(part.Records.Memory, out ArraySegment<byte> bytes);
        MemoryMarshal.TryGetArray<byte>(context.Frame.Buffer.Memory, out ArraySegment<byte> buffer);
        return new(context.Frame.Buffer, bytes.Offset - buffer.Offset, bytes.Count, Exclusive: false);
    }
}
