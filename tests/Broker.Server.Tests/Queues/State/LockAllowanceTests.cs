using Broker.Server.Queues.State;
using Xunit;

namespace Broker.Server.Tests.Queues.State;

public sealed class LockAllowanceTests
{
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Every_worker_gets_jobs_however_many_prefetch_before_it(bool hasSessions)
    {
        var bench = new MachineBench(new() { LocksByMemory = true }, isQueue: true) { End = 1_000_000 };
        bench.Machine.Allowance.MaxExtra = 48_000;

        int[] held = [.. Enumerable.Range(0, 200).Select(worker => bench.Fetch(
            new Acquisition($"{worker}") { Kind = hasSessions ? LockKind.Session : LockKind.Receipt }, 500).Count)];

        Assert.All(held[..90], count => Assert.Equal(500, count));
        Assert.All(held, count => Assert.InRange(count, 8, 500));
        Assert.InRange(bench.Machine.Allowance.Extra, 45_000, 48_000 + (200 * 8));
    }

    [Fact]
    public void A_worker_that_holds_its_share_waits_while_others_fetch()
    {
        var bench = new MachineBench(new() { LocksByMemory = true }, isQueue: true) { End = 100_000 };
        bench.Machine.Allowance.MaxExtra = 18_000;
        List<string> both = ["greedy", "other"];

        Assert.Equal(10_000, bench.Fetch("greedy", 50_000, fetching: both).Count);
        Assert.Equal(0, bench.Fetch("greedy", 50_000, fetching: both).Count);
        Assert.Equal(10_000, bench.Fetch("other", 50_000, fetching: both).Count);
    }
}
