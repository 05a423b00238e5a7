using Broker.Server.Queues.State;
using Xunit;

namespace Broker.Server.Tests.Queues.State;

public sealed class RecentIdsTests
{
    [Theory]
    [InlineData(20_000)]
    [InlineData(900_000)]
    public void A_timestamp_in_the_future_does_not_put_a_backlog_into_one_window(long now)
    {
        RecentIds ids = new() { WindowMs = 2000 };
        IdentifiedRecord[] log = [new(0, 1, 600_000), new(1, 2, 1000), new(2, 2, 6000), new(3, 2, 7000)];

        bool[] repeats = Array.ConvertAll(log, each => ids.Repeats(each, isDroppable: true, _ => true, now, 0));

        Assert.Equal([false, false, false, true], repeats);
        Assert.Equal([false], ids.Find([2], now));
    }
}
