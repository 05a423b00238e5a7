using Broker.TestRunner.Checkouts;

namespace Broker.TestRunner.Planning;

/// <summary>The values of <c>BROKER_TEST_TIER</c>, in lower case.</summary>
internal enum Tier
{
    Quick,
    Default,
    Full,
}

/// <summary>Some tests of a suite. Prefixes are the beginnings of test names, without the suite's namespace.</summary>
internal sealed record TestSelection(Suite Suite, Tier Tier)
{
    /// <summary>The empty prefix selects every test.</summary>
    public string[] Prefixes { get; init; } = [""];

    public string[] Except { get; init; } = [];

    /// <summary>Selects only the tests that no other tier has.</summary>
    public bool OnlyFullTrait { get; init; }

    /// <summary>A text that the full names contain.</summary>
    public string? Filter { get; init; }

    /// <summary>Selects every n-th test case, as tests/Tiers/Part.cs describes.</summary>
    public (int Number, int Count)? Part { get; init; }

    /// <summary>The filters of xunit. Those of one kind are alternatives, and each kind must match.</summary>
    public IEnumerable<string> Arguments()
    {
        string[] traits = Tier switch
        {
            Tier.Quick => ["-trait-", "Tier=Full", "-trait-", "Tier=Default"],
            Tier.Default => ["-trait-", "Tier=Full"],
            _ => OnlyFullTrait ? ["-trait", "Tier=Full"] : [],
        };
        return
        [
            .. traits,
            // A suite's namespace excludes the copies of other suites' tests that the mutant suite has.
            .. Prefixes.SelectMany(prefix => new[] { "-method", $"{Suite.FullName}.{prefix}*" }),
            .. Except.SelectMany(prefix => new[] { "-method-", $"{Suite.FullName}.{prefix}*" }),
            .. Filter is null ? [] : new[] { "-displayName", $"*{Filter}*" },
            .. Part is null ? [] : new[] { "-preEnumerateTheories" },
        ];
    }

    public IEnumerable<string> Describe() => Arguments().Append($"{Part}");

    /// <summary>Whether it selects a test of its tier, by the test's full name.</summary>
    public bool Selects(string test) =>
        Prefixes.Any(prefix => Begins(test, prefix)) && !Except.Any(prefix => Begins(test, prefix));

    public bool Begins(string test, string prefix) =>
        test.StartsWith($"{Suite.FullName}.{prefix}", StringComparison.OrdinalIgnoreCase);
}
