using Broker.Chaos.Canary;
using Microsoft.Extensions.Time.Testing;
using Xunit;

namespace Broker.Chaos.Tests.Canary;

public sealed class PartitionTrackerTests
{
    private readonly FakeTimeProvider _clock = new();
    private readonly PartitionTracker _tracker;

    public PartitionTrackerTests() => _tracker = new(_clock, TimeSpan.FromSeconds(1), _ => { });

    private (long Verified, long Lost, long Duplicated, long Unverified, int Pending) Counts =>
        (_tracker.Counts.Verified, _tracker.Counts.Lost, _tracker.Counts.Duplicated, _tracker.Counts.Unverified,
            _tracker.Counts.Pending);

    [Fact]
    public void A_read_may_precede_its_acknowledgement_and_a_failed_write_may_arrive_late()
    {
        long failed = _tracker.Send();
        _tracker.Fail();
        Read(0, _tracker.Send());
        Read(1, failed);
        _tracker.Acknowledge(0);
        Read(2, Write(2));

        Assert.Equal((2, 0, 0, 0, 0), Counts);
    }

    [Fact]
    public void Skipped_and_replaced_records_are_lost_and_a_second_copy_is_a_duplicate()
    {
        Write(0);
        Write(1);
        long third = Write(2);
        Read(1, null);
        Read(2, third);
        Read(3, third);

        Assert.Equal((1, 2, 1, 0, 0), Counts);
    }

    [Fact]
    public void A_reused_offset_loses_what_was_there_and_restarts_the_reader()
    {
        Read(0, Write(0));
        Read(1, Write(1));
        long unread = Write(2);

        long after = Write(1);
        _tracker.Read(generation: 0, 2, unread);

        Assert.Equal((1, 1), _tracker.Position);
        Read(1, after);
        Assert.Equal((3, 2, 0, 0, 0), Counts);
    }

    [Fact]
    public void A_stuck_reader_costs_no_more_than_the_window_and_retention_is_no_loss()
    {
        for (int offset = 0; offset < PartitionTracker.Window + 10; offset++)
            Write(offset);
        Assert.Equal((0, 0, 0, 10, PartitionTracker.Window), Counts);

        _tracker.StartAt(PartitionTracker.Window);

        Assert.Equal((0, 0, 0, PartitionTracker.Window, 10), Counts);
    }

    [Fact]
    public void Checking_a_million_records_allocates_nothing_per_record()
    {
        Read(0, Write(0));
        long before = GC.GetAllocatedBytesForCurrentThread();

        for (int offset = 1; offset < 1_000_000; offset++)
            Read(offset, Write(offset));

        Assert.InRange(GC.GetAllocatedBytesForCurrentThread() - before, 0, 100_000);
        Assert.Equal((1_000_000, 0, 0, 0, 0), Counts);
    }

    [Fact]
    public void A_pause_spans_failed_writes_and_shows_before_it_ends()
    {
        _tracker.Send();
        _clock.Advance(TimeSpan.FromSeconds(10));
        _tracker.Fail();
        _tracker.Send();
        _clock.Advance(TimeSpan.FromSeconds(2));
        Assert.Equal((12, 12), (_tracker.Counts.Pause.TotalSeconds, _tracker.Counts.Unavailable.TotalSeconds));

        _tracker.Acknowledge(0);
        _clock.Advance(TimeSpan.FromSeconds(5));

        Assert.Equal((0, 12), (_tracker.Counts.Pause.TotalSeconds, _tracker.Counts.Unavailable.TotalSeconds));
    }

    private long Write(long offset)
    {
        long value = _tracker.Send();
        _tracker.Acknowledge(offset);
        return value;
    }

    private void Read(long offset, long? value) => _tracker.Read(_tracker.Generation, offset, value);
}
