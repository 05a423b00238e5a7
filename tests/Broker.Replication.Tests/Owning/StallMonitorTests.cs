using Broker.Model;
using Microsoft.Extensions.Time.Testing;
using Xunit;

namespace Broker.Replication.Tests.Owning;

public sealed class StallMonitorTests
{
    private static readonly TimeSpan Tick = TimeSpan.FromMilliseconds(50);
    private static readonly BrokerId Peer = new(2);
    private readonly FakeTimeProvider _time = new();
    private readonly StallMonitor _monitor;

    public StallMonitorTests() => _monitor = new StallMonitor(_time, Tick, electionTicks: 12);

    [Theory]
    [InlineData("ticker")]
    [InlineData("loop")]
    [InlineData("socket")]
    public void Repeated_stalls_raise_a_backoff_that_decays(string part)
    {
        Run(200);
        Stall(part, 16);
        Assert.Equal(0, _monitor.GraceTicks(Peer));
        Stall(part, 16);
        Assert.Equal((2, 20, 20 * Tick), (_monitor.Stalls, _monitor.GraceTicks(Peer), _monitor.Backoff));
        Stall(part, 40);
        Assert.Equal(48, _monitor.GraceTicks(Peer));
        Run(200);
        Assert.Equal(24, _monitor.GraceTicks(Peer));
        Run(1000);
        Assert.Equal(0, _monitor.GraceTicks(Peer));
    }

    [Theory]
    [InlineData(5, 200, 0)]
    [InlineData(20, 1, 3)]
    [InlineData(20, 700, 3)]
    [InlineData(100, 200, 3)]
    public void Jitter_startup_rare_stalls_and_outages_raise_no_backoff(int length, int interval, int counted)
    {
        for (int i = 0; i < 3; i++)
        {
            Run(interval);
            Stall("ticker", length);
        }

        Assert.Equal((counted, TimeSpan.Zero), (_monitor.Stalls, _monitor.Backoff));
    }

    [Fact]
    public void Ticks_with_unread_data_do_not_count_as_silence()
    {
        Run(30, unread: true);
        Assert.Equal(30, _monitor.GraceTicks(Peer));
    }

    [Fact]
    public void A_reported_backoff_is_bounded_and_applies_to_that_peer_only()
    {
        _monitor.PeerReported(Peer, TimeSpan.FromDays(1));
        Assert.Equal((48, 0), (_monitor.GraceTicks(Peer), _monitor.GraceTicks(new BrokerId(3))));
        Assert.Equal(TimeSpan.Zero, _monitor.Backoff);
        _monitor.PeerReported(Peer, BeatCodec.Read([]));
        Assert.Equal(0, _monitor.GraceTicks(Peer));
    }

    private void Stall(string part, int ticks)
    {
        for (int i = 1; i <= ticks; i++)
        {
            _time.Advance(Tick);
            if (part != "ticker" || i == ticks)
                _monitor.Tick(part == "loop" ? i : 0, part == "socket");
        }

        Run(1);
    }

    private void Run(int ticks, bool unread = false)
    {
        for (int i = 0; i < ticks; i++)
        {
            _time.Advance(Tick);
            _monitor.Tick(0, unread);
        }
    }
}
