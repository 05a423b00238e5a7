using Microsoft.Extensions.Time.Testing;
using Xunit;

namespace Broker.Replication.Tests.Mesh;

public sealed class PeerActivityTests
{
    [Fact]
    public void A_connection_times_out_after_unanswered_pings_and_not_after_a_local_stall()
    {
        var time = new FakeTimeProvider();
        var activity = new PeerActivity(time);
        Assert.False(PingAfter(60));
        activity.Received();
        for (int i = 0; i < 4; i++)
            Assert.False(PingAfter(1.001));
        Assert.True(PingAfter(1.001));

        bool PingAfter(double seconds)
        {
            time.Advance(TimeSpan.FromSeconds(seconds));
            return activity.HasTimedOut(TimeSpan.FromSeconds(1), TimeSpan.FromSeconds(5));
        }
    }

    [Theory]
    [InlineData(1)]
    [InlineData(100)]
    [InlineData(1000)]
    public void A_peer_is_overdue_only_once_its_regular_frames_stop(int intervalMs)
    {
        var time = new FakeTimeProvider();
        var activity = new PeerActivity(time);
        for (int i = 0; i < 100; i++)
        {
            time.Advance(TimeSpan.FromMilliseconds(intervalMs));
            Assert.False(activity.IsOverdue);
            for (int frame = 0; frame < 3; frame++)
                activity.Received();
        }

        time.Advance(TimeSpan.FromMilliseconds(5 * intervalMs));
        Assert.True(activity.IsOverdue);
    }
}
