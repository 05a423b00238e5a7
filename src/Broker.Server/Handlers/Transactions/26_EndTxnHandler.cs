using Broker.Protocol;
using Broker.Protocol.Messages;
using Broker.Server.Handlers.Dispatch;
using Broker.Server.Partitions.Transactions;
using Broker.Server.Services;
using Answers = Broker.Server.Handlers.Dispatch.Exchange<
    Broker.Protocol.Messages.EndTxnRequest, Broker.Protocol.Messages.EndTxnResponse>;

namespace Broker.Server.Handlers.Transactions;

/// <summary>
/// EndTxn, versions 0 to 5. Responds when the decision is committed, after which it is carried out even if brokers
/// fail. Consumers see the outcome once the markers are written, soon after. An unknown outcome returns
/// COORDINATOR_NOT_AVAILABLE, which clients retry. From version 5 on, the producer continues with the epoch in the
/// response (KIP-890, part 2).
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
