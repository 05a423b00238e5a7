using Broker.Model;
using Microsoft.Extensions.Time.Testing;
using Xunit;

namespace Broker.Replication.Tests.Owning;

public sealed class SpareLingerTests : ILingeringGroup, IDisposable
{
    private readonly FakeTimeProvider _time = new();
    private readonly SpareLinger _linger;
    private LogIndex _last;
    private LogIndex _commit;
    private bool _isHolding;
    private int _batches;

    public SpareLingerTests() => _linger = new(TimeSpan.FromMilliseconds(10), _time, () => _linger!.EndRound());

    public void Dispose() => _linger.Dispose();

    [Fact]
    public void Frequent_appends_are_sent_once_per_linger_and_the_last_ones_by_the_timer()
    {
        Assert.Equal(95, CountHeld(appends: 96, commitMs: 1));
        Assert.Equal((9, true), (_batches, _isHolding));

        _time.Advance(TimeSpan.FromMilliseconds(5));

        Assert.Equal((10, false), (_batches, _isHolding));
    }

    [Fact]
    public void Rare_appends_are_not_held() => Assert.Equal(0, CountHeld(appends: 20, commitMs: 1, idleMs: 5));

    [Fact]
    public void A_late_commit_ends_the_linger_at_the_next_round()
    {
        CountHeld(appends: 1, commitMs: 1);
        Assert.True(_isHolding = _linger.TryHold(this, _last += 1));

        _time.Advance(TimeSpan.FromMilliseconds(3));
        _linger.EndRound();

        Assert.False(_isHolding);
    }

    [Fact]
    public void Slow_commits_suspend_it_until_they_are_fast_again()
    {
        Assert.InRange(CountHeld(appends: 10_000, commitMs: 3), 1, 15);

        CountHeld(appends: 10_000, commitMs: 1);

        Assert.Equal(100, CountHeld(appends: 100, commitMs: 1));
    }

    bool ILingeringGroup.IsCommitted(LogIndex index) => _commit >= index;

    void ILingeringGroup.SendHeldAppends() => (_batches, _isHolding) = (_batches + (_isHolding ? 1 : 0), false);

    private int CountHeld(int appends, int commitMs, int idleMs = 0)
    {
        int held = 0;
        for (int i = 0; i < appends; i++)
        {
            _isHolding = _linger.TryHold(this, _last += 1);
            held += _isHolding ? 1 : 0;
            _time.Advance(TimeSpan.FromMilliseconds(commitMs));
            _commit = _last;
            _linger.EndRound();
            _time.Advance(TimeSpan.FromMilliseconds(idleMs));
        }

        return held;
    }
}
