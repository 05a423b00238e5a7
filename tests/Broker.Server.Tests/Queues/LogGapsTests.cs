using Broker.Server.Queues;
using Broker.Server.Tests.Partitions;
using Broker.Server.Timing;
using Xunit;

namespace Broker.Server.Tests.Queues;

public sealed class LogGapsTests : IDisposable
{
    /// <summary>Markers this far apart share no bitmap, and each bitmap takes four entries.</summary>
    private const long Step = 1024;

    private const int Kept = (1 << 10) / 4;
    private const int Limit = (1 << 16) / 4;

    private readonly PartitionBench _bench = new();
    private readonly Deadlines _deadlines;
    private readonly LogGaps _gaps;

    public LogGapsTests()
    {
        QueueResources resources = ShareReplicasTests.ResourcesOf(_deadlines = new(_bench.Time));
        _gaps = new(new(_bench.Partition, "jobs", resources), unknownEnd: 0, resources);
    }

    private long Count => _gaps.CountIn(0, 2 * Limit * Step, readCommitted: true);

    public void Dispose()
    {
        _deadlines.Dispose();
        _bench.Dispose();
    }

    [Fact]
    public void A_few_gaps_stay_although_every_group_has_passed_them()
    {
        AddMarkers(0, Kept);

        _gaps.Trim([Kept * Step]);

        Assert.Equal(Kept, Count);
    }

    [Fact]
    public void Many_gaps_are_freed_up_to_the_slowest_group()
    {
        AddMarkers(0, Kept + 1);

        _gaps.Trim([100 * Step, 10 * Step]);

        Assert.Equal(Kept + 1 - 10, Count);
    }

    [Fact]
    public void At_the_limit_markers_count_as_records_until_the_lagging_group_has_lost_its_gaps()
    {
        AddMarkers(0, Limit + 5);
        Assert.Equal(Limit, Count);

        _gaps.Trim([0, (Limit - 3) * Step]);
        Assert.Equal(3, Count);

        AddMarkers(Limit + 5, 1);
        Assert.Equal(4, Count);
    }

    private void AddMarkers(int first, int count)
    {
        foreach (int index in Enumerable.Range(first, count))
            _gaps.AddMarker(index * Step);
    }
}
