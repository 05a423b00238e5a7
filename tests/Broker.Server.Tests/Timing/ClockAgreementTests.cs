using Broker.Server.Timing;
using Xunit;

namespace Broker.Server.Tests.Timing;

/// <summary>Clocks are given in days from this broker's clock at its start. The first is this broker's.</summary>
public sealed class ClockAgreementTests
{
    private readonly ClockAgreement _agreement = new(stepDelay: TimeSpan.FromSeconds(2));
    private TimeSpan _uptime;

    [Theory]
    [InlineData(3, new[] { 30, 0, 0 }, 0)]
    [InlineData(3, new[] { -30, 0, 0 }, 0)]
    [InlineData(3, new[] { 0, 30, 0 }, 0)]
    [InlineData(3, new[] { 30, -30, 0 }, 0)]
    [InlineData(3, new[] { 30, 0 }, 0)]
    [InlineData(3, new[] { 30 }, 0)]
    [InlineData(2, new[] { 30, 0 }, 0)]
    [InlineData(2, new[] { 0, -30 }, 0)]
    [InlineData(4, new[] { 30, 30, 0, 0 }, 0)]
    [InlineData(5, new[] { 30, 30, 0 }, 0)]
    [InlineData(5, new[] { 30, 30 }, 0)]
    [InlineData(2, new[] { 30, 30 }, 30)]
    [InlineData(3, new[] { -30, -30, -30 }, -30)]
    [InlineData(3, new[] { 0, 30, 30 }, 30)]
    [InlineData(3, new[] { 30, 1, 0 }, 1)]
    public void The_time_moves_only_as_far_as_a_majority(int brokers, int[] clocks, int expected)
    {
        Round(brokers, new int[brokers]);
        for (int round = 0; round < 5; round++)
            Assert.Equal((expected, expected), Round(brokers, clocks));
    }

    [Theory]
    [InlineData(30)]
    [InlineData(-30)]
    public void A_cold_start_with_a_tie_keeps_both_times_until_a_third_broker_decides(int correct)
    {
        Round(3, [0]);
        Assert.False(_agreement.IsKnown);

        Assert.Equal((Math.Min(0, correct), Math.Max(0, correct)), Round(3, [0, correct]));
        Assert.Equal((true, false), (_agreement.IsKnown, _agreement.IsAgreed));
        Assert.Equal((correct, correct), Round(3, [0, correct, correct]));
    }

    [Fact]
    public void A_broker_that_restarts_into_a_tie_takes_the_time_that_was_agreed_before() =>
        Assert.Equal((-30, -30), Round(2, 0, new ClockReading(Days(-30), Agreed: Days(-30))));

    [Theory]
    [InlineData(30)]
    [InlineData(-30)]
    public void A_single_broker_accepts_only_a_jump_that_lasts(int jump)
    {
        (int, int) both = (Math.Min(0, jump), Math.Max(0, jump));
        int[] clock = [0, jump, jump, 0, jump, jump, jump];

        Assert.Equal(
            [(0, 0), both, both, (0, 0), both, both, (jump, jump)], clock.Select(own => Round(1, own)).ToArray());
    }

    [Fact]
    public void A_single_broker_does_not_outvote_the_second()
    {
        Round(1, [0]);
        Assert.Equal((-30, 0), Round(2, [0, -30]));
    }

    [Fact]
    public void Time_that_passed_in_a_stall_counts_once_a_majority_confirms_it()
    {
        Round(3, [0, 0, 0]);
        _uptime += TimeSpan.FromDays(30);
        Assert.Equal((-30, 0), Round(3, [0]));
        Assert.Equal((0, 0), Round(3, [0, 0]));
    }

    private static ClockOffset Days(int days) => ClockOffset.Exactly(TimeSpan.FromDays(days));

    private (int, int) Round(int brokers, int[] clocks) =>
        Round(brokers, clocks[0], [.. clocks.Skip(1).Select(days => new ClockReading(Days(days)))]);

    private (int, int) Round(int brokers, int own, params ClockReading[] peers)
    {
        _agreement.Update(_uptime += TimeSpan.FromSeconds(1), Days(own), peers, brokers);
        return ((int)Math.Round(_agreement.Offset.Min.TotalDays), (int)Math.Round(_agreement.Offset.Max.TotalDays));
    }
}
