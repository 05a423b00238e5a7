using Broker.Chaos.Harness.Operators.Rules.Races;
using Broker.Chaos.Harness.Operators.Rules.Steps;

namespace Broker.Chaos.Harness.Operators.Rules;

/// <summary>The result of one sequence.</summary>
/// <param name="Violation">Null if the laws held.</param>
/// <param name="Started">The number of steps that have begun.</param>
internal sealed record SequenceResult(string? Violation, int Started);

/// <summary>
/// The two kinds of sequences of the rules search. One that begins with <see cref="RaceHeader"/> has faults and
/// overlapping steps, and is run by <see cref="RaceOperator"/>. Any other is run by <see cref="RuleOperator"/>.
/// </summary>
internal static class RuleSearch
{
    public const string RaceHeader = "with races";

    /// <summary>Even seeds have races.</summary>
    public static Step[] Draw(int seed) => seed % 2 == 0
        ? Parse($"{RaceHeader}; {new RaceGenerator(seed / 2).Draw()}")
        : new RuleGenerator((seed / 2) + 1).Draw();

    /// <exception cref="FormatException">A step has an unknown verb, or no name.</exception>
    public static Step[] Parse(string sequence) =>
        sequence.Split(';', 2, StringSplitOptions.TrimEntries) is [RaceHeader, var steps]
            ? [new(RaceHeader), .. RaceSteps.Parse(steps)]
            : RuleSteps.Parse(sequence);

    public static async Task<SequenceResult> RunAsync(
        IRuleTransport transport, string host, int seed, Step[] steps, Tally tally)
    {
        IOperatorTransport kafka = transport.Kafka;
        OperatorCalls calls = new(kafka, lane: 0, tally) { Entry = kafka.Brokers[seed % kafka.Brokers.Count] };
        RuleContext context = new(transport, calls, host, tally);
        if (HeaderOf(steps) == RaceHeader)
        {
            RaceOperator races = new(context, seed);
            return new(await races.RunAsync(steps[1..]), 1 + races.Started);
        }

        RuleOperator rules = new(context);
        return new(await rules.RunAsync(steps), rules.Started);
    }

    /// <summary>Shrinks a failed sequence, and returns its violation with the command that replays it.</summary>
    /// <param name="run">Runs a sequence on new resources, and returns its violation or null.</param>
    public static async Task<string> ShrinkAsync(
        Step[] steps, SequenceResult failure, Func<Step[], Task<string?>> run, int maxRuns, string command)
    {
        Shrinker shrinker = new(
            steps[..failure.Started], failure.Violation!,
            shorter => HeaderOf(shorter) == HeaderOf(steps) ? run(shorter) : Task.FromResult<string?>(null));
        await shrinker.ShrinkAsync(maxRuns);
        return shrinker.Report(command);
    }

    private static string? HeaderOf(Step[] steps) => steps is [{ Verb: "with" } header, ..] ? header.Text : null;
}
