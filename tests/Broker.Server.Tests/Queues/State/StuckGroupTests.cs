using Broker.Metadata;
using Broker.Protocol.Records;
using Broker.Server.Queues.State;
using Xunit;

namespace Broker.Server.Tests.Queues.State;

/// <summary>Groups that wait for a delayed job, while other jobs arrive between their later ones.</summary>
public sealed class StuckGroupTests
{
    private const int Delay = 3_600_000;

    /// <summary>The entries of a partition in a 512 MiB container, of which an index may have half.</summary>
    private const int PartitionEntries = 786_432;

    private static readonly QueueRules Ordered = new() { Ordering = ShareOrdering.Group, HasPriorities = true };

    /// <param name="stuck">The number of waiting groups.</param>
    /// <param name="others">The number of groups of the other jobs, or 0.</param>
    /// <param name="scale">The budget must suffice for this many offsets.</param>
    [Theory]
    [InlineData(1, 0, 20_000_000)]
    [InlineData(1, 500, 20_000_000)]
    [InlineData(20, 0, 10_000_000)]
    public void Other_jobs_go_on_within_the_budget_and_the_groups_then_drain_in_order(int stuck, int others, int scale)
    {
        int total = Tier.IsFull ? scale : 300_000;
        var bench = new MachineBench(Ordered, isQueue: true)
        {
            IsCompact = true,

            // Covers the jobs in progress, as in a broker. Otherwise each fetch would pack their blocks again.
            UnpackedEntries = Tier.IsFull ? 3_328 : 0,
            BatchRecords = 500,
            WindowOf = at => new DeliveryWindow(at < stuck ? Delay : 0, long.MaxValue),
            TraitsOf = at => new(0, GroupOf(at), IsStuck(at) ? 1 + (uint)at : 0),
        };

        long done = 0;
        for (bench.End = 10_000; bench.End <= total; bench.End += 10_000)
            done += AcceptAll(at => Assert.False(IsStuck(at)));
        bench.End = total;
        Assert.Equal(Enumerable.Range(0, total).Count(at => !IsStuck(at)), done);

        // The budget counts the ledger twice. The last blocks, which are not packed, do not grow with the backlog.
        long allowed = ((long)PartitionEntries * total / scale) + 2_000;
        Assert.InRange((2 * bench.Machine.Entries) + bench.Machine.IndexEntries, 1, allowed * 7 / 8);
        Assert.InRange(bench.Machine.Index!.Entries, 1, allowed / 2);
        Assert.InRange(LedgerCodec.Replace("g", bench.Machine.Ledger).Length, 1, total / 7);

        bench.FailOver();
        Assert.Equal(0, AcceptAll(_ => { }));
        bench.Advance(Delay);
        long[] last = new long[stuck + 1];
        done += AcceptAll(at => Assert.InRange(Interlocked.Exchange(ref last[GroupOf(at)], at + 1), 0, at));
        Assert.Equal((total, total, 0), (done, bench.Machine.Ledger.Start, bench.Machine.Entries));

        bool IsStuck(long at) => at < stuck || Mix(at) % 2 == 0;

        ulong GroupOf(long at) => at < stuck ? 1 + (ulong)at
            : IsStuck(at) ? 1 + (Mix(at) / 2 % (ulong)stuck)
            : others == 0 ? 0 : 100 + (Mix(at) / 2 % (ulong)others);

        long AcceptAll(Action<long> check)
        {
            long count = 0;
            while (bench.Fetch(new Acquisition("a") { Kind = LockKind.Session }, 1000) is { Count: > 0 } fetch)
            {
                foreach (long at in fetch.Ranges.SelectMany(range => Enumerable.Sequence(range.First, range.Last, 1)))
                    check(at);
                bench.Acknowledge(fetch, AcknowledgeType.Accept);
                bench.Commit();
                count += fetch.Count;
            }

            return count;
        }
    }

    [Fact]
    public void Finished_offsets_are_read_from_runs_and_from_bitmaps()
    {
        var ledger = new ShareLedger(0);
        for (int i = 1; i < 1000; i += 2)
            ledger.Set(i, i + 1, RecordState.Finished);

        foreach ((bool isDense, byte operation) in (ReadOnlySpan<(bool, byte)>)[(false, 0x02), (true, 0x42)])
        {
            ledger.IsDense = isDense;
            byte[] stored = LedgerCodec.Replace("g", ledger);
            Dictionary<string, ShareLedger> read = [];
            LedgerCodec.Apply(stored, read);
            Assert.Equal((operation, 500, 1000), (stored[0], read["g"].Finished, read["g"].FinishedEnd));
            Assert.Equal(isDense ? 5 : 500, read["g"].Entries);
        }
    }

    private static ulong Mix(long at) => unchecked(((ulong)at * (ulong)at * 0x9e3779b97f4a7c15) >> 33);
}
