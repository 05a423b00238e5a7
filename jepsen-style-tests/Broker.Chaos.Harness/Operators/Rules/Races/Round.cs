namespace Broker.Chaos.Harness.Operators.Rules.Races;

/// <summary>A message that was confirmed and not returned, or a record that was acknowledged.</summary>
/// <param name="Route">The queues that get it if the broker routes it by a view.</param>
internal sealed record Confirm(PublishedMessage Message, Step Step, Func<RuleView, string[]> Route);

/// <summary>
/// What the steps between two audits have done. They overlap, so the model assumes no order among them: each of their
/// messages may have met any of the round's views.
/// </summary>
/// <param name="before">The view of the last audit.</param>
internal sealed class Round(RuleView before, Step[] steps)
{
    private readonly List<RuleView> _views = [before];

    public Step[] Steps => steps;

    /// <summary>The view before the round, one after each change, and the audit's.</summary>
    public IReadOnlyList<RuleView> Views => _views;

    public List<Confirm> Confirms { get; } = [];

    /// <summary>The number of messages that were sent, whatever their outcome.</summary>
    public int Sent { get; set; }

    /// <summary>
    /// The queues that were purged, or deleted without if-empty, and how many messages that can have removed.
    /// </summary>
    public Dictionary<string, long> Removed { get; } = [];

    /// <summary>The messages that consumers got from each queue. A deletion does not count those they hold.</summary>
    public Dictionary<string, int> Delivered { get; } = [];

    /// <summary>The queues whose deletion was requested.</summary>
    public HashSet<string> Deleted { get; } = [];

    /// <summary>The queues that may have expired.</summary>
    public HashSet<string> Expired { get; } = [];

    /// <summary>Until an audit has explained its removals, it is audited again with a later view.</summary>
    public bool IsAudited { get; set; }

    public bool HasFault => Array.Exists(steps, each => each.Verb == FaultSteps.Verb);

    /// <summary>A queue can then have had a binding that no view shows.</summary>
    public bool HasUnseenRoutes => Expired.Count > 0 && Array.Exists(steps, each => each.Verb is "queue" or "bind");

    /// <param name="count">Null if no response has reported it.</param>
    public void NoteRemoval(string queue, long? count) =>
        Removed[queue] = Removed.GetValueOrDefault(queue) + (count ?? int.MaxValue);

    /// <exception cref="ViolationException">A queue is gone without a reason.</exception>
    public void Add(RuleView view)
    {
        foreach (QueueView gone in _views[^1].Queues.Where(each => view[each.Name] is null))
        {
            // A transient queue ends with its broker, which is like a deletion without a count.
            if (gone.IsTransient && HasFault)
            {
                Deleted.Add(gone.Name);
                NoteRemoval(gone.Name, count: null);
            }

            // A new expiry counts from the last use, so it can delete the queue before it is displayed.
            if (gone.Rules.Limit(DisplayedRules.Expires) is not null || Array.Exists(steps, SetsExpiry))
                Expired.Add(gone.Name);
            else if (!Deleted.Contains(gone.Name))
                throw new ViolationException("Lost", $"queue {gone.Name} with the rules {gone.Rules} is gone");
        }

        _views.Add(view);
    }

    /// <summary>The queue as each view that has it shows it.</summary>
    public IEnumerable<(RuleView View, QueueView Queue)> StatesOf(string queue) =>
        from view in _views where view[queue] is not null select (view, view[queue]!);

    /// <summary>The queues that a route has in every view.</summary>
    public string[] InAll(Func<RuleView, IEnumerable<string>> route) =>
        [.. _views.Select(route).Aggregate((all, next) => all.Intersect(next))];

    public override string ToString() => Step.Format(steps);

    private static bool SetsExpiry(Step step) => step.ValueOf(DisplayedRules.Expires) is not null;
}
