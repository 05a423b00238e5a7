using Xunit;

namespace Broker.Replication.Tests.Owning;

public sealed class LockedRandomTests
{
    [Fact]
    public void Concurrent_draws_leave_the_generator_where_serial_ones_do()
    {
        (Random shared, Random serial) = (new LockedRandom(7), new Random(7));

        Parallel.For(0, 4, _ => Draw(shared, 250_000));
        Draw(serial, 1_000_000);

        Assert.Equal(serial.NextInt64(1, long.MaxValue), shared.NextInt64(1, long.MaxValue));
    }

    private static void Draw(Random random, int times)
    {
        for (int i = 0; i < times; i++)
            _ = (random.Next(), random.Next(12), random.Next(1, 5), random.NextInt64(1, long.MaxValue));
    }
}
