using Xunit;

namespace Broker.Storage.Tests.Entries;

public sealed class StripedPoolTests
{
    [Theory]
    [InlineData(10, 1)]
    [InlineData(10, 4)]
    [InlineData(3, 16)]
    public void One_thread_can_fill_and_empty_all_stripes_up_to_the_capacity(int capacity, int stripes)
    {
        var pool = new StripedPool<object>(capacity, stripes);

        Assert.Equal(capacity, Enumerable.Range(0, 50).Count(_ => pool.TryAdd(new object())));
        Assert.Equal(capacity, Enumerable.Range(0, 50).Select(_ => pool.TryTake()).OfType<object>().Distinct().Count());
    }

    [Fact]
    public void No_object_is_held_by_two_threads()
    {
        var pool = new StripedPool<int[]>(8, stripes: 4);
        Parallel.For(0, 100_000, _ =>
        {
            int[] holders = pool.TryTake() ?? [0];
            Assert.Equal(1, Interlocked.Increment(ref holders[0]));
            Interlocked.Decrement(ref holders[0]);
            pool.TryAdd(holders);
        });
    }
}
