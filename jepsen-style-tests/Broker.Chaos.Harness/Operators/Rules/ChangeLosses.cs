using static Broker.Chaos.Harness.Operators.Rules.DisplayedRules;

namespace Broker.Chaos.Harness.Operators.Rules;

/// <summary>A loss that a dry run must report, and that a protection must prevent.</summary>
internal sealed record ChangeLoss(string Description, bool IsProtected);

/// <summary>Finds the ways in which a virtual host discards more after a change than before it.</summary>
internal static class ChangeLosses
{
    public static IEnumerable<ChangeLoss> Between(RuleView before, RuleView after) =>
        before.Queues.SelectMany(old => old.HoldsDelays ? OfDelays(old, before, after)
            : after[old.Name] is { } queue ? OfQueue(old, queue, before, after)
            : []);

    private static IEnumerable<ChangeLoss> OfQueue(QueueView old, QueueView queue, RuleView before, RuleView after)
    {
        (DisplayedRules was, DisplayedRules now) = (old.Rules, queue.Rules);
        bool hadTarget = old.Forwards
            && (old.KeepsUnrouted || RuleView.Keys.Any(key => before.Forward(old, key).Any(to => to != old.Name)));
        bool hasTarget = queue.Forwards
            && (queue.KeepsUnrouted || RuleView.Keys.Any(key => after.Forward(queue, key) is not []));
        (bool Holds, string What)[] losses =
        [
            (IsLower(now.Limit(Ttl), was.Limit(Ttl)), "a shorter TTL"),
            (IsLower(now.Limit(Expires), was.Limit(Expires)), "a shorter expiry"),
            (IsLower(now.DropsBeyond, was.DropsBeyond), "a lower limit that drops messages"),
            (!queue.Forwards && IsLower(now.Limit(DeliveryLimit), was.Limit(DeliveryLimit)), "fewer deliveries"),
            (now.Limit(Window) > (was.Limit(Window) ?? 0), "a longer deduplication window"),
            (hadTarget && !hasTarget, "no route for its dead letters"),
        ];
        return from each in losses
               where each.Holds
               select new ChangeLoss(
                   $"queue {queue.Name} has {each.What}: {was} became {now}", old.IsProtected && queue.IsProtected);
    }

    /// <summary>
    /// Messages that became due during the change no longer wait. A new binding loses none that it takes from the
    /// alternate exchange to a queue.
    /// </summary>
    private static IEnumerable<ChangeLoss> OfDelays(QueueView delays, RuleView before, RuleView after) =>
        from key in delays.Messages.Where(each => after[delays.Name]?.Has(each.Id) != false)
            .Select(each => each.Key).Distinct()
        where after.Topology.Bindings.Count <= before.Topology.Bindings.Count || after.Forward(delays, key) is []
        from queue in before.Forward(delays, key)
        where after[queue] is not null
            && (after[delays.Name] is null || !after.Forward(delays, key).Contains(queue))
        select new ChangeLoss(
            $"the waiting messages of exchange {delays.Exchange} no longer reach queue {queue}",
            before[queue]!.IsProtected && after[queue]!.IsProtected);

    private static bool IsLower(long? limit, long? old) => limit < (old ?? long.MaxValue);
}
