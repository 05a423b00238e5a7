using System.Diagnostics;
using System.Runtime.Versioning;
using Broker.TestRunner.Checkouts;
using Broker.TestRunner.Jobs;
using Broker.TestRunner.Planning;
using Xunit;

[assembly: SupportedOSPlatform("linux")]

namespace Broker.TestRunner.Tests;

/// <summary>A small repository whose suites are shell scripts, and whose steps only log their names.</summary>
internal sealed class Clone : IDisposable
{
    public static readonly string RealRoot = FindRoot();

    public Clone()
    {
        Write("scripts/lib/test-session.sh", File.ReadAllText($"{RealRoot}/scripts/lib/test-session.sh"));
        Write("scripts/lib/test-steps.sh", """
            for step in build_all build_most build_projects compiler_server check_syntax dotnet; do
                eval "$step() { echo $step >>.build/steps; }"
            done
            """);
        Write("scripts/lint", "#!/bin/sh");
        Write(".gitignore", ".build/\nbin/");
        Write("src/Broker.A/Broker.A.csproj", "");
        Write("src/Broker.B/Broker.B.csproj", """<ProjectReference Include="../Broker.A/Broker.A.csproj" />""");
        Write("tests/slices.txt", "Broker.A.Tests One\nBroker.B.Tests *");
        foreach (string suite in new[] { "A", "B" })
        {
            Write($"tests/Broker.{suite}.Tests/Broker.{suite}.Tests.csproj", $"""
                <ProjectReference Include="../../src/Broker.{suite}/Broker.{suite}.csproj" />
                <PackageReference Include="xunit.v3" />
                """);
            SetTests(suite, "report Pass");
        }

        Git("init", "-q");
        File.AppendAllText($"{Root}/.git/config", "[user]\nname = test\nemail = test\n[maintenance]\nauto = false\n");
        Commit();
    }

    public string Root { get; } = Directory.CreateTempSubdirectory("runner-").FullName;

    public Job[] MoreJobs { get; set; } = [];

    /// <summary>The folder in which it shares results.</summary>
    public string? Cache { get; set; }

    public void Dispose() => Directory.Delete(Root, recursive: true);

    /// <param name="script">Can call <c>report RESULT...</c>, which writes a result file with those tests.</param>
    public void SetTests(string suite, string script) => Write(
        $"tests/Broker.{suite}.Tests/bin/Release/net10.0/Broker.{suite}.Tests",
        $$"""
        #!/bin/bash
        file=${!#}
        report() {
            echo "<assembly errors='0'>$(for result; do
                echo "<test name='Broker.{{suite}}.Tests.One.x' type='N.One' result='$result'>"
                echo "<reason>why</reason></test>"
            done)</assembly>" >"$file"
        }
        {{script}}
        """);

    public void Write(string path, string text)
    {
        string full = Path.Combine(Root, path);
        Directory.CreateDirectory(Path.GetDirectoryName(full)!);
        // Written by another process: a file that this one has open while it forks cannot be executed.
        using Process writer = Process.Start("sh", ["-c", """printf %s "$1" >"$0"; chmod +x "$0" """, full, text]);
        writer.WaitForExit();
    }

    public string Read(string path) => File.ReadAllText(Path.Combine(Root, path));

    public string Commit()
    {
        Git("add", "-A");
        Git("commit", "-q", "--allow-empty", "-m", "change");
        return new Checkout(Root).Commit!;
    }

    public void CommitNothing(int times) => Git(
        "-c", $"alias.repeat=!for _ in $(seq {times}); do git commit -q --allow-empty -m none || exit; done", "repeat");

    public Plan PlanOf(string arguments) => PlanOf(new Checkout(Root), OptionsOf(arguments));

    /// <summary>The jobs that a run would start, in their order, such as "B A".</summary>
    public string JobsOf(string arguments) => string.Join(' ', PlanOf(arguments).Jobs.Select(job => job.Job.Name));

    /// <summary>Such as "A Passed, B Stale".</summary>
    public string States(string arguments = "--due") =>
        string.Join(", ", PlanOf(arguments).Statuses().Select(job => $"{job.Job.Name} {job.State}"));

    /// <summary>Returns the output, followed by a line with "passed" or "failed".</summary>
    public async Task<string> RunAsync(string arguments, CancellationToken? stop = null)
    {
        (var checkout, Options options) = (new Checkout(Root), OptionsOf(arguments));
        await using var output = new StringWriter();
        bool passed = await new TestRun(checkout, options, PlanOf(checkout, options), output)
            .RunAsync(stop ?? TestContext.Current.CancellationToken);
        return $"{output}{(passed ? "passed" : "failed")}";
    }

    public void Git(params string[] arguments)
    {
        var start = new ProcessStartInfo("git", ["-C", Root, .. arguments]);
        foreach (string name in new[] { "GIT_DIR", "GIT_WORK_TREE", "GIT_INDEX_FILE" })
            start.Environment.Remove(name);
        start.Environment["GIT_CONFIG_GLOBAL"] = start.Environment["GIT_CONFIG_SYSTEM"] = "/dev/null";
        using Process git = Process.Start(start)!;
        git.WaitForExit();
        Assert.Equal(0, git.ExitCode);
    }

    private static Options OptionsOf(string arguments) => Options.Parse([.. arguments.Split(' '), "--no-install"]);

    private Plan PlanOf(Checkout checkout, Options options)
    {
        List<Suite> suites = Suite.FindAll(checkout);
        Job[] catalog = [.. suites.SelectMany(suite => SuiteJobs.Of(suite, [])), .. MoreJobs];
        return new(checkout, options, suites, catalog, name => name == JobResults.CacheVariable ? Cache : null);
    }

    private static string FindRoot()
    {
        var root = new DirectoryInfo(AppContext.BaseDirectory);
        while (!File.Exists(Path.Combine(root.FullName, "Broker.sln")))
            root = root.Parent!;
        return root.FullName;
    }
}
