namespace Broker.Chaos.Harness.Operators.Rules.Races;

/// <summary>
/// The fifth law: a confirmed message is stored, or its publisher learns that it is not. It may then disappear only by
/// a rule that the user set or that the protocol forces, or by a purge or deletion whose reported count covers it.
/// </summary>
internal sealed class ConfirmLedger(CopyLedger messages, MessagePaths paths, Tally tally)
{
    public const string Found = "confirmed copies found by audits";
    public const string Excused = "confirmed copies that a rule may have discarded";
    public const string Covered = "confirmed copies covered by a reported count";
    public const string Waited = "dead letters that waited through an audit";

    /// <summary>The queues in which a lost consumer may still hold messages, which no count includes.</summary>
    private readonly Dictionary<string, int> _held = [];

    /// <summary>The copies that have not reached their end.</summary>
    public List<Promise> Open { get; private set; } = [];

    public void NoteHeld(string queue, int count) => _held[queue] = _held.GetValueOrDefault(queue) + count;

    /// <summary>Explains the round's last view, which has the messages of all queues.</summary>
    /// <returns>A violation that a later view may still resolve, or null.</returns>
    public ViolationException? Audit(Round round)
    {
        RuleView view = round.Views[^1];
        paths.Observe(round);
        List<Promise> open = [];
        List<(int Id, HashSet<string> Queues)> removed = [];
        (ViolationException? pending, bool mayArrive) = (null, false);
        foreach (Promise promise in Open.Concat(round.Confirms.SelectMany(each => PromisesOf(each, round)))
            .SelectMany(each => Split(each, round)))
        {
            Fates fates = paths.Follow(promise, round);
            Place[] leaving = [.. fates.Places.Where(each => each.HasLeft && view[each.Queue] is not null)];
            bool mayWait = leaving.Any(each => paths.MayWait(promise.Message, each.Queue, view));
            if (fates.IsFound || fates.IsExcused)
            {
                tally.Add(fates.IsFound ? Found : Excused);
            }
            else if (fates.Removals.Count > 0)
            {
                if (!mayWait)
                    removed.Add((promise.Message.Id, fates.Removals));
                mayArrive |= !mayWait && leaving is not [];
            }
            else if (mayWait)
            {
                tally.Add(Waited);
                open.Add(promise with { Places = leaving });
            }
            else
            {
                pending ??= leaving is [] ? throw Lost(promise, round) : Lost(promise, round);
                open.Add(promise with { Places = leaving });
            }
        }

        // No queue shows a dead letter on its way, so it looks removed if its target was deleted and declared again.
        if (FindUnreported(removed, round) is { } unreported)
            return mayArrive ? unreported : throw unreported;

        tally.Add(Covered, removed.Count);
        round.IsAudited = true;
        Open = [.. open, .. view.Queues.SelectMany(queue => queue.Messages.DistinctBy(each => each.Id).Select(
            each => new Promise(messages[each.Id], [new(queue.Name)], "was shown by an audit")))];
        return pending;
    }

    public static ViolationException Lost(Promise promise, Round round) => new(
        "LostConfirmed",
        $"message {promise.Message.Id} {promise.Origin}, and must be "
        + $"{(promise.Places is [] ? "in a queue" : string.Join(" or ", promise.Places.AsEnumerable()))}. "
        + $"After '{round}', no queue has it, and no rule explains that");

    /// <summary>A message that is not mandatory may be unroutable, so only routes that lasted promise a copy.</summary>
    private static IEnumerable<Promise> PromisesOf(Confirm confirm, Round round)
    {
        string origin = $"of '{confirm.Step}' was confirmed";
        if (round.InAll(confirm.Route) is [_, ..] certain)
            return certain.Select(queue => new Promise(confirm.Message, [new(queue)], origin));
        Place[] possible = [.. round.Views.SelectMany(confirm.Route).Distinct().Select(queue => new Place(queue))];
        return confirm.Message.IsMandatory && !round.HasUnseenRoutes ? [new(confirm.Message, possible, origin)] : [];
    }

    /// <summary>A message that has certainly left its queue is promised to each of the queue's targets.</summary>
    private IEnumerable<Promise> Split(Promise promise, Round round) =>
        promise.Places is [{ HasLeft: false } place]
        && !round.Removed.ContainsKey(place.Queue) && !paths.IsAt(promise.Message, place, round.Views[^1])
        && round.InAll(view => MessagePaths.CertainTargets(view, place.Queue)) is [_, _, ..] targets
        && paths.MayLeave(promise.Message, place.Queue, round)
            ? targets.Select(target => promise with { Places = [new(place.Queue, HasLeft: true, target)] })
            : [promise];

    /// <summary>A message that several removals can have taken needs only one of them to count it.</summary>
    private ViolationException? FindUnreported(List<(int Id, HashSet<string> Queues)> removed, Round round)
    {
        foreach (HashSet<string> queues in removed.Select(each => each.Queues).Append([.. round.Removed.Keys]))
        {
            int[] ids = [.. removed.Where(each => each.Queues.IsSubsetOf(queues)).Select(each => each.Id).Distinct()];
            long reported = queues.Sum(queue => round.Removed[queue]);
            long held = queues.Sum(queue => round.Delivered.GetValueOrDefault(queue) + _held.GetValueOrDefault(queue));
            if (ids.Length > reported + held)
            {
                return new(
                    "Unreported",
                    $"'{round}' removed the confirmed messages {string.Join(' ', ids)} from "
                    + $"{string.Join(" and ", queues)}, but reported {reported}");
            }
        }

        return null;
    }
}
