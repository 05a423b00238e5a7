using Broker.Model;
using Broker.Protocol;
using Broker.Protocol.Records;
using Broker.Server.Configuration;
using Broker.Server.Queues.State;

namespace Broker.Server.Tests.Queues;

/// <summary>A state machine with a log of equal batches, a clock, and a follower that applies its changes.</summary>
internal sealed class MachineBench
{
    private const string Group = "workers";

    private readonly Dictionary<string, ShareLedger> _follower = new() { [Group] = new ShareLedger(0) };
    private readonly List<ScheduledRun> _runs = [];

    public MachineBench(ShareGroupConfig config, int maxEntries = int.MaxValue)
    {
        Machine = new DeliveryMachine(new ShareLedger(0), new DeliveryCounts(), maxEntries) { Config = config };
        Advance(0);
    }

    public DeliveryMachine Machine { get; private set; }

    /// <summary>Null for an offset without a record.</summary>
    public Func<long, DeliveryWindow?> WindowOf { get; init; } = _ => DeliveryWindow.Always;

    public int BatchRecords { get; init; } = 4;

    public int BatchBytes { get; init; } = 1;

    public long End { get; set; }

    public long Now { get; private set; } = 1;

    public long WrittenBytes { get; private set; }

    public void Advance(long milliseconds) => Machine.Advance(Now += milliseconds, Now);

    public Acquisition Fetch(string member, int maxRecords, bool completesBatch = false, List<string>? fetching = null)
    {
        var acquisition = new Acquisition(member);
        Machine.Begin(acquisition, maxRecords, completesBatch, fetching ?? [member], End);
        for (long end = 0; !acquisition.IsFull && Machine.TryFindReady(end, End, out OffsetRun<bool> ready);)
        {
            long first = ready.First - (ready.First % BatchRecords);
            end = Math.Min(first + BatchRecords, End);
            _runs.Clear();
            for (long offset = first; offset < end; offset++)
            {
                if (_runs is [.., var last] && last.End == offset && last.Window == WindowOf(offset))
                    _runs[^1] = last with { End = offset + 1 };
                else if (WindowOf(offset) is { } window)
                    _runs.Add(new ScheduledRun(offset, offset + 1, window));
            }

            Machine.Offer(new BatchExtent(first, end, BatchBytes) { Records = BatchRecords }, [.. _runs], acquisition);
        }

        return acquisition;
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
        if (Machine.Changes.Count == 0)
            return;
        byte[] entry = LedgerCodec.Update(Group, Machine.Ledger, Machine.Changes);
        Machine.Changes.Clear();
        LedgerCodec.Apply(entry, _follower);
        WrittenBytes += entry.Length;
    }

    /// <summary>The follower restarts from a checkpoint and becomes the leader.</summary>
    public void FailOver()
    {
        LedgerCodec.Apply(LedgerCodec.Replace(Group, _follower[Group]), _follower);
        Machine = new(_follower[Group].Clone(), new DeliveryCounts(), int.MaxValue) { Config = Machine.Config };
        Advance(0);
    }
}
