namespace Broker.TestRunner.Running;

/// <summary>
/// Decides what starts when. Items start in their order, each after the steps that it needs. A step starts only when
/// it is the turn of an item that needs it, so a run that ends early has prepared nothing for the rest.
/// </summary>
/// <param name="slots">For the foreground, and as many for the background.</param>
/// <param name="budget">An item is left out unless it should end within this time of the run.</param>
internal sealed class Schedule(IEnumerable<WorkItem> items, IEnumerable<WorkItem> steps, int slots, TimeSpan? budget)
{
    private readonly List<WorkItem> _waiting = [.. items];
    private readonly Dictionary<string, WorkItem> _steps = steps.ToDictionary(step => step.Name);
    private readonly Dictionary<string, (WorkItem Item, TimeSpan Start)> _running = [];
    private readonly Dictionary<string, bool> _succeeded = [];
    private bool _hasStartedItem;

    public int Waiting => _waiting.Count;

    /// <summary>Left out because a step failed.</summary>
    public List<WorkItem> Blocked { get; } = [];

    /// <summary>Left out because of the budget.</summary>
    public List<WorkItem> Postponed { get; } = [];

    /// <summary>Returns what the caller must start now.</summary>
    public List<WorkItem> Next(TimeSpan now)
    {
        LeaveOut(Blocked, item => StepsOf(item).Any(step => _succeeded.TryGetValue(step.Name, out bool ok) && !ok));
        // One item always runs, so that a small budget still makes progress.
        WorkItem? quickest = _hasStartedItem ? null : _waiting.MinBy(item => TimeLeft(item, now));
        LeaveOut(Postponed, item => !ReferenceEquals(item, quickest) && now + TimeLeft(item, now) > budget);

        List<WorkItem> starting = [];
        int[] free = [slots, slots];
        foreach ((WorkItem running, _) in _running.Values)
            free[PoolOf(running)] -= SizeOf(running);
        foreach (WorkItem item in _waiting.ToList())
        {
            foreach (WorkItem next in StepsOf(item).Append(item).Where(IsReady))
            {
                // An item that does not fit yet keeps its place, so that later ones cannot starve it.
                if ((free[PoolOf(next)] -= SizeOf(next)) < 0)
                    continue;
                _running[next.Name] = (next, now);
                _hasStartedItem |= _waiting.Remove(next);
                starting.Add(next);
            }
        }

        return starting;
    }

    public void End(WorkItem item, bool succeeded)
    {
        _running.Remove(item.Name);
        _succeeded[item.Name] = succeeded;
    }

    private static int PoolOf(WorkItem item) => item.Lane == Lane.Background ? 1 : 0;

    private int SizeOf(WorkItem item) => item.Lane == Lane.Alone ? slots : 1;

    private bool IsReady(WorkItem item) => !_running.ContainsKey(item.Name) && !_succeeded.ContainsKey(item.Name)
        && StepsOf(item).All(step => _succeeded.ContainsKey(step.Name));

    /// <summary>Also those that its steps need. A step that this run does not have is ignored.</summary>
    private IEnumerable<WorkItem> StepsOf(WorkItem item) => item.Needs.Where(_steps.ContainsKey)
        .SelectMany(name => StepsOf(_steps[name]).Append(_steps[name])).Distinct();

    private TimeSpan TimeLeft(WorkItem item, TimeSpan now) => item.ExpectedTime + TimeSpan.FromSeconds(StepsOf(item)
        .Where(step => !_succeeded.ContainsKey(step.Name))
        .Select(step => step.ExpectedTime - (_running.TryGetValue(step.Name, out var run) ? now - run.Start : default))
        .Sum(left => Math.Max(0, left.TotalSeconds)));

    private void LeaveOut(List<WorkItem> into, Predicate<WorkItem> which)
    {
        into.AddRange(_waiting.FindAll(which));
        _waiting.RemoveAll(which);
    }
}
