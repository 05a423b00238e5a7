using Broker.Metadata;
using Broker.Protocol;
using Broker.Replication;
using Broker.Server.Queues.State;

namespace Broker.Server.Queues.DeadLetters;

/// <summary>Serves a <see cref="LetterRequest"/>. Each can be repeated. Thread-safe.</summary>
internal static class LetterService
{
    /// <summary>Null if this broker is not the leader, or its metadata is older than the caller's.</summary>
    public static async Task<LetterReport?> ServeAsync(ShareReplica replica, LetterRequest request)
    {
        bool changes = request.Action is not (LetterAction.Count or LetterAction.List);
        if (replica.Find(replica.Topic, create: changes, out SharePartition? share) == ErrorCode.NotLeaderOrFollower)
            return null;

        (long start, long end) = (replica.Partition.Replica.LogStart.Value, replica.Partition.HighWatermark.Value);
        LetterRange[] ranges =
        [
            .. request.Ranges.Select(range => new LetterRange(Math.Max(range.First, start), Math.Min(range.End, end)))
                .Where(range => range.First < range.End),
        ];
        LogGaps? gaps = request.Action == LetterAction.Count ? replica.Gaps : null;
        if (gaps is not null && ranges is [var first, ..])
            await gaps.FindAsync(first.First);
        var report = new LetterReport(ranges.Sum(range => RecordsIn(range.First, range.End, gaps)), []);

        // A full budget refuses the state, and must not prevent a redrive.
        if (share is null)
            return await replica.Partition.Replica.ReadBarrierAsync(CancellationToken.None) ? report : null;
        if (!share.Kind.HoldsDeadLetters)
            return null;

        if (changes)
            share.ProvideLetterState();
        share.Update(machine => report = Apply(machine, request.Action, ranges, gaps));
        return await share.Flush() && await share.ConfirmLeadershipAsync() ? report : null;
    }

    /// <summary>Finishes the letters below an offset that wait only for a redrive, and returns their number.</summary>
    public static long PurgeGivenUp(SharePartition share, long end)
    {
        long purged = 0;
        share.Update(machine =>
        {
            foreach (OffsetRun<RecordState> run in machine.Ledger.Unfinished(0, end))
            {
                if (run.Value != LetterLedger.GivenUp)
                    continue;
                machine.Park(run.First, run.End, RecordState.Finished);
                purged += RecordsIn(run.First, run.End, share.Gaps);
            }
        });
        return purged;
    }

    internal static LetterReport Apply(
        DeliveryMachine machine, LetterAction action, LetterRange[] ranges, LogGaps? gaps = null)
    {
        ShareLedger ledger = machine.Ledger;
        if (action == LetterAction.Claim && ledger.TakesDeadLetters
            && RunsOf(ledger, ranges).Any(run => run.Value.Status == RecordStatus.Held))
        {
            return new(0, [], IsHeld: true);
        }

        List<LetterRange> settled = [];
        long unsettled = 0;
        foreach ((long first, long end, RecordState state) in RunsOf(ledger, ranges))
        {
            if (state != LetterLedger.RedrivenAhead && (state != RecordState.Finished || !ledger.TakesDeadLetters))
                unsettled += RecordsIn(first, end, gaps);
            else if (action is LetterAction.List or LetterAction.Claim)
                settled.Add(new(first, end));

            // Without memory for another run, the group can still receive a redriven record.
            if (ledger.TakesDeadLetters && MarkOf(action, state) is { } mark && mark != state
                && !(state == default && machine.IsSaturated))
            {
                machine.Park(first, end, mark);
            }
        }

        return new(unsettled, [.. settled]);
    }

    private static long RecordsIn(long first, long end, LogGaps? gaps) =>
        end - first - (gaps?.CountIn(first, end, readCommitted: true) ?? 0);

    private static RecordState? MarkOf(LetterAction action, RecordState state) =>
        state.Status is RecordStatus.Finished or RecordStatus.Held ? null : action switch
        {
            LetterAction.Claim when state.Status != RecordStatus.Parked => LetterLedger.GivenUp,
            LetterAction.Pass => LetterLedger.Redriven,
            LetterAction.MarkAhead => LetterLedger.RedrivenAhead,
            _ => null,
        };

    private static IEnumerable<OffsetRun<RecordState>> RunsOf(ShareLedger ledger, LetterRange[] ranges) =>
        ranges.SelectMany(range => LetterLedger.RunsOf(ledger, range.First, range.End));
}
