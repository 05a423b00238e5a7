namespace Broker.Chaos.Harness.Operators;

/// <summary>Counts what the operator has exercised, so that a run cannot pass by doing nothing. Thread-safe.</summary>
internal sealed class Tally
{
    public const string Succeeded = "steps that succeeded";
    public const string Refused = "refusals with a true cause";
    public const string Unknown = "changes with an unknown outcome";
    public const string Excused = "effects excused by an unknown outcome";
    public const string Acknowledged = "messages acknowledged";
    public const string GivenUp = "messages given up";
    public const string Found = "messages found by audits";
    public const string DeadLetters = "dead letters found by audits";
    public const string Redriven = "dead letters redriven";
    public const string Restored = "messages found after restores";
    public const string Sequences = "sequences completed";

    private readonly SortedDictionary<string, long> _counts = new(StringComparer.Ordinal);

    /// <param name="name">A constant of this class; or a verb or admin operation, for its successes.</param>
    public long this[string name]
    {
        get
        {
            lock (_counts)
                return _counts.GetValueOrDefault(name);
        }
    }

    public void Add(string name, long count = 1)
    {
        lock (_counts)
            _counts[name] = _counts.GetValueOrDefault(name) + count;
    }

    public override string ToString()
    {
        lock (_counts)
            return string.Join(", ", _counts.Select(each => $"{each.Key}: {each.Value}"));
    }
}
