using System.Text.RegularExpressions;
using Broker.Protocol;
using Broker.Protocol.Messages;
using Broker.Server.Groups.Consumer;
using Broker.Server.Handlers.Dispatch;
using Broker.Server.Services;
using Broker.Server.Transactions;
using Answers = Broker.Server.Handlers.Dispatch.Exchange<
    Broker.Protocol.Messages.ListTransactionsRequest, Broker.Protocol.Messages.ListTransactionsResponse>;

namespace Broker.Server.Handlers.Transactions;

/// <summary>
/// ListTransactions, versions 0 to 2: the ids that this broker coordinates, filtered by state and producer id
/// (KIP-664), by age (from 1 on) and by a pattern (from 2 on).
/// </summary>
internal sealed class ListTransactionsHandler(TransactionService transactions, TimeProvider time)
    : MessageHandler<ListTransactionsRequest, ListTransactionsResponse>(ApiKey.ListTransactions)
{
    protected override ValueTask<bool> AnswerAsync(Answers exchange, RequestContext context)
    {
        (ListTransactionsRequest request, ListTransactionsResponse response) = (exchange.Request, exchange.Response);
        Regex? pattern = null;
        if (request.TransactionalIdPattern is { Length: > 0 } text && !TopicPattern.TryParse(text, out pattern))
        {
            response.ErrorCode = ErrorCode.InvalidRegularExpression;
            return ValueTask.FromResult(true);
        }

        long now = time.GetUtcNow().ToUnixTimeMilliseconds();
        var wanted = new HashSet<TransactionStatus>();
        foreach (string filter in request.StateFilters)
        {
            if (Enum.TryParse(filter, out TransactionStatus status) && status.ToString() == filter)
                wanted.Add(status);
            else if (filter is not ("Dead" or "PrepareEpochFence")) // Valid in Kafka, never reached here.
                response.UnknownStateFilters.Add(filter);
        }

        (response.ErrorCode, List<TransactionState> states) = transactions.List(context.Call);
        foreach (TransactionState state in states)
        {
            bool isWanted = (request.StateFilters.Count == 0 || wanted.Contains(state.Status))
                && (request.ProducerIdFilters.Count == 0 || request.ProducerIdFilters.Contains(state.Producer))
                && (request.DurationFilter < 0 || now - state.StartTime > request.DurationFilter)
                && (pattern is null || pattern.IsMatch(state.Id));
            if (isWanted)
                Add(response, state);
        }

        return ValueTask.FromResult(true);
    }

    private static void Add(ListTransactionsResponse response, TransactionState state)
    {
        ListTransactionsResponse.TransactionEntry entry = response.TransactionStates.Add();
        (entry.TransactionalId, entry.ProducerId) = (state.Id, state.Producer);
        entry.TransactionState = state.Status.ToString();
    }
}
