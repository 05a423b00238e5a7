using System.Diagnostics;
using System.Globalization;
using Xunit;

namespace Tiers;

/// <summary>
/// Chooses the seeds of a randomized test. The gate runs only fixed seeds, so that it is repeatable. A job also runs
/// new ones, for <c>BROKER_SEARCH_SECONDS</c> per search, from <c>BROKER_SEARCH_SEED</c> upwards.
/// </summary>
internal static class Search
{
    /// <summary>The first new seed, or null if only fixed seeds run.</summary>
    public static int? FirstNewSeed { get; } = Read("BROKER_SEARCH_SEED");

    /// <summary>The time for the new seeds of one search. The seed that is running at its end finishes.</summary>
    public static TimeSpan Budget { get; } = TimeSpan.FromSeconds(Read("BROKER_SEARCH_SECONDS") ?? 0);

    /// <summary>The fixed seeds, then the new ones. Enumerate it inside the test, and run each seed at once.</summary>
    public static IEnumerable<int> Seeds(int count, int first = 1) => Enumerable.Range(first, count).Concat(NewSeeds());

    /// <summary>No seed in the gate, and at least one in a job. The test's output has the range that it ran.</summary>
    public static IEnumerable<int> NewSeeds()
    {
        if (FirstNewSeed is not { } first)
            yield break;
        long start = Stopwatch.GetTimestamp();
        int seed = first;
        try
        {
            do
            {
                yield return seed++;
            }
            while (Stopwatch.GetElapsedTime(start) < Budget);
        }
        finally
        {
            // scripts/test counts the seeds in these lines. After a failure, the last seed is the one that failed.
            TestContext.Current.TestOutputHelper?.WriteLine($"new seeds: {first} to {seed - 1}");
        }
    }

    private static int? Read(string variable) => Environment.GetEnvironmentVariable(variable) switch
    {
        null or "" => null,
        var text when int.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out int value) => value,
        var text => throw new InvalidOperationException($"{variable} is '{text}'; use a whole number."),
    };
}
