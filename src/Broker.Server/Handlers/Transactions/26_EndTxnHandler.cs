using Broker.Protocol;
using Broker.Protocol.Messages;
using Broker.Server.Handlers.Dispatch;
using Broker.Server.Partitions.Transactions;
using Broker.Server.Services;
using Answers = Broker.Server.Handlers.Dispatch.Exchange<
    Broker.Protocol.Messages.EndTxnRequest, Broker.Protocol.Messages.EndTxnResponse>;

namespace Broker.Server.Handlers.Transactions;

/// <summary>
/// EndTxn, versions 0 to 5. Answered when the decision is committed: from then on it is carried out, whoever dies. What
/// readers see changes with the markers, soon after. An outcome that is not known is COORDINATOR_NOT_AVAILABLE, on
/// which clients ask again. From version 5 on the producer goes on with the epoch that it is told (KIP-890, part 2); in
/// a cluster whose feature level does not allow that yet, that is its old one.
/// </summary>
internal sealed class EndTxnHandler(TransactionService transactions)
    : MessageHandler<EndTxnRequest, EndTxnResponse>(ApiKey.EndTxn)
{
    private const short FirstThatRenews = 5;

    protected override async ValueTask<bool> AnswerAsync(Answers exchange, RequestContext context)
    {
        (EndTxnRequest request, EndTxnResponse response) = (exchange.Request, exchange.Response);
        var claim = new TransactionClaim(request.TransactionalId, request.ProducerId, request.ProducerEpoch, false);
        (ErrorCode error, response.ProducerId, response.ProducerEpoch) =
            await transactions.EndAsync(context.Call, claim, request.Committed, context.Version >= FirstThatRenews);
        response.ErrorCode = FencingCode.Known(error, context.Version);
        return true;
    }
}
