using System.Collections.Immutable;
using Broker.Model;
using Broker.Raft;

namespace Broker.Replication;

/// <summary>
/// Decides which of a leader's appends may wait in the loop's <see cref="SpareLinger"/>. The voters after the leader,
/// in the cyclic order of their ids, complete its majority, and the others are spare. OWNER only.
/// </summary>
internal sealed class SpareFollowers(GroupOwner owner, RaftCore core, PendingProposals pending) : ILingeringGroup
{
    /// <summary>A larger append gains little from sharing a flush.</summary>
    private const int MaxHeldBytes = 32 << 10;

    /// <summary>The log's end at the last decision, which applies to all spare followers.</summary>
    private LogIndex _decided;

    private bool _isHolding;

    /// <summary>Returns false if the follower's next append is held back.</summary>
    public bool Admit(BrokerId peer, long bytes)
    {
        if (bytes > MaxHeldBytes || !MayHold() || !IsSpare(peer))
            return true;

        LogIndex last = owner.Log.Log.LastIndex;
        if (last != _decided)
            (_decided, _isHolding) = (last, owner.Loop.Linger.TryHold(this, last));
        return !_isHolding;
    }

    public bool IsCommitted(LogIndex index) => core.CommitIndex >= index;

    public void SendHeldAppends()
    {
        if (!_isHolding)
            return;

        owner.Guard(static (_, spares) => spares.Release(), this);
        owner.Guard(static (group, _) => group.Settle(), this);
    }

    /// <summary>Lets the group's next step send the held appends.</summary>
    public void Release()
    {
        if (_isHolding)
            core.RetryAppends();
        (_decided, _isHolding) = (owner.Log.Log.LastIndex, false);
    }

    // Without a flush, a relaxed group's third copy is part of its durability.
    private bool MayHold() => owner.Loop.Linger.IsEnabled && !owner.Unflushed.IsRelaxed && core.IsLeaderReady
        && core.TransferTarget == BrokerId.None && core.Configuration is { IsJoint: false } configuration
        && pending.RequiredReplicas <= configuration.Voters.Majority && core.PersistedIndex >= core.CommitIndex;

    private bool IsSpare(BrokerId peer)
    {
        ImmutableArray<BrokerId> voters = core.Configuration.AllVoters;
        int self = voters.IndexOf(core.Self);
        for (int i = 1; i < core.Configuration.Voters.Majority; i++)
        {
            BrokerId needed = voters[(self + i) % voters.Length];
            if (needed == peer || core.Progress(needed) is not { State: ProgressState.Replicate } progress
                || progress.Match < core.CommitIndex)
            {
                return false;
            }
        }

        return self >= 0 && voters.Contains(peer)
            && core.Progress(peer) is { State: ProgressState.Replicate, Abstains: false };
    }
}
