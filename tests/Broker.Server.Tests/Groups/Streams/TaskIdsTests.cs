using Broker.Model;
using Broker.Server.Groups.Streams;
using Xunit;

namespace Broker.Server.Tests.Groups.Streams;

public sealed class TaskIdsTests
{
    [Fact]
    public void The_stored_ids_do_not_change()
    {
        var task = new PartitionId(TaskIds.KeyOf("0"), 3);

        Assert.Equal(Guid.Parse("a45196d28035195ef12256e09c949f1e"), task.Topic.Value);
        Assert.Equal(Guid.Parse("a45196d28035195ef12256e09c949f1f"), TaskIds.Standby(task).Topic.Value);
    }
}
