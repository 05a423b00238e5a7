using System.Diagnostics;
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

    public static readonly string[] Names = ["build", "compiler", Precompile, Downloads, Native, Packages];

    private const string ReleasePrefix = "release-";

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
        yield return Cached(Native, minutes: 15);
        yield return Cached(Packages, minutes: 30);
        foreach (string name in items.SelectMany(item => item.Needs).Distinct())
        {
            if (name.StartsWith(ReleasePrefix, StringComparison.Ordinal))
                yield return Script(name, """scripts/previous-release "$1" """, name[ReleasePrefix.Length..]);
        }
    }

    private WorkItem Cached(string name, int minutes) => Script(name, $"prepare_{name}") with
    {
        ExpectedTime = TimeSpan.FromMinutes(options.Budget is null || IsPrepared(name) ? 0 : minutes),
    };

    private bool IsPrepared(string name)
    {
        string[] command = Shell($"is_prepared {name}");
        using Process process = Process.Start(
            new ProcessStartInfo(command[0], command[1..]) { WorkingDirectory = checkout.Root })!;
        process.WaitForExit();
        return process.ExitCode == 0;
    }
}
