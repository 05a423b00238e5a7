using System.Collections.Immutable;
using Broker.Model;
using Broker.Raft;
using Broker.Storage;

namespace Broker.Replication;

// The diagnostic view of a group. Taking it does not wake the group.
internal sealed partial class GroupOwner
{
    private const int ElectionsShown = 20;

    private Term _electionNoted = Term.Zero;

    public CatchUpProgress? CatchUp => _stopped ? null : _core.CatchUp;

    /// <summary>Returns null once the replica has stopped.</summary>
    public GroupView? View() => _stopped
        ? null
        : new GroupView
        {
            At = Loop.Elections.Now,
            Status = Replica.Status,
            FirstIndex = Log.Log.FirstIndex,
            LastIndex = Log.Log.LastIndex,
            FlushedIndex = _core.PersistedIndex,
            CommitIndex = _core.CommitIndex,
            LogStart = Log.Log.LogStartOffset,
            NextOffset = Log.Log.NextOffset,
            HighWatermark = Log.HighWatermark,
            IsAsleep = !IsActive,
            LogStartHolder = Replica.LogStartHolder,
            Followers = Followers(),
            Elections = Loop.Elections.Of(Id, ElectionsShown),
        };

    /// <summary>Records the leader in the election history, once per term.</summary>
    private void NoteElection()
    {
        if (_core.Leader == BrokerId.None || _core.CurrentTerm == _electionNoted)
            return;

        _electionNoted = _core.CurrentTerm;
        CampaignReason reason = _core.Role == RaftRole.Leader ? _core.LastCampaign : CampaignReason.None;
        Loop.Elections.Add(Id, _core.CurrentTerm, _core.Leader, reason);
    }

    private ImmutableArray<FollowerView> Followers()
    {
        ImmutableArray<FollowerView>.Builder all = ImmutableArray.CreateBuilder<FollowerView>();
        foreach (BrokerId member in _core.Configuration.Members)
        {
            if (member != _context.Self && _core.Progress(member) is { } progress)
                all.Add(Follower(progress));
        }

        return all.DrainToImmutable();
    }

    private FollowerView Follower(in ReplicaProgress progress)
    {
        // The core's clock stops during hibernation, so use the last heartbeat of the follower's broker instead. The
        // follower is caught up then, unless it is offline.
        TimeSpan? beat =
            IsAsleep && !IsOffline(progress) ? Loop.Beats.SilenceOf(progress.Peer) * _context.Options.Tick : null;
        return new FollowerView(
            progress,
            EndOf(progress.Match),
            beat ?? Since(progress.HeardAt, progress),
            beat ?? Since(progress.CaughtUpAt, progress),
            _inSync.Brokers.Contains(progress.Peer),
            _room.IsKnownFull(progress.Peer));
    }

    private TimeSpan? Since(long tick, in ReplicaProgress follower) =>
        tick < int.MinValue ? null : TicksSince(tick, follower) * _context.Options.Tick;

    private Offset? EndOf(LogIndex match)
    {
        if (match >= Log.Log.LastIndex)
            return Log.Log.NextOffset;
        if (match == LogIndex.Zero)
            return null;

        LogSlices slices = Loop.Slices;
        ReadOutcome outcome = Log.Log.TryReadFramesFromMemory(match + 1, match + 1, int.MaxValue, slices);
        Offset? end = outcome == ReadOutcome.Ok && slices.Entries > 0 ? slices.FirstOffset : null;
        slices.Clear();
        return end;
    }
}
