using Broker.Model;
using Broker.Protocol;
using Broker.Protocol.Records;
using Broker.Server.Queues.State;
using Xunit;

namespace Broker.Server.Tests.Queues.State;

public sealed class DeliveryMachineTests
{
    [Fact]
    public void A_million_delayed_records_take_one_entry_per_batch_and_no_writes()
    {
        const int Count = 1_000_000;
        var bench = new MachineBench(new())
        {
            End = Count + 1,
            BatchRecords = 1_000,
            BatchBytes = 100_000,
            WindowOf = offset => new DeliveryWindow(DueOf(offset), long.MaxValue),
        };
        Acquisition later = bench.Fetch("a", 10);
        bench.Commit();
        Assert.Equal([new AcquiredRange(Count, Count, 1)], later.Ranges);
        Assert.Equal((Count, 0), (bench.Machine.Delayed, bench.WrittenBytes));
        Assert.InRange(bench.Machine.Entries, 1, 1_000);
        bench.Acknowledge(later, AcknowledgeType.Accept);

        bench.Advance(50_000);
        Assert.Equal(50_000, AcceptDue());
        bench.FailOver();
        bench.Advance(Count);
        Assert.Equal(Count - 50_000, AcceptDue());
        Assert.Equal(0, bench.Machine.Entries);
        Assert.InRange(bench.WrittenBytes, 1, Count);

        static long DueOf(long offset) => offset == Count ? 0 : 2 + (offset * 7_919 % Count);

        int AcceptDue()
        {
            int accepted = 0;
            while (bench.Fetch("a", 2_000) is var next && (next.Count > 0 || bench.Machine.UntilDue <= 0))
            {
                Assert.DoesNotContain(next.Ranges, range => DueOf(range.Last) > bench.Now);
                bench.Acknowledge(next, AcknowledgeType.Accept);
                bench.Commit();
                accepted += next.Count;
            }

            return accepted;
        }
    }

    [Fact]
    public void At_the_entry_limit_new_records_wait_until_others_finish()
    {
        var bench = new MachineBench(new(), maxEntries: 10)
        {
            End = 1_000,
            WindowOf = offset => new DeliveryWindow(offset % 2 * 100, long.MaxValue),
        };
        AcceptAll();
        Assert.Equal(10, bench.Machine.Entries);
        bench.Advance(100);
        AcceptAll();
        Assert.Equal(1_000, bench.Machine.Ledger.Start);

        void AcceptAll()
        {
            while (bench.Fetch("a", 1) is { Count: > 0 } next)
                bench.Acknowledge(next, AcknowledgeType.Accept);
        }
    }

    [Fact]
    public void Remote_records_that_fetches_have_passed_are_all_delivered_within_the_entry_limit()
    {
        var bench = new MachineBench(new() { MaxRecordLocks = 4 }, maxEntries: 10)
        {
            End = 1_000,
            WindowOf = offset => new DeliveryWindow(offset % 2 * 100, long.MaxValue),
        };
        bench.Machine.Skip(996, 1_000);

        int early = AcceptAll();
        Assert.InRange(bench.Machine.Entries, 10, 12);
        bench.Advance(100);
        Assert.Equal((996, 1_000), (early + AcceptAll(), bench.Machine.Ledger.Start));

        int AcceptAll()
        {
            int count = 0;
            for (; bench.Fetch("a", 1) is { Count: > 0 } next; count++)
                bench.Acknowledge(next, AcknowledgeType.Accept);
            return count;
        }
    }

    [Theory]
    [InlineData(0)]
    [InlineData(4)]
    public void A_new_leader_keeps_the_backlog_before_an_offset_gap_within_the_entry_limit(int finishedAfterGap)
    {
        var bench = new MachineBench(new() { MaxRecordLocks = 4 }, maxEntries: 10)
        {
            End = 2_000,
            BatchBytes = 32 << 10,
            Gaps = OffsetGaps.None.With(new(1_000, 1_500)),
            WindowOf = offset => new DeliveryWindow(offset % 2 * 100, long.MaxValue),
        };
        bench.Machine.Skip(1_000, 1_500 + finishedAfterGap);
        bench.Commit();
        bench.FailOver();

        int early = AcceptAll();
        Assert.InRange(bench.Machine.Entries, 10, 13);
        bench.Advance(100);
        Assert.Equal((1_500 - finishedAfterGap, 2_000), (early + AcceptAll(), bench.Machine.Ledger.Start));

        int AcceptAll()
        {
            int count = 0;
            for (; bench.Fetch("a", 1) is { Count: > 0 } next; count++)
                bench.Acknowledge(next, AcknowledgeType.Accept);
            return count;
        }
    }

    [Theory]
    [InlineData(2, new[] { 100, 100 })]
    [InlineData(5, new[] { 100, 100, 100, 50, 1 })]
    [InlineData(10, new[] { 100, 100, 100, 100, 100, 50, 25, 12, 6, 1 })]
    public void Late_redeliveries_come_in_smaller_batches(int limit, int[] sizes)
    {
        var bench = new MachineBench(new() { DeliveryCountLimit = limit }) { End = 100, BatchRecords = 100 };
        foreach (int size in sizes)
        {
            Assert.Null(bench.Machine.Failures.TakeDiscarded());
            Acquisition fetched = bench.Fetch("a", 500, completesBatch: true);
            Assert.Equal(size, fetched.Count);
            bench.Acknowledge(fetched, AcknowledgeType.Release);
        }

        Assert.Equal((DeliveryEvent.Exhausted, true), bench.Machine.Failures.TakeDiscarded()!.Keys.Single());
    }

    [Theory]
    [InlineData(20, 1)]
    [InlineData(200, 10)]
    [InlineData(10_000, 100)]
    public void Waiting_members_get_equal_shares_of_one_batch(int records, int share)
    {
        var bench = new MachineBench(new()) { End = records, BatchRecords = records };
        for (List<string> left = [.. Enumerable.Range(0, 20).Select(i => $"m{i}")]; left.Count > 0; left.RemoveAt(0))
            Assert.Equal(share, bench.Fetch(left[0], 500, completesBatch: true, left).Count);
    }

    [Theory]
    [InlineData(400, 2_000, 600)]
    [InlineData(900, 2_000, 0)]
    [InlineData(900, 10, 10)]
    [InlineData(1_500, 10, 0)]
    public void A_prefetching_member_leaves_locks_for_one_that_waits(int held, int maxRecords, int expected)
    {
        var bench = new MachineBench(new()) { End = 10_000 };
        bench.Fetch("a", held);
        Assert.Equal(expected, bench.Fetch("a", maxRecords, fetching: ["a", "b"]).Count);
    }

    [Theory]
    [InlineData(false, 60, 60)]
    [InlineData(true, 60, 100)]
    [InlineData(true, 100, 100)]
    [InlineData(true, 10, 10)]
    public void A_fetch_completes_a_batch_only_within_twice_its_limit(bool completesBatch, int limit, int expected) =>
        Assert.Equal(
            expected,
            new MachineBench(new()) { End = 500, BatchRecords = 100 }.Fetch("a", limit, completesBatch).Count);

    [Theory]
    [InlineData(2, 2, 1, ErrorCode.InvalidRecordState)]
    [InlineData(1, 1, 4, ErrorCode.InvalidRecordState)]
    [InlineData(9, 9, 1, ErrorCode.InvalidRequest)]
    [InlineData(0, 1, 1, ErrorCode.InvalidRequest)]
    [InlineData(1, 0, 1, ErrorCode.InvalidRequest)]
    [InlineData(1, 1, 5, ErrorCode.InvalidRequest)]
    [InlineData(1, long.MaxValue, 1, ErrorCode.InvalidRequest)]
    public void One_invalid_acknowledgement_voids_the_others(long first, long last, int type, ErrorCode expected)
    {
        var bench = new MachineBench(new() { RenewEnabled = false }) { End = 10 };
        bench.Fetch("a", 2);
        bench.Fetch("b", 2);
        List<Acknowledgement> both = [new(0, 0, AcknowledgeType.Accept), new(first, last, (AcknowledgeType)type)];
        Assert.Equal(expected, bench.Machine.Acknowledge("a", both).Code);
        Assert.Equal((4, 0), (bench.Machine.InFlight, bench.Machine.Changes.Count));
    }
}
