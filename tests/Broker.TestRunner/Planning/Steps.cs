using Broker.TestRunner.Checkouts;
using Broker.TestRunner.Running;

namespace Broker.TestRunner.Planning;

/// <summary>
/// What tests need before they can run. Each step is a function of scripts/lib/test-steps.sh, and is quick when its
/// output is current.
/// </summary>
/// <param name="compiler">The pipe of the compiler server that the steps share.</param>
internal sealed class Steps(Checkout checkout, Options options, string compiler)
{
    public const string Precompile = "precompile";
    public const string Downloads = "downloads";
    public const string Native = "native";
    public const string Packages = "packages";

    private const string ReleasePrefix = "release-";

    private static readonly string[] NativeInputs =
        ["src/", "scripts/package", "scripts/lib/package/", "scripts/lib/platforms.sh", .. Checkout.BuildFiles];

    /// <summary>The step that builds an earlier release.</summary>
    public static string Release(string name) => ReleasePrefix + name;

    /// <summary>A command line for a script that can call the functions of scripts/lib.</summary>
    public static string[] Shell(string script, params string[] arguments) =>
        ["bash", "-c", $"set -euo pipefail; . scripts/lib/test-steps.sh; {script}", "test", .. arguments];

    public WorkItem Script(string name, string script, params string[] arguments) =>
        new(name, Shell(script, arguments)) { Environment = { ["BROKER_COMPILER"] = compiler } };

    /// <param name="suites">Those to build, or null for the solution.</param>
    /// <param name="hasMutants">Their project compiles the server a second time.</param>
    public WorkItem Build(IReadOnlyList<Suite>? suites, bool hasMutants)
    {
        string script = suites is not null ? """build_projects "$@" """ : hasMutants ? "build_all" : "build_most";
        if (options.Analyzers)
            script = $"BROKER_ANALYZERS=true {script}";
        if (suites?.Any(suite => suite.Name is Suite.Interop or "Chaos") == true)
            script += "; build_broker";
        if (suites?.Any(suite => suite.Name == "Chaos") == true)
            script += "; build_chaos";
        return Script("build", script, [.. (suites ?? []).Select(suite => suite.Project)]) with { IsFatal = true };
    }

    /// <summary>The steps that these items may need. The schedule ignores a need that has no step.</summary>
    public IEnumerable<WorkItem> For(IReadOnlyList<WorkItem> items)
    {
        Suite[] suites = [.. items.Select(item => item.Tests?.Suite).OfType<Suite>().Distinct()];
        if (options.Filter is null && suites.Any(suite => suite.Name is Suite.Interop or "Cli"))
        {
            yield return Script(Precompile, """precompile "$@" """, [
                .. suites.Where(suite => suite.IsPrecompiled).Select(suite => suite.OutputFolder)]);
        }

        if (options is { Installs: true, Selection: not (Selection.Smoke or Selection.Quick) })
            yield return Script(Downloads, "download_test_tools");
        yield return Cached(Native, "prepare_native", NativeInputs, minutes: 10);
        yield return Cached(Packages, "prepare_packages", [.. NativeInputs, "cluster-configs/"], minutes: 15) with
        {
            Needs = [Native],
        };
        foreach (string name in items.SelectMany(item => item.Needs).Distinct())
        {
            if (name.StartsWith(ReleasePrefix, StringComparison.Ordinal))
                yield return Script(name, """scripts/previous-release "$1" """, name[ReleasePrefix.Length..]);
        }
    }

    private WorkItem Cached(string name, string function, string[] inputs, int minutes)
    {
        string key = checkout.Fingerprint(inputs) ?? $"{Guid.NewGuid():N}";
        string stamp = checkout.PathOf($".build/{name}.key");
        bool isCurrent = File.Exists(stamp) && File.ReadAllText(stamp).StartsWith(key, StringComparison.Ordinal);
        return Script(name, $"{function} {key}") with { ExpectedTime = TimeSpan.FromMinutes(isCurrent ? 0 : minutes) };
    }
}
