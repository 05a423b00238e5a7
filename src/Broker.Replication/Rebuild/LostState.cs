using Broker.Model;
using Broker.Raft;
using Broker.Storage;

namespace Broker.Replication;

/// <summary>
/// Repairs a replica whose log was shortened or compacted and has no checkpoint for the removed entries
/// (docs/design/replication.md). The replica votes and acknowledges, but neither campaigns nor writes checkpoints. It
/// fetches the state from the leader or, without one, from any member, and then reopens. OWNER only.
/// </summary>
internal sealed class LostState(
    GroupOwner owner, RaftCore core, SnapshotInstaller repair, LeaderlessTime leaderless, GroupContext context)
{
    /// <summary>An unused acceptance expires, so that it cannot beat a copy that returns much later.</summary>
    private static readonly TimeSpan AcceptanceTimeout = TimeSpan.FromSeconds(30);

    private bool _canRebuild;
    private bool _isFetching;
    private bool _foundNoCopy;
    private bool _needsCheckpoint;
    private long _acceptedUntil;

    public bool IsLost { get; private set; }

    private PartitionLog Log => owner.Log.Log;

    private bool MayLead => _foundNoCopy && (_canRebuild || core.Now < _acceptedUntil)
        && (leaderless.IsLong || core.Configuration.Members.Length == 1);

    /// <summary>DISK, while the replica opens.</summary>
    /// <param name="isCoordinator">Compaction keeps the last record of every key, which is all of its state.</param>
    public void Begin(bool isCoordinator)
    {
        IsLost = core.StaysBack = true;
        _canRebuild = isCoordinator && Log.LogStartOffset == Offset.Zero;
        _acceptedUntil = Log.IsStateLossAccepted() ? long.MaxValue : 0;
        context.Log.StateLost(owner.Id, Log.SendableIndex);
    }

    /// <summary>Lets the replica campaign without its state, unless a reachable member has a copy.</summary>
    public void AcceptLoss()
    {
        _foundNoCopy = false;
        _acceptedUntil = core.Now + context.Options.InTicks(AcceptanceTimeout);
    }

    public void Tick(bool isRetryDue)
    {
        if (_needsCheckpoint && core.IsLeaderReady)
        {
            _needsCheckpoint = false;
            _ = owner.TakeCheckpoint();
        }

        if (!IsLost)
            return;

        core.StaysBack = !MayLead;
        if (!isRetryDue)
            return;

        if (core.Leader != BrokerId.None)
        {
            _foundNoCopy = false;
            repair.Ask();
        }
        else if (!_isFetching)
        {
            _isFetching = true;
            BrokerId[] peers =
                [.. core.Configuration.Members.Where(peer => peer != core.Self && owner.Loop.Beats.IsHeard(peer))];
            _ = context.Lookups.FetchStateAsync(owner, peers);
        }
    }

    /// <param name="state">Null if no member had a usable copy.</param>
    public void Fetched(LogCheckpoint? state)
    {
        (_isFetching, _foundNoCopy) = (false, state is null);
        if (IsLost && state is not null)
            repair.Restore(state);
    }

    /// <summary>From here on, what the remaining log yields is the partition's state.</summary>
    public void Elected()
    {
        if (!IsLost)
            return;

        IsLost = core.StaysBack = false;
        _needsCheckpoint = true;
        if (_canRebuild)
            context.Log.StateRebuilt(owner.Id);
        else
            context.Log.GoesOnWithoutState(owner.Id, Log.SendableIndex);
    }
}
