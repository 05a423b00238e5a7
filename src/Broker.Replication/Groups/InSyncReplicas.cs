using System.Collections.Immutable;
using Broker.Model;
using Broker.Raft;

namespace Broker.Replication;

/// <summary>
/// A leader's ISR: the voters that have caught up with its log end within the allowed lag, and whose process is not
/// known to have exited. OWNER only.
/// </summary>
internal sealed class InSyncReplicas(RaftCore core, int lagTicks, int levelTicks)
{
    /// <summary>The peers whose process has exited. The index to rejoin is null until they have a session.</summary>
    private readonly Dictionary<BrokerId, LogIndex?> _absent = [];
    private LogIndex _counted;

    /// <summary>Ascending, the leader included; empty when this replica does not lead.</summary>
    public ImmutableArray<BrokerId> Brokers { get; private set; } = [];

    /// <summary>
    /// The ISR size for min.insync.replicas. In a joint configuration, the lower count of the two halves.
    /// </summary>
    public int Count { get; private set; }

    public void Gone(BrokerId peer) => _absent[peer] = null;

    /// <summary>
    /// A new session has started. The replica rejoins when its match index reaches the current commit index. Its lag
    /// cannot decide that, because the core's clock stops during hibernation.
    /// </summary>
    public void Back(BrokerId peer)
    {
        if (core.Role != RaftRole.Leader)
            _absent.Remove(peer);
        else if (_absent.ContainsKey(peer))
            _absent[peer] = LogIndex.Max(core.CommitIndex, new LogIndex(1));
    }

    /// <summary>
    /// Whether the peer is in sync and close enough to the log end to take over at once. Proposals wait during a
    /// transfer.
    /// </summary>
    public bool IsLevel(BrokerId peer, LogIndex end) =>
        Brokers.Contains(peer)
        && core.Progress(peer) is { State: ProgressState.Replicate, Abstains: false } progress
        && (progress.Match == end || core.Now - progress.CaughtUpAt <= levelTicks);

    /// <summary>A lagging replica may be throttled, as long as the group can commit without it.</summary>
    public bool MayThrottle(BrokerId peer) =>
        !IsInSync(peer) && core.Configuration.ReachedByMajority(voter => IsInSync(voter) ? 1 : 0) > 0;

    /// <summary>Recomputes the ISR. Returns whether it or the configuration changed.</summary>
    public bool Refresh()
    {
        foreach ((BrokerId peer, LogIndex? rejoinsAt) in _absent)
        {
            if (rejoinsAt is { } index && (core.Role != RaftRole.Leader || core.Progress(peer)?.Match >= index))
                _absent.Remove(peer);
        }

        if (core.Role != RaftRole.Leader)
        {
            bool had = Brokers.Length > 0;
            Brokers = [];
            Count = 0;
            return had;
        }

        int at = 0;
        bool same = true;
        foreach (BrokerId voter in core.Configuration.AllVoters)
        {
            if (!IsInSync(voter))
                continue;

            same = same && at < Brokers.Length && Brokers[at] == voter;
            at++;
        }

        if (same && at == Brokers.Length && _counted == core.ConfigurationIndex)
            return false;

        _counted = core.ConfigurationIndex;
        Brokers = [.. core.Configuration.AllVoters.Where(IsInSync)];
        Count = core.Configuration.Count(IsInSync);
        return true;
    }

    private bool IsInSync(BrokerId voter)
    {
        if (voter == core.Self)
            return true;

        return !_absent.ContainsKey(voter) && core.Progress(voter) is { } progress
            && core.Now - progress.CaughtUpAt <= lagTicks;
    }
}
