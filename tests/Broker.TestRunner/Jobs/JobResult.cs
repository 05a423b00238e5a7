using System.Globalization;

namespace Broker.TestRunner.Jobs;

internal enum Outcome
{
    Passed,
    Failed,

    /// <summary>Nothing failed, but some tests were skipped.</summary>
    Skipped,
}

/// <summary>One run of a job, and one line of a <see cref="ResultFile"/>.</summary>
/// <param name="Seed">The first new seed of its searches or, after a failure, the seed to repeat them from.</param>
/// <param name="Inputs">See <see cref="Jobs.Job.InputsIn"/>.</param>
/// <param name="Covered">See <see cref="Jobs.Job.CoveredIn"/>.</param>
internal sealed record JobResult(
    string Job, Outcome Outcome, string? Commit, DateTime Ended, int Seconds, int CpuSeconds, int? Seed,
    string? Inputs, string? Covered)
{
    public const string Header = "# job\tresult\tcommit\tended\tseconds\tcpu\tseed\tinputs\tcovered";

    private const string TimeFormat = "yyyy-MM-dd'T'HH:mm:ss.fff'Z'";
    private const string Absent = "-";
    private const DateTimeStyles Utc = DateTimeStyles.AssumeUniversal | DateTimeStyles.AdjustToUniversal;

    /// <summary>Null unless every field is valid.</summary>
    public static JobResult? Parse(string line) =>
        line.Split('\t') is
            [var job, var result, var commit, var ended, var seconds, var cpu, var seed, var inputs, var covered]
        && result is "passed" or "failed" or "skipped"
        && DateTime.TryParseExact(ended, TimeFormat, CultureInfo.InvariantCulture, Utc, out DateTime time)
        && Number(seconds) is { } wallTime && Number(cpu) is { } cpuTime && (seed == Absent || Number(seed) >= 0)
            ? new(
                job, Enum.Parse<Outcome>(result, ignoreCase: true), Text(commit), time, wallTime, cpuTime,
                Number(seed), Text(inputs), Text(covered))
            : null;

    public string Format() => string.Join('\t', new object?[]
    {
        Job, $"{Outcome}".ToLowerInvariant(), Commit, Ended.ToString(TimeFormat, CultureInfo.InvariantCulture),
        Seconds, CpuSeconds, Seed, Inputs, Covered,
    }.Select(field => field ?? Absent));

    private static string? Text(string field) => field == Absent ? null : field;

    private static int? Number(string field) =>
        int.TryParse(field, NumberStyles.None, CultureInfo.InvariantCulture, out int number) ? number : null;
}
