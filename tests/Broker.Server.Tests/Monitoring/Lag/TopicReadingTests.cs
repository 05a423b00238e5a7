using Broker.Protocol.Admin.Lag;
using Broker.Server.Monitoring.Lag;
using Xunit;

namespace Broker.Server.Tests.Monitoring.Lag;

/// <summary>One group in one partition, measured every five seconds.</summary>
public sealed class TopicReadingTests
{
    private const long Step = 5000, Minute = 60_000, Hour = 60 * Minute, Began = 1_800_000_000_000;

    private readonly TopicReading _reading = new("billing", "orders");
    private readonly SampledLog _log = new();
    private long _now = Began;
    private long _start;
    private long _end;
    private long _committed;
    private long? _retentionMs;
    private long _maxBytes = -1;
    private TimeSpan? _maxPollInterval = TimeSpan.FromMinutes(5);
    private Func<long, FirstRecord?> _read = offset => new(offset, Began);
    private int _reads;

    [Fact]
    public void A_backfill_that_the_group_keeps_up_with_is_young_and_needs_no_read()
    {
        (_retentionMs, _read) = (Hour, offset => new(offset, 0));
        Run(Step);

        MeasuredLag lag = Run(Hour, () => (_committed, _end) = (Math.Max(0, _end - 100), _end + 100));

        Assert.Equal((200, LagStatus.Steady, false, 0), (lag.Lag, lag.Status.Trend, lag.IsAtRisk, _reads));
        Assert.InRange(lag.Status.AgeMs!.Value, Step, 2 * Step);
    }

    [Fact]
    public void A_slow_group_falls_behind_and_a_fast_one_catches_up()
    {
        _read = _ => null;
        Run(Step);
        MeasuredLag slow = Run(Hour, () => (_committed, _end) = (_committed + 50, _end + 100));
        Assert.Equal(LagStatus.FallingBehind, slow.Status.Trend);
        Assert.InRange(slow.Status.AgeMs!.Value, 29 * Minute, 31 * Minute);
        Assert.Equal(ArrivalTimes.MaxMarks, _log.Arrivals.Count);

        MeasuredLag fast = Run(3 * Minute, () => (_committed, _end) = (_committed + 300, _end + 100));
        Assert.Equal(LagStatus.CatchingUp, fast.Status.Trend);
    }

    [Fact]
    public void A_stall_counts_from_the_arrival_of_a_record_and_ends_with_a_commit()
    {
        Assert.Equal(LagStatus.None, Run(Hour).Status);
        _end = 10;
        Assert.False(Run(9 * Minute).IsStalledAtCommit);
        Assert.True(Run(2 * Minute).IsStalledAtCommit);
        Assert.Equal(1, _reads);

        _committed = 1;
        Assert.Equal(0, Run(Step).StalledMs);
    }

    [Fact]
    public void A_long_poll_interval_extends_the_limit()
    {
        (_end, _maxPollInterval) = (10, TimeSpan.FromMinutes(30));
        Assert.False(Run(59 * Minute).IsStalledAtCommit);
        Assert.True(Run(2 * Minute).IsStalledAtCommit);
    }

    [Theory]
    [InlineData(0, LagStatus.Stopped)]
    [InlineData(30_000, LagStatus.Stopped)]
    [InlineData(300_000, LagStatus.Stalled)]
    public void An_empty_group_is_stalled_only_if_its_members_hung_before_they_left(long hungMs, string trend)
    {
        _end = 10;
        Run(hungMs + Step);
        _maxPollInterval = null;

        Assert.Equal(trend, Run(20 * Minute).Status.Trend);
        Assert.Equal(LagStatus.Stopped, Run(24 * Hour).Status.Trend);
    }

    [Fact]
    public void Without_a_commit_all_records_count_but_the_stall_is_uncertain()
    {
        (_start, _end, _committed, _retentionMs) = (1000, 4000, LaggingPosition.NoCommit, Minute);

        MeasuredLag lag = Run(11 * Minute);

        Assert.Equal((3000, new LagStatus(11 * Minute, LagStatus.Stalled, 0)), (lag.Lag, lag.Status));
        Assert.Equal((false, false), (lag.IsStalledAtCommit, lag.IsAtRisk));
    }

    [Fact]
    public void A_last_transaction_marker_neither_waits_nor_is_lost()
    {
        (_committed, _end, _read) = (9, 10, _ => new(10, null));
        Assert.Equal(LagStatus.None, Run(Hour).Status);
        _start = 10;
        Assert.Equal(LagStatus.None, Run(Step).Status);
    }

    [Fact]
    public void A_stopped_group_is_at_risk_in_the_last_quarter_of_the_retention_and_its_skip_is_remembered()
    {
        (_end, _retentionMs, _maxPollInterval) = (100, Hour, null);
        MeasuredLag early = Run(44 * Minute);
        Assert.Equal((false, 16 * Minute), (early.IsAtRisk, early.Status.RetentionLeftMs));
        Assert.True(Run(2 * Minute).IsAtRisk);

        Run(14 * Minute);
        _start = 40;
        Assert.True(Run(Hour) is { Status.Skipped: 40, HasExpired: true });
        _committed = 100;
        Assert.Equal(40, Run(9 * Minute).Status.Skipped);
        Assert.Equal(0, Run(2 * Minute).Status.Skipped);
    }

    [Fact]
    public void Records_that_are_deleted_long_before_their_time_are_skipped_but_have_not_expired()
    {
        (_end, _retentionMs) = (100, Hour);
        Run(Minute);
        _start = 40;
        Assert.True(Run(Step) is { Status.Skipped: 40, HasExpired: false });
    }

    [Fact]
    public void A_replay_of_records_that_are_due_for_deletion_is_no_risk_while_it_gains()
    {
        (_end, _retentionMs, _read) = (100_000, Hour, offset => new(offset, Began - Hour));
        for (int i = 0; i < 60; i++)
            Assert.False(Run(Step, () => _committed += 1000).IsAtRisk);
        Assert.True(Run(3 * Minute).IsAtRisk);
    }

    [Fact]
    public void A_size_limit_leaves_the_time_that_producers_need_to_fill_it()
    {
        (_maxBytes, _read) = (72_000 * 10, _ => null);
        Run(Step);

        MeasuredLag lag = Run(50 * Minute, () => _end += 100);

        Assert.InRange(lag.Status.RetentionLeftMs!.Value, 9 * Minute, 11 * Minute);
        Assert.True(lag.IsAtRisk);
    }

    [Fact]
    public void A_silent_leader_makes_the_lag_unknown_and_is_no_stall()
    {
        _end = 10;
        Run(Step);
        _log.IsCurrent = false;
        _reading.Begin(_maxPollInterval);
        _reading.Add(_now + Hour, Hour, 0, _committed, _log, canTrack: true);

        MeasuredLag lag = _reading.End(_now + Hour);

        Assert.Equal((10, null, 0), (lag.Lag, lag.ToReport().Lag, lag.StalledMs));
    }

    private MeasuredLag Run(long ms, Action? step = null)
    {
        MeasuredLag? lag = null;
        for (long until = _now + ms; _now < until;)
        {
            step?.Invoke();
            _log.Update(_now += Step, new(_start, _end) { Bytes = 10 * (_end - _start) });
            _log.Retention = new(_now - _retentionMs ?? -1, _maxBytes);
            _reading.Begin(_maxPollInterval);
            _reading.Add(_now, Step, 0, _committed, _log, canTrack: true);
            foreach ((_, (LaggingPosition position, _)) in _reading.Positions)
            {
                if (position.ReadRank(_now, _log) is null)
                    continue;
                _reads++;
                position.ApplyRead(_now, _log, _read(position.Offset));
            }

            lag = _reading.End(_now);
        }

        return lag!;
    }
}
