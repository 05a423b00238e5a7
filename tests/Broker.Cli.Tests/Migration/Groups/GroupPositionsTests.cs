using Broker.Client.Queues;
using Broker.Model;
using Broker.Workflows.Migration.Groups;
using Xunit;

namespace Broker.Cli.Tests.Migration.Groups;

public sealed class GroupPositionsTests
{
    [Theory]
    [InlineData(0L, 0L, 400, false)]
    [InlineData(0L, 1L, 362, true)]
    [InlineData(5L, 0L, 362, true)]
    [InlineData(38L, 38L, 362, false)]
    [InlineData(null, null, 362, true)]
    public void Only_a_share_group_without_lag_moves_to_the_end(long? lag, long? later, long offset, bool isInexact)
    {
        QueueProgress progress = new(new("jobs", 0), new Offset(362), lag, null, null, null, null);

        GroupPosition position = GroupPositions.PositionOf(progress, new(400), progress with { Backlog = later });

        Assert.Equal((offset, isInexact), (position.Offset, position.Problem is not null));
    }

    [Theory]
    [InlineData(0, false)]
    [InlineData(2, true)]
    public void Markers_that_the_lag_leaves_out_are_not_finished_records(long finished, bool isInexact)
    {
        QueueProgress progress = new(new("jobs", 0), new Offset(362), 30, 0, null, null, null) { Finished = finished };

        Assert.Equal(isInexact, GroupPositions.PositionOf(progress, new(400), progress).Problem is not null);
    }
}
