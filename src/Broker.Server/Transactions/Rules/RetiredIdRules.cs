using Broker.Metadata;
using Broker.Model;
using Broker.Protocol;

namespace Broker.Server.Transactions.Rules;

/// <summary>
/// Replaces the <see cref="TransactionRules"/> for a state whose producer id a recovery has retired. The state may be
/// older than what the producer and the partitions have seen, and an open transaction may have lost records. So that
/// id can only abort, and is then replaced. UNKNOWN_PRODUCER_ID makes Kafka's clients abort and ask for a new epoch.
/// </summary>
internal static class RetiredIdRules
{
    /// <inheritdoc cref="TransactionRules.Init"/>
    public static TransactionDecision Init(
        TransactionState state, int timeout, (ProducerId Producer, short Epoch)? expected, ProducerId? fresh, long now)
    {
        if (expected is { } had && !MayOwn(state, had))
            return TransactionDecision.Refuse(ErrorCode.ProducerFenced);
        return Replace(state, expected, fresh, now, state with { Status = TransactionStatus.Empty, Timeout = timeout });
    }

    /// <summary>The error for a request that would extend or commit a transaction.</summary>
    public static ErrorCode Refusal(TransactionState state, ProducerId producer, short epoch) =>
        MayOwn(state, (producer, epoch)) ? ErrorCode.UnknownProducerId
        : producer == state.Producer ? ErrorCode.ProducerFenced
        : ErrorCode.InvalidProducerIdMapping;

    /// <summary>
    /// Handles AddOffsetsToTxn. After an error here, librdkafka would abort and repeat with the same id for ever. So
    /// the transaction fails at its commit instead, which the new state distinguishes from a retry.
    /// </summary>
    public static TransactionDecision AddOffsets(TransactionState state, ProducerId producer, short epoch, long now)
    {
        if (!MayOwn(state, (producer, epoch)))
            return TransactionDecision.Refuse(Refusal(state, producer, epoch));
        if (state.IsEnding)
            return TransactionDecision.Refuse(ErrorCode.ConcurrentTransactions);
        return new TransactionDecision(
            ErrorCode.None,
            state.IsCommit ? state with { Status = TransactionStatus.CompleteAbort, UpdatedAt = now } : null);
    }

    /// <param name="isSingleUse">The id has one transaction per epoch.</param>
    public static TransactionDecision End(
        TransactionState state, ProducerId producer, short epoch, bool commit, bool isSingleUse)
    {
        // A retry looks like the commit of a later transaction that the coordinator has lost. The outcome is unknown,
        // so the error is a fatal one.
        if (commit && state.IsCommit && (producer, epoch) == (state.Producer, state.Epoch))
            return TransactionDecision.Refuse(isSingleUse ? ErrorCode.None : ErrorCode.InvalidTxnState);
        return TransactionDecision.Refuse(
            !commit && MayOwn(state, (producer, epoch)) ? ErrorCode.None : Refusal(state, producer, epoch));
    }

    /// <inheritdoc cref="TransactionRules.EndAndRenew"/>
    public static TransactionDecision EndAndRenew(
        TransactionState state, ProducerId producer, short epoch, bool commit, ProducerId? fresh, long now)
    {
        (ProducerId, short) had = (producer, epoch);
        if ((state.IsCommit && TransactionRules.IsBehind(state, had)) || TransactionRules.MissedCommit(state, had))
            return TransactionRules.EndAndRenew(state, producer, epoch, commit, fresh, now);
        return commit || !MayOwn(state, had)
            ? TransactionDecision.Refuse(Refusal(state, producer, epoch))
            : Replace(state, had, fresh, now, state with { Status = TransactionStatus.CompleteAbort });
    }

    // The producer may have received epochs and ids that the coordinator has lost.
    private static bool MayOwn(TransactionState state, (ProducerId Producer, short Epoch) had) =>
        (had.Producer == state.Producer && had.Epoch >= state.Epoch)
        || (had.Producer == state.Next && had.Epoch >= 0)
        || ProducerIdEra.Of(had.Producer) > ProducerIdEra.Of(state.Producer)
        || TransactionRules.IsBehind(state, had) || TransactionRules.MissedCommit(state, had);

    private static TransactionDecision Replace(
        TransactionState state, (ProducerId Producer, short Epoch)? had, ProducerId? fresh, long now,
        TransactionState next)
    {
        if (state.FindEnding() is not null)
            return TransactionDecision.Refuse(ErrorCode.ConcurrentTransactions);
        if (TransactionRules.TimeOut(state, now) is { } aborting)
            return new TransactionDecision(ErrorCode.ConcurrentTransactions, aborting);
        return fresh is not { } producer ? TransactionRules.NeedsProducerId : TransactionDecision.Write(next with
        {
            Producer = producer,
            Epoch = 0,
            Previous = had?.Producer ?? state.Producer,
            LastEpoch = had?.Epoch ?? -1,
            PresumedAfter = -1,
            Reserved = null,
            UpdatedAt = now,
        });
    }
}
