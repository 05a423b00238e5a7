using Broker.Metadata;
using Broker.Server.Queues.DeadLetters;
using Broker.Server.Queues.State;

namespace Broker.Server.Queues;

/// <summary>The state of a share-partition after its first fetch, a reset or a deletion.</summary>
internal static class LedgerRestart
{
    /// <param name="start">The first offset to deliver; null for a deletion.</param>
    public static ShareLedger? Of(SharePartition share, DeliveryMachine? old, long? start)
    {
        long logStart = share.Store.LogStart;
        if (share.Kind.HoldsDeadLetters)
            return LetterLedger.Restart(old?.Ledger, logStart, start);
        if (start is { } offset)
        {
            ShareLedger next = old?.Ledger.Restart(offset) ?? new(offset);
            next.TakesDeadLetters =
                share.Group == share.Topic && QueueImage.SenderByName(share.Topic) is not null && offset <= logStart;
            return next;
        }

        if (old is not { DeadLetters.Count: > 0 })
            return null;

        // To clients, a provisional state is none. It stays until its dead letters are written.
        ShareLedger pending =
            old.Ledger.Restart(share.Kind.OwnsRecords ? logStart : share.Store.EndOf(readCommitted: false));
        pending.IsProvisional = true;
        return pending;
    }
}
