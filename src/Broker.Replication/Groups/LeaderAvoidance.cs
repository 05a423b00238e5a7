using Broker.Model;
using Broker.Raft;

namespace Broker.Replication;

/// <summary>
/// Keeps a group's leadership off the brokers whose disks are hung or slow, as long as the other voters can elect a
/// leader without them. Nothing here needs the local disk. OWNER only.
/// </summary>
internal sealed class LeaderAvoidance(
    RaftCore core, GroupContext context, GroupDiskSpace room, LeaderlessTime leaderless, Random random)
{
    private const int MaxBackoffShift = 6;

    private int _attempts;
    private long _nextAttempt;

    /// <summary>Whether this replica is trying to give up its leadership, and so must not hibernate.</summary>
    public bool IsLeaving => _attempts > 0;

    private int ElectionTicks => context.Options.Raft.ElectionTicks;

    /// <summary>A group that stays without a leader may have no other candidate.</summary>
    public bool DeclinesLeadership() => IsAvoided(core.Self) && !leaderless.IsLong;

    /// <summary>Replaces a transfer target that is avoided, or refuses it if the caller requested it by name.</summary>
    public BrokerId CheckTarget(BrokerId target, bool isRequested) =>
        !IsAvoided(target) ? target : isRequested ? BrokerId.None : Successors().FirstOrDefault(target);

    public void Tick()
    {
        if (!IsAvoided(core.Self) || core.Role != RaftRole.Leader)
            (_attempts, _nextAttempt) = (0, 0);
        else if (core.Now >= _nextAttempt && core.TransferTarget == BrokerId.None)
            TryLeave();
    }

    private void TryLeave()
    {
        if (core.Configuration.ReachedByMajority(voter => CanVote(voter) ? 1 : 0) == 0
            || Successors() is not [var best, ..] successors)
        {
            _attempts = 0;
            return;
        }

        // A transfer needs a follower with the whole log, which a leader whose reads hang cannot send.
        if (_attempts > 0 && core.Now - core.Progress(best)!.Value.AdvancedAt >= 2 * ElectionTicks)
        {
            core.StepDown();
            return;
        }

        // Writes pause during a transfer, so attempts become rarer if no follower accepts.
        core.TransferLeadership(successors[_attempts % successors.Length]);
        _nextAttempt = core.Now + (ElectionTicks << Math.Min(_attempts++, MaxBackoffShift));
    }

    /// <summary>Transfer targets, longest log first. Ties are broken randomly, to spread the leaderships.</summary>
    private BrokerId[] Successors()
    {
        BrokerId[] voters = [.. core.Configuration.Voters.Voters
            .Where(voter => CanVote(voter) && (room.IsFull || !room.IsKnownFull(voter)))];
        random.Shuffle(voters);
        return [.. voters.OrderByDescending(voter => core.Progress(voter)!.Value.Match)];
    }

    private bool CanVote(BrokerId voter) => !IsAvoided(voter)
        && core.Progress(voter) is { Abstains: false } progress && core.Now - progress.HeardAt <= ElectionTicks
        && context.Mesh.SessionWith(voter) is not null;

    private bool IsAvoided(BrokerId broker) => context.AvoidedLeaders.Contains(broker);
}
