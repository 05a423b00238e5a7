namespace Broker.Chaos.Harness.Operators.Rules.Races;

/// <summary>Counts the changes and faults that really had messages in flight while they ran.</summary>
internal sealed class Overlaps(TimeProvider time, Tally tally)
{
    public const string Publishes = "publishes";
    public const string DeadLetters = "dead-lettering";

    private readonly List<Interval> _traffic = [];
    private readonly List<Interval> _events = [];

    /// <summary>The name of an overlap in the tally.</summary>
    public static string NameOf(string traffic, string during) => $"{traffic} during {during}";

    /// <summary>Records traffic that has just ended.</summary>
    public void AddTraffic(string kind, DateTimeOffset began) => _traffic.Add(new(kind, began, time.GetUtcNow()));

    /// <summary>Records a change or fault that took effect, and has just ended.</summary>
    public void AddEvent(string kind, DateTimeOffset began) => _events.Add(new(kind, began, time.GetUtcNow()));

    public void EndRound()
    {
        foreach (Interval happened in _events)
        {
            foreach (string traffic in _traffic.Where(happened.Intersects).Select(each => each.Kind).Distinct())
                tally.Add(NameOf(traffic, happened.Kind));
        }

        _traffic.Clear();
        _events.Clear();
    }

    private sealed record Interval(string Kind, DateTimeOffset Began, DateTimeOffset Ended)
    {
        public bool Intersects(Interval other) => Began < other.Ended && other.Began < Ended;
    }
}
