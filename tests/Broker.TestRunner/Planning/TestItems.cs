using System.Diagnostics;
using System.Globalization;
using Broker.TestRunner.Checkouts;
using Broker.TestRunner.Jobs;
using Broker.TestRunner.Running;

namespace Broker.TestRunner.Planning;

/// <summary>Turns tests into processes: their command line, environment, steps and time limits.</summary>
/// <param name="variable">Reads the environment.</param>
internal sealed class TestItems(Checkout checkout, Options options, Func<string, string?> variable)
{
    private const string Executable = "BROKER_EXECUTABLE";
    private const string Distribution = "BROKER_DIST";
    private const string SearchSeed = "BROKER_SEARCH_SEED";
    private const string SearchSeconds = "BROKER_SEARCH_SECONDS";

    /// <summary>With one of these set, a run checks something other than the job.</summary>
    private static readonly string[] Overrides =
    [
        Executable, Distribution, SearchSeconds, "BROKER_LINK_PATTERNS", "BROKER_INTERLEAVING_SEED",
        "BROKER_LARGE_HISTORY", "BROKER_FUZZ_COUNT", "BROKER_FUZZ_SEED", "BROKER_RECORD_CONTRACTS", SearchSeed,
        "BROKER_SCREENSHOTS", "BROKER_MUTANTS", "BROKER_RECORD_RELEASE",
    ];

    private readonly Dictionary<string, string[]> _listings = [];

    /// <summary>The first such variable that is set.</summary>
    public string? Override => Overrides.FirstOrDefault(name => Given(name) is not null);

    /// <param name="job">It must have tests. It need not be one of the catalog.</param>
    /// <param name="firstNewSeed">Without it, only fixed seeds run.</param>
    public WorkItem Create(Job job, int? firstNewSeed = null)
    {
        TestSelection tests = job.Tests!;
        // Only a hang should reach a limit. A filter selects tests of several jobs, so its process may take longer.
        int minutes = (tests.Tier != Tier.Full ? 20 : tests.Filter is null ? 30 : 120)
            * (job.Lane == Lane.Background ? 3 : 1);
        Dictionary<string, string?> environment = new(RuntimeSettings(tests))
        {
            ["BROKER_TEST_TIER"] = $"{tests.Tier}".ToLowerInvariant(),
            ["BROKER_TEST_TIMEOUT_SECONDS"] = $"{60 * minutes * 2 / 3}",
            ["BROKER_TEST_PART"] = tests.Part is var (number, count) ? $"{number}/{count}" : null,
        };
        environment[SearchSeed] = Given(SearchSeed) ?? firstNewSeed?.ToString(CultureInfo.InvariantCulture);
        environment[SearchSeconds] = Given(SearchSeconds) ?? job.SearchSeconds?.ToString(CultureInfo.InvariantCulture);

        List<string> needs = [.. job.Needs];
        if (Given(Distribution) is not null)
            needs.Remove(Steps.Packages);
        else if (needs.Contains(Steps.Packages))
            environment[Distribution] = checkout.PathOf(".build/packages");
        if (job.UsesJit)
        {
            environment[Executable] = null;
        }
        else if (tests.Suite.CanRunNative && WantsNative(tests.Suite) && Given(Executable) is null)
        {
            string step = needs.Contains(Steps.Packages) ? Steps.Packages : Steps.Native;
            environment[Executable] = checkout.PathOf($".build/{step}/broker");
            needs.Insert(0, step);
        }

        if (tests.Suite.IsPrecompiled)
            needs.Add(Steps.Precompile);
        if (tests.Suite.Name is Suite.Interop or "Chaos" or "Tiering")
            needs.Add(Steps.Downloads);

        return new(job.Name, [.. CommandOf(tests), "-longRunning", "60"])
        {
            Tests = tests,
            Environment = environment,
            Lane = job.Lane,
            Needs = [.. needs],
            Limit = TimeSpan.FromMinutes(minutes),
            IsFatal = options.FailFast && tests.Suite.HasUnitTests,
        };
    }

    /// <summary>Asks the built suite, once for all of its jobs.</summary>
    public bool HasAny(TestSelection tests)
    {
        string[] command = [.. CommandOf(tests with { Prefixes = [""], Except = [], Part = null }), "-list", "methods"];
        string key = string.Join(' ', command);
        if (!_listings.TryGetValue(key, out string[]? methods))
        {
            using Process process = Process.Start(
                new ProcessStartInfo(command[0], command[1..]) { RedirectStandardOutput = true })!;
            _listings[key] = methods = process.StandardOutput.ReadToEnd().Split('\n', StringSplitOptions.TrimEntries);
            process.WaitForExit();
            if (process.ExitCode != 0)
                throw new UsageException($"{command[0]} could not list its tests:\n{string.Join('\n', methods)}");
        }

        return methods.Any(tests.Selects);
    }

    /// <summary>The console's tests are not worth a native build if their results are not recorded.</summary>
    private bool WantsNative(Suite suite) => options.Native
        || (options.Selection >= Selection.Gate && (suite.Name != "Browser" || (options.RunsJobs && Override is null)));

    private string[] CommandOf(TestSelection tests) =>
    [
        checkout.PathOf($"{tests.Suite.OutputFolder}/{tests.Suite.FullName}"), "-noColor", "-noLogo",
        .. tests.Arguments(),
    ];

    private static IEnumerable<KeyValuePair<string, string?>> RuntimeSettings(TestSelection tests)
    {
        // These tests run the packages, which must work with the runtime's defaults.
        if (tests is { Tier: Tier.Full, Suite.Name: Suite.Interop })
            yield break;
        // Short-lived brokers spend a third of their CPU time on optimizing methods that they rarely call again.
        if (tests.Suite.Kind == SuiteKind.Processes)
            yield return new("DOTNET_TC_CallCountThreshold", "1000");
        // Two more costs of a short-lived process: mapping its code twice, and threads that spin before they sleep.
        yield return new("DOTNET_EnableWriteXorExecute", "0");
        yield return new("DOTNET_ThreadPool_UnfairSemaphoreSpinLimit", "0");
    }

    private string? Given(string name) => variable(name) is { Length: > 0 } value ? value : null;
}
