using Broker.Metadata;

namespace Broker.Server.Queues.State;

/// <summary>Accounts for the records that a group has given up: dead letters and losses. Not thread-safe.</summary>
internal sealed class FailedRecords(ShareLedger ledger, DeliveryCounts counts)
{
    private Dictionary<(DeliveryEvent Kind, bool IsLoss), long>? _unreported;

    /// <summary>The records that must be copied to the dead-letter topic before they finish.</summary>
    public RangeMap<RecordState> DeadLetters { get; } = new();

    /// <summary>The dead letters that the pump has not read yet. It skips those that are no longer pending.</summary>
    public OffsetSet Unread { get; } = new();

    public QueueRules? Rules { get; set; }

    /// <param name="stored">Their state in the ledger, which is finished if they are discarded.</param>
    public void Add(long first, long end, RecordStatus reason, RecordState stored)
    {
        counts.Add(KindOf(reason), end - first);
        if (stored.IsDeadLetter)
            AddPending(first, end, stored);
        else
            CountDiscarded(reason, end - first, hasDeadLetters: false);
    }

    public void AddPending(long first, long end, RecordState state)
    {
        DeadLetters.Set(first, end, state);
        Unread.Add(first, end);
    }

    /// <summary>Counts failed records that finish without a copy of their content.</summary>
    public void CountDiscarded(RecordStatus reason, long records, bool hasDeadLetters)
    {
        bool isLoss = records > 0 && (hasDeadLetters || !IsIntended(reason));
        Note(KindOf(reason), records, isLoss);
        if (!isLoss)
            return;
        counts.Add(DeliveryEvent.Discarded, records);

        // In a queue named NAME.dlq, a discarded dead letter looks accepted, so all count again.
        ledger.TakesDeadLetters = false;
    }

    /// <summary>Counts purged, deduplicated or removed records.</summary>
    public void CountWithdrawn(DeliveryEvent kind, long records)
    {
        counts.Add(kind, records);
        Note(kind, records, isLoss: kind == DeliveryEvent.Removed);
    }

    /// <summary>The records that were discarded since the last call, by cause; null if there are none.</summary>
    public Dictionary<(DeliveryEvent Kind, bool IsLoss), long>? TakeDiscarded()
    {
        (var taken, _unreported) = (_unreported, null);
        return taken;
    }

    private static DeliveryEvent KindOf(RecordStatus reason) => reason switch
    {
        RecordStatus.Rejected => DeliveryEvent.Rejected,
        RecordStatus.Exhausted => DeliveryEvent.Exhausted,
        RecordStatus.Dropped => DeliveryEvent.Dropped,
        _ => DeliveryEvent.Expired,
    };

    private void Note(DeliveryEvent kind, long records, bool isLoss)
    {
        if (records > 0)
            (_unreported ??= [])[(kind, isLoss)] = _unreported.GetValueOrDefault((kind, isLoss)) + records;
    }

    /// <summary>Whether the queue's own arguments or length limit ask for such records to be discarded.</summary>
    private bool IsIntended(RecordStatus reason) => reason == RecordStatus.Dropped
        || (Rules is { IsDeclared: true } rules && (reason != RecordStatus.Exhausted || rules.HasOwnDeliveryLimit));
}
