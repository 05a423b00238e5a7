using Broker.Protocol;
using Broker.Protocol.Messages;
using Broker.Server.Handlers.Dispatch;
using Broker.Server.Partitions.Transactions;
using Broker.Server.Services;

namespace Broker.Server.Handlers.Transactions;

/// <summary>
/// AddOffsetsToTxn, versions 0 to 4: the group's partition of __consumer_offsets is added like any other.
/// </summary>
internal sealed class AddOffsetsToTxnHandler(TransactionService transactions)
    : MessageHandler<AddOffsetsToTxnRequest, AddOffsetsToTxnResponse>(ApiKey.AddOffsetsToTxn)
{
    protected override async ValueTask<bool> AnswerAsync(
        Exchange<AddOffsetsToTxnRequest, AddOffsetsToTxnResponse> exchange, RequestContext context)
    {
        AddOffsetsToTxnRequest request = exchange.Request;
        var claim = new TransactionClaim(request.TransactionalId, request.ProducerId, request.ProducerEpoch, true);
        ErrorCode error = await transactions.AddOffsetsAsync(context.Call, claim, request.GroupId);
        exchange.Response.ErrorCode = FencingCode.Known(error, context.Version);
        return true;
    }
}
