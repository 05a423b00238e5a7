using Broker.Protocol;
using Broker.Protocol.Messages;
using Broker.Server.Controller;
using Broker.Server.Handlers.Dispatch;
using Broker.Server.Services;

namespace Broker.Server.Handlers.Transactions;

/// <summary>
/// InitProducerId, versions 0 to 5. An idempotent producer gets a new id with epoch 0, even if it sends its old id
/// (KIP-360). A transactional producer gets its transactional id's producer id with the next epoch, from the
/// coordinator. A transaction that the previous producer left open is aborted first, and until then the result is
/// CONCURRENT_TRANSACTIONS.
/// </summary>
internal sealed class InitProducerIdHandler(TransactionService transactions, IClusterView cluster)
    : MessageHandler<InitProducerIdRequest, InitProducerIdResponse>(ApiKey.InitProducerId)
{
    protected override async ValueTask<bool> AnswerAsync(
        Exchange<InitProducerIdRequest, InitProducerIdResponse> exchange, RequestContext context)
    {
        (InitProducerIdRequest request, InitProducerIdResponse response) = (exchange.Request, exchange.Response);
        (ErrorCode error, response.ProducerId, response.ProducerEpoch) = request.TransactionalId is { } id
            ? await transactions.InitAsync(
                context.Call, id, request.TransactionTimeoutMs, request.ProducerId, request.ProducerEpoch)
            : await transactions.InitIdempotentAsync(context.Call);
        response.ErrorCode =
            error == ErrorCode.ProducerFenced && context.Version < 4 ? ErrorCode.InvalidProducerEpoch : error;

        // Ids come from the controller. Clients retry on this connection, and ask another broker only if it closes.
        if (request.TransactionalId is null && error == ErrorCode.CoordinatorLoadInProgress && cluster.MayMissChanges)
            context.Session.End();
        return true;
    }
}
