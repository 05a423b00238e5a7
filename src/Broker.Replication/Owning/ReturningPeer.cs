using Broker.Model;

namespace Broker.Replication;

/// <summary>
/// Wakes the leaders that hibernated without a broker in batches, as fast as that broker responds. If thousands woke at
/// once, their ticks and heartbeats would take the CPU time that it needs to catch up. OWNER only.
/// </summary>
/// <param name="timeoutTicks">The next batch wakes after this long even without responses.</param>
internal sealed class ReturningPeer(
    BrokerId broker, IEnumerable<GroupOwner> groups, PeerEvents events, int timeoutTicks)
{
    public const int BatchSize = 512;

    private readonly Queue<GroupOwner> _waiting = new(groups.Where(group => group.Core.SleepsWithout(broker)));
    private readonly List<(GroupOwner Group, long WokenAt)> _woken = [];

    public BrokerId Broker => broker;

    public bool IsComplete => _waiting.Count == 0;

    /// <summary>Call on every tick. Passes each group that it wakes to <paramref name="settle"/>.</summary>
    public void WakeNext(Action<GroupOwner> settle)
    {
        _woken.RemoveAll(each => !each.Group.NeedsTicks || each.Group.Core.Now - each.WokenAt >= timeoutTicks
            || each.Group.Core.Progress(broker) is not { } progress || progress.HeardAt >= each.WokenAt);
        while (_woken.Count < BatchSize && _waiting.TryDequeue(out GroupOwner? group))
        {
            events.CatchUp(group);
            group.Guard(static (woken, peer) => woken.Core.PeerReturned(peer), broker);
            _woken.Add((group, group.Core.Now));
            settle(group);
        }
    }
}
