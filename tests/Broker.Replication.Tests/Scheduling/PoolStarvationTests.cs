using Xunit;

namespace Broker.Replication.Tests.Scheduling;

public sealed class PoolStarvationTests
{
    private readonly PoolStarvation _pool = new();

    [Fact]
    public void A_pool_that_is_idle_or_makes_progress_keeps_its_size()
    {
        Assert.All(Enumerable.Range(0, 1000), _ => Assert.Equal(0, _pool.Sample(pending: 0, completed: 0)));
        Assert.All(Enumerable.Range(1, 1000), done => Assert.Equal(0, _pool.Sample(pending: 50, done)));
    }

    [Fact]
    public void A_stalled_pool_grows_up_to_a_limit_and_shrinks_afterwards()
    {
        Assert.Equal(0, Sample(PoolStarvation.StalledSamples, pending: 1));
        Assert.Equal(1, Sample(1, pending: 1));
        Assert.Equal(PoolStarvation.MaxAdded - 1, Sample(100 * PoolStarvation.StalledSamples, pending: 1));

        Assert.Equal(0, Sample(PoolStarvation.RetainedSamples - 1, pending: 0));
        Assert.Equal(-PoolStarvation.MaxAdded, Sample(1, pending: 0));
        Assert.Equal(0, Sample(1000, pending: 0));
    }

    private int Sample(int times, int pending) => Enumerable.Range(0, times).Sum(_ => _pool.Sample(pending, 7));
}
