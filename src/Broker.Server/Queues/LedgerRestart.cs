using Broker.Metadata;
using Broker.Server.Queues.DeadLetters;
using Broker.Server.Queues.State;

namespace Broker.Server.Queues;

/// <summary>The state of a share-partition after its first fetch, a reset or a deletion.</summary>
internal static class LedgerRestart
{
    /// <param name="start">The first offset to deliver; null for a deletion.</param>
    /// <param name="isExtended">The cluster has reached <see cref="FeatureLevel.QueueSemantics"/>.</param>
    /// <param name="onlyWatches">A new group NAME.dlq does not take the dead letters that it receives.</param>
    public static ShareLedger? Of(
        SharePartition share, DeliveryMachine? old, long? start, bool isExtended, bool onlyWatches)
    {
        long logStart = share.Store.LogStart;
        if (share.ReceivesDeadLetters)
            return LetterLedger.Restart(old?.Ledger, logStart, start, onlyWatches);
        if (start is { } offset)
        {
            ShareLedger next = old?.Ledger.Restart(offset) ?? new(offset);
            next.TakesDeadLetters = isExtended && !onlyWatches && share.Group == share.Topic
                && DeadLetterTopics.IsDefaultName(share.Topic) && offset <= logStart;
            return next;
        }

        if (!isExtended || old is not { DeadLetters.Count: > 0 })
            return null;

        // To clients, a provisional state is none. It stays until its dead letters are written.
        ShareLedger pending = old.Ledger.Restart(share.IsQueue ? logStart : share.Store.EndOf(readCommitted: false));
        pending.IsProvisional = true;
        return pending;
    }
}
