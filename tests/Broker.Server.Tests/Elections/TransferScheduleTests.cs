using Broker.Metadata;
using Broker.Model;
using Broker.Server.Elections;
using Xunit;

namespace Broker.Server.Tests.Elections;

public sealed class TransferScheduleTests
{
    private const int Rate = 20;

    private readonly TransferSchedule _schedule = new();

    [Theory]
    [InlineData(100)]
    [InlineData(10_000)]
    public void Leaderships_return_at_the_full_rate_and_at_a_constant_cost_per_round(int leaderships)
    {
        int examined = 0;
        for (int left = leaderships; left > 0; left -= Rate)
        {
            Handover[] round = _schedule.NextRound(left, Rate, limit =>
            {
                examined += left;
                return Transfers(Math.Min(limit, left));
            });
            Assert.Equal(Rate, round.Length);
        }

        Assert.InRange(examined / (leaderships / Rate), 1, TransferSchedule.ExaminedPerRound);
    }

    [Fact]
    public void A_cleared_schedule_decides_again()
    {
        Assert.NotEmpty(_schedule.NextRound(10_000, Rate, Transfers));
        Assert.Equal(10_000 / TransferSchedule.ExaminedPerRound * Rate, _schedule.Clear().Length);
        Assert.Empty(_schedule.NextRound(10_000, Rate, _ => []));
    }

    [Fact]
    public void An_empty_decision_delays_the_next_one_only_briefly()
    {
        for (int i = 0; i < TransferSchedule.MaxIdleRounds; i++)
            Assert.Empty(_schedule.NextRound(10_000, Rate, _ => []));
        Assert.NotEmpty(_schedule.NextRound(10_000, Rate, Transfers));
    }

    private static Handover[] Transfers(int count) =>
        [.. Enumerable.Range(0, count).Select(index => new Handover(new(TopicId.Empty, index), new BrokerId(2)))];
}
