using Broker.Metadata;
using Broker.Model;
using Broker.Server.Reconciliation;
using Broker.Storage;
using Xunit;

namespace Broker.Server.Tests.Reconciliation;

public sealed class TopicLogOptionsTests
{
    [Theory]
    [InlineData(0, 1000)]
    [InlineData(400, 600)]
    [InlineData(long.MaxValue, 0)]
    public void Jitter_spreads_the_rolls_of_partitions_that_began_together(long jitterMs, double earliestMs)
    {
        LogOptions options =
            ReplicaPort.OptionsOf(TopicSettings.Default with { SegmentMs = 1000, SegmentJitterMs = jitterMs });
        double[] ages =
        [
            .. Enumerable.Range(0, 100).Select(index =>
                options.RollAgeOf(new Segment("log", Header(index))).TotalMilliseconds),
        ];
        Assert.InRange(ages.Min(), earliestMs, earliestMs + 100);
        Assert.InRange(ages.Max(), 900, 1000);
    }

    private static SegmentHeader Header(int partition) => new()
    {
        Incarnation = default,
        FirstIndex = default,
        FirstOffset = default,
        PreviousTerm = default,
        Group = new PartitionId(default, partition),
        CreatedAt = 1_700_000_000_000,
    };
}
