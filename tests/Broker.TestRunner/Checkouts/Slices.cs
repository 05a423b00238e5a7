namespace Broker.TestRunner.Checkouts;

/// <summary>The tests of each suite that the smoke run consists of.</summary>
internal static class Slices
{
    public const string FileName = "tests/slices.txt";

    /// <summary>Prefixes of test names, without the suite's namespace. Every suite must have some.</summary>
    public static ILookup<Suite, string> Parse(string text, IReadOnlyList<Suite> suites)
    {
        ILookup<Suite, string> slices = (
            from line in text.Split('\n')
            let words = line.Split([' ', '\t', '\r'], StringSplitOptions.RemoveEmptyEntries)
            where words.Length > 0 && !words[0].StartsWith('#')
            let suite = suites.FirstOrDefault(each => each.FullName == words[0])
                ?? throw new UsageException($"{FileName} names {words[0]}, which is not a suite (see --list)")
            from prefix in words.Skip(1)
            select (suite, prefix)).ToLookup(each => each.suite, each => each.prefix.TrimEnd('*'));
        return suites.FirstOrDefault(suite => !slices.Contains(suite)) is { } missing
            ? throw new UsageException($"{missing.FullName} has no slice; add a few of its quick tests to {FileName}")
            : slices;
    }
}
