namespace Broker.Chaos.Harness.Operators;

/// <summary>Reduces a failing sequence by delta debugging: it removes runs of steps, and then single options.</summary>
/// <param name="run">Runs a sequence on new resources, and returns its violation or null.</param>
internal sealed class Shrinker(Step[] steps, string violation, Func<Step[], Task<string?>> run)
{
    /// <summary>The shortest sequence so far with the same kind of violation.</summary>
    public Step[] Steps { get; private set; } = steps;

    public string Violation { get; private set; } = violation;

    public string Report(int seed) => Report($"scripts/simulate --world operator {seed}");

    public string Report(string command) => $"{Violation}\n  replay: {command} --steps '{Step.Format(Steps)}'";

    public async Task ShrinkAsync(int maxRuns)
    {
        foreach (string option in new[] { Step.Fault, Step.Load })
            await TryAsync([.. Steps.Select(step => Without(step, option))]);

        for (Step[]? earlier = null; earlier != Steps;)
        {
            earlier = Steps;
            for (int size = Steps.Length / 2; size > 0; size /= 2)
            {
                for (int end = Steps.Length; end > 0; end -= size)
                    await TryAsync([.. Steps[..Math.Max(0, end - size)], .. Steps[end..]]);
            }

            for (int i = 0; i < Steps.Length; i++)
            {
                foreach (string option in Steps[i].Words[2..])
                    await TryAsync([.. Steps[..i], Without(Steps[i], option), .. Steps[(i + 1)..]]);
            }
        }

        async Task TryAsync(Step[] candidate)
        {
            if (!candidate.SequenceEqual(Steps) && maxRuns-- > 0 && await run(candidate) is { } found
                && found.Split(':')[0] == Violation.Split(':')[0])
            {
                (Steps, Violation) = (candidate, found);
            }
        }
    }

    private static Step Without(Step step, string option) =>
        new(string.Join(' ', step.Words.Where(word => word != option)));
}
