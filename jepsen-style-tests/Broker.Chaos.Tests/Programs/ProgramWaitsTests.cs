using Broker.Chaos.Programs;
using Broker.Chaos.Programs.Traffic;
using Broker.Chaos.Scenarios;
using Xunit;

namespace Broker.Chaos.Tests.Programs;

/// <summary>Each reading of the clock takes five seconds, in which the program writes its next record.</summary>
public sealed class ProgramWaitsTests
{
    private const int Backlog = 200;

    private readonly RecordLedger _ledger = new(partitions: 1);
    private readonly ProgramWaits _waits;
    private Queue<int> _output = [];
    private long _now;
    private double _starvedShare;
    private bool _haveFaultsEnded;

    public ProgramWaitsTests()
    {
        for (int sent = 0; sent < Backlog; sent++)
            _ledger.Acknowledge(_ledger.Send(0, 0, isWarmUp: false));
        _waits = new(new(["app"]) { HasAimedFaults = true, IsAccelerated = true }, _ledger, Tick, _ => { })
        {
            EndFaults = () => _haveFaultsEnded = true,
            CpuWait = () => TimeSpan.FromSeconds(_now / 1e9 * _starvedShare),
        };
    }

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [Theory]
    [InlineData(Backlog, 0, true)]
    [InlineData(3, 0, false)]
    [InlineData(0, 0.1, false)]
    [InlineData(0, 0.9, true)]
    public async Task A_program_that_does_not_catch_up_has_stalled_only_if_it_is_idle(
        int records, double starvedShare, bool isSlow)
    {
        (_output, _starvedShare) = (new(Enumerable.Range(1, records)), starvedShare);

        await _waits.UntilResumedAsync(Token);

        Assert.True(_haveFaultsEnded);
        Assert.Equal(isSlow, _waits.StalledAt is null);
        Assert.Equal(isSlow, ProgramChecks.TooSlow(_waits.Omitted) is { Count: 1, IsError: true });
    }

    [Theory]
    [InlineData(Backlog, 0, 0, null)]
    [InlineData(Backlog, 35, 0, null)]
    [InlineData(Backlog, 2, Objectives.Any, null)]
    [InlineData(Backlog, 2, 0, "record-lost")]
    [InlineData(3, 0, 0, "record-unprocessed")]
    public async Task A_program_that_is_still_working_at_the_end_fails_only_for_a_proven_loss(
        int records, int skipped, int maxReordered, string? finding)
    {
        _output = new(Enumerable.Range(1, records).Except([skipped]));
        Objectives limits = new() { MaxReordered = maxReordered };

        await _waits.UntilDrainedAsync(limits, Token);

        RecordAudit audit = new(_ledger, [], limits, _waits.LossCutoff);
        Assert.Equal(finding, audit.Checks.SingleOrDefault(check => check.Count > 0)?.Name);
        Assert.Equal(records == Backlog, _waits.Omitted is not null);
    }

    [Fact]
    public async Task A_program_whose_feed_was_not_throttled_may_work_for_as_long_as_it_needs()
    {
        _output = new(Enumerable.Range(1, Backlog));
        ProgramWaits waits = new(new(["app"]), _ledger, Tick, _ => { });

        await waits.UntilDrainedAsync(new(), Token);

        Assert.Equal((null, 0), (waits.Omitted, _ledger.Missing));
    }

    [Fact]
    public async Task A_program_that_never_commits_is_waited_for_once_and_does_not_fail()
    {
        ProgramTraffic traffic = new(_ => Task.FromResult(1), () => 0);

        await _waits.UntilCommittedAsync(traffic, Token);
        long first = _now;
        await _waits.UntilCommittedAsync(traffic, Token);

        Assert.InRange(first / 1e9, 60, 90);
        Assert.Equal((first, false), (_now, _haveFaultsEnded));
    }

    [Fact]
    public async Task A_failed_command_is_not_a_stall_of_the_program()
    {
        bool hasFailed = false;
        ProgramWaits waits = new(new(["app"]) { HasAimedFaults = true }, _ledger, Tick, _ => { })
        {
            Confirm = (_, _) => Task.FromResult(hasFailed = true),
            HasFailed = () => hasFailed,
        };

        await waits.UntilResumedAsync(Token);

        Assert.Equal((true, null), (hasFailed, waits.StalledAt));
    }

    [Theory]
    [InlineData(false, null)]
    [InlineData(true, "record-lost")]
    public async Task After_the_input_has_failed_the_remaining_output_decides(bool loses, string? finding)
    {
        _output = new(loses ? [1, 3, 4, 5] : [1, 3, 4, 5, 2]);
        Objectives limits = new() { MaxReordered = Objectives.Any };
        ProgramWaits waits = new(new(["app"]), _ledger, Tick, _ => { }) { IsOrdered = false, HasFailed = () => true };

        await waits.UntilDrainedAsync(limits, Token);

        RecordAudit audit = new(_ledger, [], limits, waits.CutoffAfterFailure(limits, null));
        Assert.Equal(finding, audit.Proven.SingleOrDefault(check => check.Allowed is null)?.Name);
    }

    [Theory]
    [InlineData(70, 0, 0, "record-lost record-duplicated")]
    [InlineData(70, 80, 0, "record-lost record-duplicated")]
    [InlineData(50, 0, 0, "record-duplicated")]
    [InlineData(70, 30, 0, "record-duplicated")]
    [InlineData(70, 0, Objectives.Any, "record-duplicated")]
    public void After_the_results_have_failed_their_last_reading_decides(
        long readAt, long outageAt, int maxReordered, string findings)
    {
        const long Second = 1_000_000_000;
        Objectives limits = new() { MaxReordered = maxReordered };
        _ledger.Recount([1, 1, 3], Second);
        _now = outageAt * Second;
        if (outageAt > 0)
            _waits.SetBlocked(true);

        RecordAudit audit = new(_ledger, [], limits, _waits.CutoffAfterFailure(limits, readAt * Second));

        Assert.Equal(findings, string.Join(' ', audit.Proven.Select(check => check.Name)));
    }

    [Fact]
    public void A_long_outage_builds_no_backlog()
    {
        const long Minute = 60_000_000_000;
        _ledger.Receive(1, 0, 0, () => "");
        _ledger.Send(0, Minute, isWarmUp: false);
        Assert.False(_ledger.IsThrottled(0, Minute));

        _ledger.SetBlocked(true, 0);

        Assert.True(_ledger.IsThrottled(0, Minute));
    }

    private long Tick()
    {
        _now += 5_000_000_000;
        if (_output.TryDequeue(out int id))
            _ledger.Receive(id, 0, _now, () => "");
        return _now;
    }
}
