using Broker.Chaos.Programs;
using Broker.Chaos.Reports;
using Broker.Chaos.Scenarios;
using Xunit;

namespace Broker.Chaos.Tests.Programs;

public sealed class RecordAuditTests
{
    private const long Second = 1_000_000_000;

    private static readonly FaultWindow[] Faults =
    [
        new("kill", "", "", 10 * Second, 15 * Second, default),
        new("pause", "", "", 20 * Second, 25 * Second, default),
    ];

    private readonly RecordLedger _ledger = new(partitions: 2);

    [Theory]
    [InlineData("order-1", "order-1")]
    [InlineData("-1.5e3", "-1.5e3")]
    [InlineData("=1+1", "\"'=1+1\"")]
    [InlineData("-1+1", "\"'-1+1\"")]
    [InlineData(" @SUM(1,\"2\")", "\"' @SUM(1,\"\"2\"\")\"")]
    [InlineData("\t+a", "\"'\t+a\"")]
    [InlineData("a;=1", "\"a;=1\"")]
    public void No_cell_of_the_list_of_anomalies_is_a_formula(string id, string cell)
    {
        _ledger.Acknowledge(_ledger.Send(0, 0, isWarmUp: false, id));
        string file = Path.GetTempFileName();

        new RecordAudit(_ledger, [new("a, b", "", "", 0, Second, default)], new()).WriteCsv(file);

        string row = File.ReadAllLines(file)[1];
        File.Delete(file);
        Assert.Equal($"{cell},record-unprocessed,0,0,\"during a, b at 0:00\"", row);
    }

    [Fact]
    public void A_loss_belongs_to_the_fault_between_its_neighbours_not_to_the_time_it_was_sent()
    {
        Send(0, 0, 0, 0);
        Receive(19, 1);
        Receive(26, 4);

        Assert.Equal(["record-lost: 2 during pause at 0:20: ids 2-3"], Failures());
    }

    [Fact]
    public void A_replay_duplicates_but_does_not_reorder()
    {
        Send(0, 0, 0);
        Receive(9, 1, 2);
        Receive(16, 1, 2, 3);

        Assert.Equal(["record-duplicated: 2 during kill at 0:10: ids 1-2"], Failures());
        Assert.Empty(Failures(new() { MaxDuplicated = 2 }));
        Assert.NotEmpty(Failures(new() { MaxDuplicated = 1 }));
    }

    [Theory]
    [InlineData(0, 1)]
    [InlineData(1, 0)]
    public void A_replay_that_fills_a_gap_reorders_only_with_a_fixed_output_partition(int lastOutput, int failures)
    {
        Send(0, 0, 0);
        Receive(9, 2);
        Receive(16, 1, 2);
        _ledger.Receive(3, lastOutput, 16 * Second, () => "");

        Assert.Equal(failures, Failures(new() { MaxDuplicated = Objectives.Any }).Count());
    }

    [Fact]
    public void A_replay_is_progress_unless_it_keeps_repeating()
    {
        Send(0, 0);
        Receive(1, 1, 1, 2);
        Assert.Equal(2, _ledger.ProgressUpTo(1));

        Receive(2, 1, 1, 1, 1);
        Assert.Equal(3, _ledger.ProgressUpTo(1));
    }

    [Fact]
    public void A_missing_record_is_overtaken_only_by_a_later_one_of_its_partition()
    {
        Send(0, 1, 0, 0);
        Receive(5, 3);

        Assert.Equal((0, 1), (_ledger.CountOvertaken(4 * Second), _ledger.CountOvertaken(5 * Second)));
    }

    [Fact]
    public void The_feed_slows_down_only_while_the_program_works_off_a_backlog()
    {
        Send(new int[300]);
        Assert.False(_ledger.IsThrottled(0, 0));
        Receive(0, 1, 2, 3, 4, 5, 6, 7, 8);

        Assert.True(_ledger.IsThrottled(0, 0));
        Assert.False(_ledger.IsThrottled(0, Second));
        Assert.False(_ledger.IsThrottled(1, 0));
    }

    [Theory]
    [InlineData(2, true)]
    [InlineData(500, false)]
    public void After_a_long_warm_up_the_backlog_follows_the_programs_speed(int perSecond, bool isThrottled)
    {
        for (int id = 1; id <= 1000; id++)
            _ledger.Send(0, 0, isWarmUp: true);
        for (int id = 1; id <= 500; id++)
            Receive((id - 1) / perSecond, id);
        long now = 499 / perSecond * Second;
        _ledger.Send(0, now, isWarmUp: false);

        Assert.Equal(isThrottled, _ledger.IsThrottled(0, now));
        Assert.Equal(isThrottled, _ledger.IsThrottled(0, now + (3 * Second)));
    }

    [Fact]
    public void Order_holds_only_between_one_input_and_one_output_partition()
    {
        Send(0, 1, 0, 0, 0);
        Receive(1, 2, 1);
        _ledger.Receive(5, partition: 1, Second, () => "");
        Receive(2, 4, 3);

        Assert.Equal(["record-reordered: 1 before any fault: id 3"], Failures());
    }

    [Theory]
    [InlineData(false, 1)]
    [InlineData(true, 0)]
    public void A_record_from_the_programs_start_is_required_unless_a_late_start_is_allowed(bool isAllowed, int lost)
    {
        RecordLedger ledger = new(partitions: 1) { AllowsLateStart = isAllowed };
        ledger.Acknowledge(ledger.Send(0, 0, isWarmUp: true));
        ledger.Acknowledge(ledger.Send(0, 0, isWarmUp: true));
        ledger.Receive(2, 0, Second, () => "");

        RunCheck check = new RecordAudit(ledger, Faults, new()).Checks.Single(each => each.Name == "record-lost");

        Assert.Equal((lost, lost), (check.Count, check.Details.Count(line => line.Contains("--allow late-start"))));
    }

    [Fact]
    public void Unacknowledged_records_may_be_missing_or_late()
    {
        _ledger.Send(0, 0, isWarmUp: false);
        _ledger.Send(0, 0, isWarmUp: false);
        Send(0);
        Receive(1, 3, 2);

        Assert.Empty(Failures());
        Assert.Equal(0, _ledger.Missing);
    }

    [Fact]
    public void A_program_that_stops_fails_even_if_loss_is_allowed()
    {
        Send(0, 0);
        Receive(17, 1);

        Assert.Equal(["record-unprocessed: 1 after kill at 0:10: id 2"], Failures(new() { MaxLost = Objectives.Any }));
    }

    [Theory]
    [InlineData(true, 0)]
    [InlineData(false, 1)]
    public void Allowed_dead_letters_still_need_a_job_that_succeeds_after_the_last_fault(bool succeeds, int failures)
    {
        long[] ids = [.. Enumerable.Range(0, 2).Select(at => _ledger.Send(at, 30 * Second, isWarmUp: false))];
        Array.ForEach(ids, _ledger.Acknowledge);
        _ledger.DeadLetter(ids[0], 0);
        if (succeeds)
            Receive(31, ids[1]);
        else
            _ledger.DeadLetter(ids[1], 0);

        Assert.Equal(
            Enumerable.Repeat("record-unprocessed", failures),
            Failures(new() { AllowsDeadLetters = true }).Select(each => each.Split(':')[0]));
    }

    [Theory]
    [InlineData(12, false, "succeeds", null)]
    [InlineData(12, false, "fails", "record-dead-lettered")]
    [InlineData(12, false, "vanishes", "record-not-redriven")]
    [InlineData(12, true, "succeeds", "record-dead-lettered")]
    [InlineData(5, false, "succeeds", "record-dead-lettered")]
    public void A_dead_letter_fails_the_run_unless_a_fault_caused_it_and_its_redrive_succeeds(
        int second, bool isRejected, string redrive, string? finding)
    {
        Send(0, 0);
        Receive(1, 2);
        _ledger.DeadLetter(1, second * Second, isRejected);
        Assert.Equal((isRejected ? 0 : 1, !isRejected), (_ledger.Redrive(), _ledger.AwaitsRedriven));

        if (redrive == "succeeds")
            _ledger.Receive(1, RecordLedger.Unordered, 40 * Second, () => "");
        else if (redrive == "fails")
            _ledger.DeadLetter(1, 40 * Second);

        Assert.Equal(redrive == "vanishes", _ledger.AwaitsRedriven);
        Assert.Equal(finding is null ? [] : [finding], Failures().Select(each => each.Split(':')[0]));
        Assert.Empty(Failures(new() { AllowsDeadLetters = true }));
    }

    [Fact]
    public void A_job_with_an_output_has_not_succeeded_if_it_was_also_dead_lettered()
    {
        long id = _ledger.Send(0, 30 * Second, isWarmUp: false);
        _ledger.Acknowledge(id);
        Receive(31, id);
        _ledger.DeadLetter(id, 0);

        Assert.Contains("record-unprocessed", Failures().Select(each => each.Split(':')[0]));
    }

    [Fact]
    public void Unknown_ids_and_slow_records_fail()
    {
        Send(0);
        Receive(12, 1, 7);

        Assert.Equal(
            ["record-delayed: 1 during kill at 0:10: id 1", "record-unexpected: record 7"],
            Failures(new() { MaxDelay = TimeSpan.FromSeconds(11) }));
        Assert.Equal([12, 0], new RecordAudit(_ledger, Faults, new()).Delays.Select(delay => delay.TotalSeconds));
    }

    private void Send(params int[] partitions) =>
        Array.ForEach(partitions, partition => _ledger.Acknowledge(_ledger.Send(partition, 0, isWarmUp: false)));

    private void Receive(int second, params long[] ids) =>
        Array.ForEach(ids, id => _ledger.Receive(id, partition: 0, second * Second, () => $"record {id}"));

    private IEnumerable<string> Failures(Objectives? limits = null) =>
        from check in new RecordAudit(_ledger, Faults, limits ?? new()).Checks
        where check is { Count: > 0, Allowed: null }
        select $"{check.Name}: {check.Details[0]}";
}
