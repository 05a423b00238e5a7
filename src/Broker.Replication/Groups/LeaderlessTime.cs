using Broker.Model;
using Broker.Raft;

namespace Broker.Replication;

/// <summary>
/// Measures how long this replica has known no leader. After a long time, replicas that defer to a better candidate
/// campaign anyway, because there may be none. OWNER only.
/// </summary>
internal sealed class LeaderlessTime(RaftCore core, int patienceTicks)
{
    private int _ticks;

    public bool IsLong => _ticks > patienceTicks;

    public void Tick() => _ticks = core.Leader == BrokerId.None ? _ticks + 1 : 0;
}
