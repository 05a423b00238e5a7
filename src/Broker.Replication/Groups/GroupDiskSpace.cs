using Broker.Model;
using Broker.Raft;
using Broker.Storage;

namespace Broker.Replication;

// While a replica's disk is full, it proposes no records, and:
// - As leader, it steps down if it knows a follower with free space. Otherwise it stays, to serve consumers.
// - As follower, it does not campaign, so that a replica with free space wins. If the group stays leaderless for long,
//   no such replica exists, and it campaigns anyway: the disk reserve holds the first entry of its term.
// A leader that has no majority without its full followers refuses records too, and reports itself as full. They then
// store the records in flight from their reserve, so that deletions and acknowledgements can commit after them.

/// <summary>
/// Tracks whether a group's disks are full, and which replicas may lead then. The local replica is full while its last
/// write or snapshot was refused, or the broker's disk is short of space. OWNER only.
/// </summary>
internal sealed class GroupDiskSpace(
    RaftCore core, DiskReserve reserve, LeaderlessTime leaderless, PeerHeartbeats beats)
{
    private readonly List<BrokerId> _fullPeers = [];
    private readonly List<BrokerId> _roomyPeers = [];
    private bool _refusedWrite;
    private long _snapshotRefusedUntil;
    private bool _mustNotLead;
    private bool _needsFullFollower;

    public bool IsFull { get; private set; }

    public bool RefusesRecords => IsFull || (_needsFullFollower && core.Role == RaftRole.Leader);

    /// <summary>The share of the reserve for consumers' progress is used up.</summary>
    public bool IsExhausted => reserve.IsExhausted;

    /// <summary>
    /// Whether consumers' and transactions' progress may use the reserve. Also false if writes fail for a reason other
    /// than the reserve's limit.
    /// </summary>
    public bool AdmitsProgress => reserve.IsKept && !reserve.IsExhausted && (reserve.IsShort || !_refusedWrite);

    /// <summary>Entries or a snapshot are waiting for disk space.</summary>
    public bool IsBlocked => (_refusedWrite && reserve.IsShort) || RefusesSnapshot;

    public bool RefusesSnapshot => core.Now < _snapshotRefusedUntil;

    /// <summary>Any thread, approximate.</summary>
    public bool HasFullMember { get; private set; }

    /// <summary>
    /// The leader accepts no more records, so those in flight may use the reserve that is kept for other entries.
    /// </summary>
    public bool MayUseReserve => IsFull
        && (core.Role == RaftRole.Leader ? !SomebodyElseCould() : _fullPeers.Contains(core.Leader));

    /// <summary>Whether the peer's last message reported a full disk.</summary>
    public bool IsKnownFull(BrokerId peer) => _fullPeers.Contains(peer);

    public void Heard(BrokerId peer, bool isFull)
    {
        (List<BrokerId> now, List<BrokerId> before) = isFull ? (_fullPeers, _roomyPeers) : (_roomyPeers, _fullPeers);
        before.Remove(peer);
        if (now.Contains(peer))
            return;

        now.Add(peer);
        CheckFollowers();
    }

    /// <summary>Records the result of a write round. Returns whether <see cref="IsFull"/> changed.</summary>
    public bool Report(bool isFull)
    {
        _refusedWrite = isFull;
        return Judge();
    }

    /// <summary>Records whether the leader's snapshot fitted. Returns whether <see cref="IsFull"/> changed.</summary>
    /// <param name="fullTicks">How long the disk counts as full without another report; 0 if it fitted.</param>
    public bool ReportSnapshot(int fullTicks)
    {
        _snapshotRefusedUntil = core.Now + fullTicks;
        return Judge();
    }

    /// <summary>Returns whether <see cref="IsFull"/> changed.</summary>
    public bool Tick() => Judge();

    private bool Judge()
    {
        bool was = IsFull;
        IsFull = _refusedWrite || RefusesSnapshot || reserve.IsShort;
        CheckFollowers();
        bool mustNotLead = IsFull
            && (core.Role == RaftRole.Leader ? SomebodyElseCould() : !leaderless.IsLong);
        if (mustNotLead != _mustNotLead)
        {
            _mustNotLead = mustNotLead;
            if (mustNotLead)
                core.AppendFailed();
            else
                core.AppendRecovered();
        }

        return IsFull != was;
    }

    private void CheckFollowers()
    {
        bool hasFullFollower = core.Role == RaftRole.Leader && _fullPeers.Count > 0
            && _fullPeers.Exists(peer => core.Configuration.IsVoter(peer) && beats.IsHeard(peer));
        HasFullMember = IsFull || hasFullFollower;
        _needsFullFollower = hasFullFollower && reserve.IsKept
            && !core.Configuration.IsAgreed(voter => voter == core.Self || (HasRoom(voter) && beats.IsHeard(voter)));
    }

    private bool HasRoom(BrokerId peer) => !_fullPeers.Contains(peer);

    private bool SomebodyElseCould()
    {
        foreach (BrokerId peer in _roomyPeers)
        {
            bool stays = core.Configuration.Voters.Contains(peer);
            if (stays && core.Progress(peer) is { State: ProgressState.Replicate })
                return true;
        }

        return false;
    }
}
