using Broker.Client.Hosting.Processing;
using Xunit;

namespace Broker.Client.Hosting.Tests.Processing;

public sealed class PartitionWindowTests
{
    [Fact]
    public void Offsets_may_have_gaps_and_truncated_ones_are_not_committed()
    {
        PartitionWindow window = new(new("in", 0), RecordOrdering.Key);
        long[] offsets = [1, 4, 9, 6];
        PendingRecord[] records =
            [.. offsets.Select((offset, index) => new PendingRecord(new() { Offset = new(offset) }, window, index))];
        Assert.All(records, record => Assert.True(window.Add(record) && window.TryStart(record)));

        Assert.Null(window.Complete(records[1]));
        Assert.Equal(5, window.Complete(records[0])?.Value);
        Assert.Null(window.Complete(records[2]));
        Assert.Equal(7, window.Complete(records[3])?.Value);
    }
}
