using Broker.Model;
using Microsoft.Extensions.Time.Testing;
using Xunit;

namespace Broker.Replication.Tests.Compacting;

public sealed class CompactionScheduleTests
{
    private static readonly TimeSpan Interval = ReplicaHostOptions.Default.CompactionInterval;
    private static readonly TimeSpan Retry = ReplicaHostOptions.Default.FullDiskRetry;
    private static readonly PartitionId First = new(default, 1);
    private static readonly PartitionId Second = new(default, 2);

    private readonly FakeTimeProvider _time = new();
    private readonly CompactionSchedule _schedule;

    public CompactionScheduleTests()
    {
        _schedule = new CompactionSchedule(ReplicaHostOptions.Default, _time);
        _time.Advance(Interval);
    }

    [Fact]
    public void A_long_pass_keeps_its_log_and_does_not_delay_the_next_sweep()
    {
        Assert.Equal(First, Assign());
        Assert.Equal(Second, Assign());
        _schedule.Release(Second, hasFailed: false);
        Assert.Null(Assign());
        Assert.Null(Assign());

        _time.Advance(Interval);

        Assert.Equal(Second, Assign());
        Assert.Null(Assign());
    }

    [Fact]
    public void Passes_run_one_at_a_time_without_free_disk_space()
    {
        Assert.Equal(First, Assign(maxPasses: 0));
        Assert.Null(Assign(maxPasses: 0));
        _schedule.Release(First, hasFailed: false);
        Assert.Equal(Second, Assign(maxPasses: 0));
    }

    [Fact]
    public void A_failed_pass_delays_only_its_own_log()
    {
        Assert.Equal(First, Assign(isDiskFull: true));
        _schedule.Release(First, hasFailed: true);
        for (TimeSpan passed = TimeSpan.Zero; passed < Interval; passed += Retry)
        {
            Assert.Equal(Second, Assign(isDiskFull: true));
            _schedule.Release(Second, hasFailed: false);
            Assert.Null(Assign(isDiskFull: true));
            _time.Advance(Retry);
        }

        Assert.Equal(First, Assign(isDiskFull: true));
    }

    [Fact]
    public void A_coordinator_interrupts_a_long_sweep_but_never_runs_beside_a_pass()
    {
        Assert.Equal(First, Assign(maxPasses: 0, isDiskFull: true));
        Assert.Null(AssignCoordinator(suspendsPass: true));
        _time.Advance(Retry);

        Assert.Null(AssignCoordinator(suspendsPass: false));
        Assert.Equal(Second, AssignCoordinator(suspendsPass: true));
        _schedule.Release(Second, hasFailed: false);
        Assert.Null(AssignCoordinator(suspendsPass: true));

        _schedule.Release(First, hasFailed: false);
        Assert.Null(AssignCoordinator(suspendsPass: false));
        _time.Advance(Retry);
        Assert.Equal(Second, AssignCoordinator(suspendsPass: false));
    }

    private PartitionId? AssignCoordinator(bool suspendsPass) =>
        _schedule.TryAssignCoordinator(suspendsPass, () => { }, skipped => skipped.Contains(Second) ? null : Second);

    private PartitionId? Assign(long maxPasses = 8, bool isDiskFull = false) => _schedule.TryAssign(
        maxPasses, isDiskFull, () => false,
        skipped => !skipped.Contains(First) ? First : !skipped.Contains(Second) ? Second : null, out _);
}
