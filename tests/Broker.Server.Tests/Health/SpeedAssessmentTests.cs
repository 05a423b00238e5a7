using Broker.Server.Health;
using Xunit;

namespace Broker.Server.Tests.Health;

public sealed class SpeedAssessmentTests
{
    private const long Traffic = 8 << 20;

    private readonly SpeedAssessment _speed = new();
    private int _comparisons;

    [Theory]
    [InlineData(400, 1, true)]
    [InlineData(5000, 200, true)]
    [InlineData(399, 1, false)]
    [InlineData(700, 200, false)]
    [InlineData(60_000, 250, false)]
    public void A_broker_is_slow_only_if_its_peers_move_its_load_far_faster(int own, int peers, bool isSlow) =>
        Assert.Equal(isSlow ? 7 : null, WindowsToChange(own, peers));

    [Fact]
    public void A_broker_whose_load_fills_its_cores_is_not_slow_but_a_starved_one_is()
    {
        Assert.Null(WindowsToChange(own: 1000, cpu: 0.9));
        Assert.NotNull(WindowsToChange(own: 1000, cpu: 0.1));
    }

    [Theory]
    [InlineData(0.1, true)]
    [InlineData(0.9, false)]
    public void Comparisons_continue_after_the_load_has_left_unless_the_broker_is_busy(double cpu, bool isSlow)
    {
        Assert.Null(WindowsToChange(own: 1000, windows: 3));
        for (int window = 0; window < 30 && !_speed.IsSlow; window++)
        {
            _speed.EndWindow(TimeSpan.Zero, 0, cpu);
            if (_speed.IsComparisonDue)
                _speed.Add(new(_speed.ProbeBytes, TimeSpan.FromSeconds(1), TimeSpan.Zero));
        }

        Assert.Equal(isSlow, _speed.IsSlow);
    }

    [Fact]
    public void Short_stalls_do_not_add_up()
    {
        for (int stall = 0; stall < 100; stall++)
        {
            Assert.Null(WindowsToChange(own: 3000, windows: 5));
            Assert.Null(WindowsToChange(own: 1, windows: 5));
        }
    }

    [Theory]
    [InlineData(0, false)]
    [InlineData(1, true)]
    public void A_long_comparison_counts_twice_unless_it_is_the_first_to_fail(int longOne, bool isSlow)
    {
        for (int failure = 0; failure < 4; failure++)
        {
            TimeSpan duration = TimeSpan.FromSeconds(failure == longOne ? 3 : 0);
            _speed.Add(new(Traffic, TimeSpan.FromSeconds(3), TimeSpan.Zero, duration));
        }

        Assert.Equal(isSlow, _speed.IsSlow);
    }

    [Fact]
    public void A_busy_broker_is_probed_rarely_and_a_very_busy_one_never()
    {
        Assert.Null(WindowsToChange(own: 1000, traffic: 200 << 20));
        Assert.Equal(0, _comparisons);
        Assert.Null(WindowsToChange(own: 1000, peers: 250, windows: 800));
        Assert.InRange(_comparisons, 1, 101);
    }

    [Fact]
    public void A_very_busy_broker_is_demoted_when_its_throughput_collapses()
    {
        Assert.Null(WindowsToChange(own: 1000, traffic: 1 << 30));
        Assert.NotNull(WindowsToChange(own: 1000, windows: 15));
    }

    [Fact]
    public void A_demoted_broker_is_tested_with_its_former_load_until_it_or_its_peers_change()
    {
        WindowsToChange(own: 1000);
        Assert.Null(WindowsToChange(own: 300, traffic: 0));
        Assert.Equal((true, Traffic), (_speed.IsSlow, _speed.ProbeBytes));
        Assert.NotNull(WindowsToChange(own: 1000, peers: 1000));
    }

    [Fact]
    public void Each_relapse_doubles_the_passes_until_it_is_forgotten()
    {
        Assert.Equal([5, 10, 20, 40, 80, 160, 320, 320], [.. Enumerable.Range(0, 8).Select(_ => PassesToRecover())]);
        Assert.Null(WindowsToChange(own: 1));
        Assert.Equal(5, PassesToRecover());
    }

    private int PassesToRecover()
    {
        WindowsToChange(own: 1000);
        _comparisons = 0;
        WindowsToChange(own: 1);
        return _comparisons;
    }

    /// <summary>Times are in milliseconds. Returns null if the verdict stays the same.</summary>
    private int? WindowsToChange(int own, int peers = 1, int windows = 1000, long traffic = Traffic, double cpu = 0)
    {
        bool wasSlow = _speed.IsSlow;
        for (int window = 1; window <= windows; window++)
        {
            _speed.EndWindow(TimeSpan.FromMilliseconds(own), traffic, cpu);
            if (!_speed.IsComparisonDue)
                continue;
            _comparisons++;
            _speed.Add(new(_speed.ProbeBytes, TimeSpan.FromMilliseconds(own), TimeSpan.FromMilliseconds(peers)));
            if (_speed.IsSlow != wasSlow)
                return window;
        }

        return null;
    }
}
