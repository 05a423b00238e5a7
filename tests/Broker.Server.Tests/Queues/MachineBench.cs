using Broker.Metadata;
using Broker.Model;
using Broker.Protocol;
using Broker.Protocol.Records;
using Broker.Server.Queues.State;

namespace Broker.Server.Tests.Queues;

/// <summary>A state machine with a log of equal batches, a clock, and a follower that applies its changes.</summary>
internal sealed class MachineBench
{
    private const string Group = "workers";

    private readonly Dictionary<string, ShareLedger> _follower = new() { [Group] = new ShareLedger(0) };
    private readonly List<ScheduledRun> _runs = [];
    private readonly bool _isQueue;
    private readonly int _maxEntries;

    public MachineBench(QueueRules config, int maxEntries = int.MaxValue, bool isQueue = false)
    {
        (_isQueue, _maxEntries) = (isQueue, maxEntries);
        Machine = new DeliveryMachine(new ShareLedger(0), new DeliveryCounts(), maxEntries);
        Machine.Configure(config, isQueue);
        Advance(0);
    }

    public DeliveryMachine Machine { get; private set; }

    /// <summary>Whether no write has voided the last transfer, so that the next leader gets its locks too.</summary>
    public bool HasTransfer { get; private set; }

    /// <summary>Null for an offset without a record.</summary>
    public Func<long, DeliveryWindow?> WindowOf { get; init; } = _ => DeliveryWindow.Always;

    public Func<long, RecordTraits> TraitsOf { get; init; } = _ => default;

    /// <summary>The batches that fetches have read.</summary>
    public int Reads { get; private set; }

    /// <summary>Whether it stores bitmaps and packs nearly all of its index, as a large backlog does.</summary>
    public bool IsCompact { get; init; }

    public int UnpackedEntries { get; init; }

    public int BatchRecords { get; init; } = 4;

    public int BatchBytes { get; init; } = 1;

    /// <summary>The offset gaps that a new leader knows.</summary>
    public OffsetGaps Gaps { get; init; } = OffsetGaps.None;

    public long End { get; set; }

    public long Now { get; private set; } = 1;

    public long WrittenBytes { get; private set; }

    public void Advance(long milliseconds) => Machine.Advance(Now += milliseconds, Now);

    public Acquisition Fetch(
        string member, int maxRecords, bool completesBatch = false, List<string>? fetching = null) =>
        Fetch(new Acquisition(member), maxRecords, completesBatch, fetching);

    /// <param name="matches">Stands in for the selector.</param>
    public Acquisition Fetch(
        Acquisition into,
        int maxRecords,
        bool completesBatch = false,
        List<string>? fetching = null,
        Func<long, bool>? matches = null)
    {
        Machine.Ledger.SelectForm();
        if (IsCompact)
            Machine.Index?.LimitUnpacked(UnpackedEntries);
        while (Machine.Index?.End is { } from && from < End)
            Machine.AddToIndex(Scan(from, Math.Min(End, from + 100), null), Math.Min(End, from + 100));
        Machine.Begin(into, maxRecords, completesBatch, fetching ?? [into.Member], End);
        for (int pass = 0; into.Count == 0 && (into.Picker?.BeginPass(isIndexCurrent: true) ?? pass == 0); pass++)
        {
            for (long end = 0; !into.IsFull && Machine.TryFindReady(end, End, into, out var ready); Reads++)
            {
                long first = ready.First - (ready.First % BatchRecords);
                end = Math.Min(first + BatchRecords, End);
                Machine.Offer(new(first, end, BatchBytes) { Records = BatchRecords }, Scan(first, end, matches), into);
            }
        }

        if (into.Count > 0 && Machine.MarksRepeats(into) && Machine.Repeats.Add(into, Now))
            Commit();
        return into;
    }

    public ErrorCode Acknowledge(Acquisition acquisition, AcknowledgeType type) => Machine.Acknowledge(
        acquisition.Member,
        acquisition.Ranges.ConvertAll(range => new Acknowledgement(range.First, range.Last, type))).Code;

    /// <summary>Acknowledges in a transaction, which also commits all earlier changes.</summary>
    public ErrorCode Hold(string member, ProducerId producer, Acknowledgement acknowledgement)
    {
        var holds = new RangeMap<Hold>();
        ErrorCode error = Machine.Hold(member, producer, [acknowledgement], holds).Code;
        if (error != ErrorCode.None)
            return error;
        LedgerCodec.Apply(LedgerCodec.Update(Group, Machine.Ledger, Machine.Changes, producer, holds), _follower);
        HasTransfer = false;
        Machine.Changes.Clear();
        return error;
    }

    /// <summary>Appends and commits a marker, which leaves other changes uncommitted.</summary>
    public void EndTransaction(ProducerId producer, bool isCommit)
    {
        Machine.EndTransaction(producer, isCommit);
        _follower[Group].EndTransaction(producer, isCommit);
        Advance(0);
    }

    public void Commit()
    {
        if (Machine is { Changes.Count: 0, Repeats.NeedsWrite: false, Ledger.Transfer: null })
            return;
        byte[] entry = LedgerCodec.Update(Group, Machine.Ledger, Machine.Changes);
        Machine.Changes.Clear();
        Machine.Repeats.Writing(Task.FromResult(true));
        HasTransfer = Machine.Ledger.Transfer is not null;
        Machine.Ledger.Transfer = null;
        LedgerCodec.Apply(entry, _follower);
        WrittenBytes += entry.Length;
    }

    public void PrepareTransfer()
    {
        Machine.Ledger.Transfer = Machine.Succession.Prepare(Now);
        Commit();
    }

    /// <summary>The follower restarts from a checkpoint and becomes the leader.</summary>
    public void FailOver()
    {
        LedgerCodec.Apply(LedgerCodec.Replace(Group, _follower[Group]), _follower);
        QueueRules config = Machine.Config;
        Machine = new(_follower[Group].Clone(), new DeliveryCounts(), _maxEntries, Gaps);
        Machine.Succession.TakeOver(End);
        Machine.Configure(config, _isQueue);
        Advance(0);
    }

    private ScheduledRun[] Scan(long first, long end, Func<long, bool>? matches)
    {
        _runs.Clear();
        for (long at = first; at < end; at++)
        {
            if (WindowOf(at) is not { } window)
                continue;
            bool isUnmatched = matches?.Invoke(at) == false;
            ScheduledRun run = new(at, at, window) { Traits = TraitsOf(at), IsUnmatched = isUnmatched };
            if (_runs is [.., var last] && last with { First = at } == run)
                _runs[^1] = last with { End = at + 1 };
            else
                _runs.Add(run with { End = at + 1 });
        }

        return [.. _runs];
    }
}
