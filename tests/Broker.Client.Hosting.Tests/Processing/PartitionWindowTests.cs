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

        Assert.Null(Complete(records[1]));
        Assert.Equal(5, Complete(records[0])?.Value);
        Assert.Null(Complete(records[2]));
        Assert.Equal(7, Complete(records[3])?.Value);

        Model.Offset? Complete(PendingRecord record)
        {
            window.Complete(record);
            Model.Offset? committable = window.Finished(int.MaxValue).Next;
            Assert.Equal(committable, window.Advance());
            return committable;
        }
    }
}
