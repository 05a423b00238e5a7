using Broker.Model;
using Broker.Server.Partitions.Remote;
using Broker.Tiering.Verifying;
using Xunit;

namespace Broker.Tiering.Tests.Verifying;

public sealed class RepairRequestsTests
{
    [Fact]
    public void Pages_go_first_and_a_repair_that_keeps_failing_blocks_no_other()
    {
        RemoteEntry one = new() { First = new Offset(0), Next = new Offset(1) };
        RemoteEntry two = new() { First = one.Next, Next = new Offset(2) };
        RemoteEntry page = one with { Next = two.Next, Level = 1 };
        var requests = new RepairRequests();
        List<RemoteEntry?> tried = [];

        // After a failure, the leader backs off until the list has been repeated.
        for (int i = 0; i < 4; i++)
        {
            requests.Replace([new(default, null, one), new(default, null, two), new(default, null, page)]);
            tried.Add(requests.Take(default));
        }

        Assert.Equal([page, one, two, page], tried);
    }
}
