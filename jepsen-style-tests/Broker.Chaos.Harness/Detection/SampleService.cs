using System.Collections.Immutable;
using System.Diagnostics;
using System.Text.Json.Nodes;
using Broker.Chaos.Clusters;

namespace Broker.Chaos.Harness.Detection;

/// <summary>A version of the Invoicing sample, and the verdict that <c>broker chaos exec</c> should give it.</summary>
/// <param name="Anomaly">The finding that reveals its bug; null for a correct version.</param>
/// <param name="IsExactlyOnce">Whether it claims to write no duplicates.</param>
internal sealed record SampleService(string Language, string Version, string? Anomaly, bool IsExactlyOnce = false)
{
    private const string Python = "python";
    private const string CSharp = "csharp";
    private const string Lost = "record-lost";
    private const string Duplicated = "record-duplicated";

    public static ImmutableArray<SampleService> All { get; } =
    [
        new(Python, "exactly-once", null, IsExactlyOnce: true),
        new(Python, "at-least-once", null),
        new(Python, "auto-commit", Lost),
        new(Python, "buffered-output", Lost),
        new(CSharp, "exactly-once", null, IsExactlyOnce: true),
        new(Python, "ignored-error", Lost),
        new(Python, "commit-on-exit", Lost),
        new(CSharp, "at-least-once", null),
        new(Python, "unordered-retry", "record-reordered"),
        new(CSharp, "commit-first", Lost),
        new(Python, "crash-on-revoke", "program-exited"),
        new(CSharp, "no-acks", Lost),
        new(Python, "no-rewind", Lost, IsExactlyOnce: true),
        new(CSharp, "dead-worker", "program-stalled"),
        new(Python, "offsets-outside", Duplicated, IsExactlyOnce: true),
        new(CSharp, "output-outside", Duplicated, IsExactlyOnce: true),
    ];

    public string Name => $"{Language}-{Version}";

    public string[] Command =>
    [
        Path.Combine(
            Tree.Root, "docs/samples/Invoicing", Language == Python ? "invoicing.py" : "bin/Release/net10.0/Invoicing"),
        .. Anomaly is not null ? ["--bug", Version] : IsExactlyOnce ? [] : (string[])["--at-least-once"],
    ];

    /// <summary>Runs it with the default faults. The report and the output go into the folder.</summary>
    public async Task<Trial> TryAsync(int seed, string folder, IEnumerable<string> options, CancellationToken token)
    {
        string report = Path.Combine(folder, $"{Name}-{seed}");
        long started = Stopwatch.GetTimestamp();
        using LaunchedProcess exec = new(
            [
                Tree.Broker, "chaos", "exec", "--input", "orders", "--output", "invoices", "--id", "json:id",
                .. IsExactlyOnce ? [] : (string[])["--allow", "duplicates"],
                "--seed", $"{seed}", "--report", report, .. options, "--", .. Command,
            ],
            $"{report}.log");
        int code = await exec.Exited.WaitAsync(token);
        string verdict = Path.Combine(report, "verdict.json");
        string[] findings = !File.Exists(verdict) ? [] :
        [
            .. from finding in JsonNode.Parse(await File.ReadAllTextAsync(verdict, token))!["findings"]!.AsArray()
               where finding["allowed"] is null
               select $"{finding["name"]}",
        ];
        bool isRight = Anomaly is null ? code == 0 : code == 1 && findings.Contains(Anomaly);
        return new Trial(
            this, isRight, Stopwatch.GetElapsedTime(started), string.Join(", ", [$"exit code {code}", .. findings]));
    }
}

/// <param name="IsRight">Whether the bug was found, or the correct version passed.</param>
internal sealed record Trial(SampleService Service, bool IsRight, TimeSpan Time, string Result);
