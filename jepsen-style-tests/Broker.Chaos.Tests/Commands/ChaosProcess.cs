using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using Broker.Chaos.Clusters;
using Broker.Chaos.Harness;
using Xunit;

namespace Broker.Chaos.Tests.Commands;

/// <summary>One <c>broker chaos</c> process, in an empty directory outside the checkout.</summary>
internal sealed class ChaosProcess : IDisposable
{
    private static readonly TimeSpan Limit = TimeSpan.FromMinutes(10);

    private readonly string _folder = Directory.CreateTempSubdirectory("chaos-command-").FullName;
    private readonly LaunchedProcess _process;

    /// <param name="arguments">Separated by spaces.</param>
    /// <param name="scenario">The contents of a scenario file to pass.</param>
    public ChaosProcess(string arguments, string? scenario = null, params string[] program)
    {
        if (scenario is not null)
            File.WriteAllText(PathOf("scenario.yaml"), scenario);
        _process = new LaunchedProcess(
            [
                "env", "-C", _folder, "--default-signal=INT,HUP", Tree.Broker, "chaos", .. arguments.Split(' '),
                .. scenario is null ? [] : (string[])["--scenario", "scenario.yaml"],
                .. program.Length == 0 ? [] : (string[])["--", .. program],
            ],
            PathOf("output"));
    }

    public string Printed => File.Exists(PathOf("output")) ? File.ReadAllText(PathOf("output")) : "";

    public JsonNode Verdict => JsonNode.Parse(
        File.ReadAllText(Directory.GetFiles(_folder, "verdict.json", SearchOption.AllDirectories).Single()))!;

    /// <summary>The first example of each anomaly that fails the run.</summary>
    public Dictionary<string, string> Failures => Verdict["findings"]!.AsArray()
        .Where(finding => finding!["allowed"] is null)
        .ToDictionary(finding => $"{finding!["name"]}", finding => $"{finding!["examples"]![0]!["what"]}");

    public string PathOf(string name) => Path.Combine(_folder, name);

    public Task SignalAsync(string signal) => Tool.RunAsync("sh", ["-c", $"kill -{signal} {_process.Id}"]);

    public Task UntilAsync(string what, Func<Task<bool>> holds) => Deadline.UntilAsync(
        what,
        Limit,
        async () => await holds() || (_process.IsRunning ? false : throw new InvalidOperationException(Printed)),
        TestContext.Current.CancellationToken);

    public Task UntilPrintedAsync(string text) =>
        UntilAsync(text, () => Task.FromResult(Printed.Contains(text, StringComparison.Ordinal)));

    public async Task ExpectAsync(int code)
    {
        int actual = await _process.Exited.WaitAsync(Limit, TestContext.Current.CancellationToken);
        Assert.True(actual == code, $"exit code {actual} instead of {code}:\n{Printed}");
    }

    public void Dispose()
    {
        _process.Dispose();
        TestContext.Current.TestOutputHelper?.WriteLine(Printed);
        if (Regex.IsMatch(Printed, @"broker \d+ exited unexpectedly"))
            Assert.Fail($"A broker exited unexpectedly. The logs are kept in {_folder}");
        RunFoldersAttribute.DeleteUnlessFailed(_folder);
    }
}
