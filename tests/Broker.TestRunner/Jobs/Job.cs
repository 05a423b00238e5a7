using Broker.TestRunner.Checkouts;
using Broker.TestRunner.Planning;
using Broker.TestRunner.Running;

namespace Broker.TestRunner.Jobs;

/// <summary>When the gate runs a job.</summary>
internal enum GateRule
{
    Never,

    /// <summary>If what it covers has changed since it passed or, without a result, recently.</summary>
    IfChanged,

    Always,
}

/// <summary>A check of at most ten minutes, whose last result is recorded: tests of a suite, or a command.</summary>
internal sealed record Job(string Name)
{
    public static readonly TimeSpan MaxLength = TimeSpan.FromMinutes(10);

    /// <summary>What the executable, the packages and the scripts that start them are made of.</summary>
    private static readonly string[] ProcessInputs =
        ["src/", "scripts/", "cluster-configs/", "docs/samples/", "jepsen-style-tests/Broker.Chaos.Harness/"];

    /// <summary>Null for a command.</summary>
    public TestSelection? Tests { get; init; }

    /// <summary>A shell command, which runs in the root.</summary>
    public string? Command { get; init; }

    /// <summary>Only the gate and runs with a filter use the background.</summary>
    public Lane Lane { get; init; }

    /// <summary>The <see cref="Steps"/> that it needs besides those of its suite.</summary>
    public string[] Needs { get; init; } = [];

    /// <summary>Prefixes of the paths that it is mainly a check of.</summary>
    public string[] Covers { get; init; } = [];

    /// <summary>Prefixes of the other paths that it reads, besides those that it is built from.</summary>
    public string[] Reads { get; init; } = [];

    /// <summary>Whether it runs tests of another job again, on another executable.</summary>
    public bool IsRepeat { get; init; }

    public GateRule Gate { get; init; }

    /// <summary>How long each search runs new seeds. Without it, only fixed seeds run.</summary>
    public int? SearchSeconds { get; init; }

    /// <summary>Whether it starts the JIT build although the others start the native executable.</summary>
    public bool UsesJit { get; init; }

    /// <summary>The name that its parts share.</summary>
    public string Family => Tests?.Part is null ? Name : Name[..Name.LastIndexOf('-')];

    /// <summary>Prefixes of the paths whose change adds it to the gate, or makes it more urgent.</summary>
    public string[] CoveredPaths => [.. Covers, .. Checkout.BuildFiles];

    /// <summary>Prefixes of every path that can change its result.</summary>
    public string[] InputPathsIn(Checkout checkout)
    {
        string[] prefixes = Tests?.Suite switch
        {
            null => ["src/", "scripts/"],
            { Kind: SuiteKind.Processes } suite =>
                [.. ProjectInputs.Of(checkout, suite.Project), .. ProcessInputs],
            var suite => [.. ProjectInputs.Of(checkout, suite.Project)],
        };
        return [.. prefixes, .. Reads, "tests/Tiers/", .. CoveredPaths];
    }

    /// <summary>A hash of everything that can change its result.</summary>
    public string? InputsIn(Checkout checkout) => Fingerprint(checkout, InputPathsIn(checkout));

    /// <summary>A hash of what it covers.</summary>
    public string? CoveredIn(Checkout checkout) => Fingerprint(checkout, CoveredPaths);

    // A job that selects other tests than before is a different job.
    private string? Fingerprint(Checkout checkout, string[] prefixes) =>
        checkout.Fingerprint(prefixes, Command ?? string.Join(' ', Tests!.Describe()));
}
