using Broker.Raft.Tests.Clusters;
using Xunit;

namespace Broker.Raft.Tests.Replicating;

public sealed class LostProbeTests
{
    [Fact]
    public void A_lost_probe_is_repeated_although_reads_send_all_heartbeats()
    {
        var group = new Group(3);
        group.Isolate(3);
        Node leader = group.Elect(1);
        group.Propose(1, 3);
        group.Settle();
        group.Mend();

        for (ulong read = 0; read < (ulong)RaftOptions.Default.ElectionTicks; read++)
        {
            leader.Input(() => leader.Core.ReadIndex(read));
            group.Settle();
            group.Tick();
        }

        Assert.Equal(leader.Core.CommitIndex, group[3].Core.CommitIndex);
    }
}
