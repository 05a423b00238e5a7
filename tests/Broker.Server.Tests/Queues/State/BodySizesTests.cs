using Broker.Server.Queues.State;
using Xunit;

namespace Broker.Server.Tests.Queues.State;

public sealed class BodySizesTests
{
    [Theory]
    [InlineData(4000, 0)]
    [InlineData(4096 * 500, 1000)]
    public void Sums_are_within_the_resolution_and_finished_records_take_no_memory(long limit, int tolerance)
    {
        var ledger = new ShareLedger(0);
        (BodySizes sizes, Random random) = (new(ledger, limit), new(1));
        int[] bytes = [.. Enumerable.Range(0, 5000).Select(_ => random.Next(40))];
        for (int at = 0; at < bytes.Length; at++)
        {
            // The first record stays unfinished.
            sizes.Add(at, at + 1, bytes[at]);
            if (at > 200)
                ledger.Set(at - 200, at - 199, RecordState.Finished);
            int first = Math.Max(0, at - random.Next(200)), end = random.Next(first, at + 1) + 1;
            Assert.InRange(sizes.Sum(first, end) - bytes[first..end].Sum(), -tolerance, tolerance);
        }

        Assert.InRange(sizes.Entries, 1, 500);
    }
}
