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
    private readonly List<BrokerId> _gone = [];

    /// <summary>Those of <see cref="_gone"/> that have a new session, but whose replica has not responded.</summary>
    private ImmutableArray<BrokerId> _returning = [];
    private LogIndex _counted;

    /// <summary>Ascending, the leader included; empty when this replica does not lead.</summary>
    public ImmutableArray<BrokerId> Brokers { get; private set; } = [];

    /// <summary>
    /// The ISR size for min.insync.replicas. In a joint configuration, the lower count of the two halves.
    /// </summary>
    public int Count { get; private set; }

    public void Gone(BrokerId peer)
    {
        _returning = _returning.Remove(peer);
        if (!_gone.Contains(peer))
            _gone.Add(peer);
    }

    /// <summary>A new session has started. Its broker may still have to open the replica.</summary>
    public void Back(BrokerId peer)
    {
        if (core.Role != RaftRole.Leader)
            _gone.Remove(peer);
        else if (_gone.Contains(peer) && !_returning.Contains(peer))
            _returning = _returning.Add(peer);
    }

    public void Heard(BrokerId peer)
    {
        if (!_returning.Contains(peer))
            return;

        _returning = _returning.Remove(peer);
        _gone.Remove(peer);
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

        return !_gone.Contains(voter) && core.Progress(voter) is { } progress
            && core.Now - progress.CaughtUpAt <= lagTicks;
    }
}
