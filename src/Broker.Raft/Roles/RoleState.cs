using Broker.Model;

namespace Broker.Raft;

/// <summary>
/// The base class of the server states (§3.3). Each transition creates a new object, so a role's fields never outlive
/// the role.
/// </summary>
internal abstract class RoleState(RaftCore core)
{
    public abstract RaftRole Role { get; }

    public virtual BrokerId KnownLeader => BrokerId.None;

    /// <summary>
    /// Whether this replica is the leader, or heard from it within the minimum election timeout (§4.2.3).
    /// </summary>
    public virtual bool HearsLeader => false;

    public virtual bool HasOutput => false;

    protected RaftCore Core { get; } = core;

    public abstract void Tick();

    /// <summary>
    /// Handles a message of the current term, or a pre-vote response that carries the proposed term. Vote and pre-vote
    /// requests go to the <see cref="Elector"/> instead.
    /// </summary>
    public abstract LogChange Receive(in RaftMessage message);

    public virtual void Persisted()
    {
    }

    public virtual void HardStatePersisted()
    {
    }

    public virtual void AppendFailed()
    {
    }

    /// <summary>A quarantined replica gives up its leadership or candidacy, as it does when its disk is full.</summary>
    public void Quarantined() => AppendFailed();

    public virtual void PeerGone(BrokerId peer)
    {
    }

    public virtual void PeerSession(BrokerId peer)
    {
    }

    /// <summary>Called before the response is sent.</summary>
    public virtual void PreVoteRequested(in RaftMessage request)
    {
    }

    public virtual void PreVoteGranted(in RaftMessage request)
    {
    }

    /// <summary>Called after this replica rejected a pre-vote whose sender has a less up-to-date log.</summary>
    public virtual void PreVoteOutranked()
    {
    }

    public virtual void VoteGranted()
    {
    }

    public virtual void BeforeReady()
    {
    }

    /// <summary>Advances hibernation, and returns true if the role needs no ticks.</summary>
    /// <param name="isIdle">If false, the group's own heartbeats resume.</param>
    public virtual bool TrySleep(bool isIdle) => false;

    /// <summary>Called first for every message, whatever its term.</summary>
    public virtual void Receiving(in RaftMessage message)
    {
    }

    /// <summary>Ends all reliance on brokers' heartbeats, because the replica has work.</summary>
    public virtual void Wake()
    {
    }

    /// <summary>Ends the reliance on one broker's heartbeats, because messages may have been lost.</summary>
    public virtual void Doubt(BrokerId peer) => Wake();

    /// <summary>Counts the silence of brokers as that of the replicas for which they stood in.</summary>
    public virtual void ApplySilence(Func<BrokerId, int> silence)
    {
    }

    /// <summary>Called when the replica leaves this role.</summary>
    public virtual void Leave()
    {
    }

    /// <summary>
    /// The sender leads the current term: becomes its follower, and handles the message in that role.
    /// </summary>
    protected LogChange Follow(in RaftMessage message)
    {
        Core.BecomeFollower(Core.CurrentTerm, message.From);
        return Core.Receive(message);
    }
}
