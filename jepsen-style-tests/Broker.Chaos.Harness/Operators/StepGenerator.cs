namespace Broker.Chaos.Harness.Operators;

/// <summary>Draws a sequence from a seed alone. It uses few names, so that resources refer to each other.</summary>
internal sealed class StepGenerator(int seed)
{
    private const int Length = 50;

    private readonly Random _random = new(seed);

    public static string[] Names { get; } = ["a", "b", "c", "a.dlq", "b.dlq"];

    public Step[] Draw()
    {
        OperatorAction[] weighted = [.. OperatorAction.All.SelectMany(each => Enumerable.Repeat(each, each.Weight))];
        string sequence = $"create-queue a; create-queue b {OneOf("", "dlq=a.dlq", "dlq=a.dlq", "dlq=a", "dlq=c")}; "
            + "create-topic c; produce c; produce a; produce b; work b reject; "
            + $"{Maybe(0.5, "work a mixed")}; validate {Name()}";
        while (sequence.Count(';') < Length)
            sequence += "; " + OneOf(weighted).Draw(this);

        // A third of the seeds have no faults. Every outcome is then known, and the model is at its strictest.
        double faults = seed % 3 * 0.08;
        return [.. Step.Parse(sequence).Select(step => new Step(string.Join(
            ' ', new Step($"{step} {Maybe(0.3, Step.Load)} {Maybe(faults, Step.Fault)}").Words)))];
    }

    public string Name() => OneOf(Names);

    /// <summary>A name that is probably a queue.</summary>
    public string Queue() => OneOf("a", "a", "a", "b", "b", Name());

    public T OneOf<T>(params T[] choices) => choices[_random.Next(choices.Length)];

    public string Maybe(double probability, string text) => _random.NextDouble() < probability ? text : "";
}
