using Broker.Model;

namespace Broker.Raft;

// The leader's inputs for hibernation. See RaftCore.Sleep.cs for the rules.
internal sealed partial class Leader
{
    public override bool TrySleep(bool isIdle)
    {
        if (!isIdle || !IsReady || _transfer.InProgress || _reads.HasPending)
        {
            _sleeping.WakeAll();
            return false;
        }

        if (!_sleeping.Advance())
            return false;

        // A write that commits within one heartbeat interval then needs no heartbeat.
        if (_followers.AreAllAsleep)
            _heartbeatTicks = 0;
        return true;
    }

    /// <summary>Anything but an ordinary response shows that the follower does not rely on this leader.</summary>
    public override void Receiving(in RaftMessage message)
    {
        if (message is { Kind: MessageKind.AppendReply or MessageKind.HeartbeatReply, Rejected: false, Abstains: false }
            || Find(message.From) is not { } follower)
        {
            return;
        }

        bool lacksHeartbeats = follower.Sleep is SleepState.Asleep or SleepState.Offline;
        follower.Doubt();
        if (lacksHeartbeats && message.Kind is MessageKind.Wake or MessageKind.PreVote or MessageKind.Vote)
            SendHeartbeat(follower);
    }

    public override void Wake() => _sleeping.WakeForWork();

    public override void Doubt(BrokerId peer) => Find(peer)?.Doubt();

    public override void ApplySilence(Func<BrokerId, int> silence)
    {
        foreach (FollowerProgress follower in _followers.All)
        {
            if (!follower.IsPresumedHeard)
                continue;

            int ticks = silence(follower.Peer);
            if (ticks < Core.Options.ElectionTicks)
                continue;

            // The replica may respond although its broker withholds heartbeats, because another loop has stalled.
            follower.Doubt();
            follower.Backdate(Core.Now - ticks);
            SendHeartbeat(follower);
        }
    }

    public bool SleepsWithout(BrokerId peer) => Find(peer)?.Sleep == SleepState.Offline;

    /// <summary>Contacts the follower that this leader slept without. The others keep hibernating.</summary>
    public void FollowerReturned(BrokerId peer)
    {
        if (Find(peer) is not { } follower)
            return;

        follower.ProbeAgain(Core.HasAppendsInTransit);
        _mustSend = true;
        if (follower.State == ProgressState.Replicate)
            SendHeartbeat(follower);
    }
}
