using System.CommandLine;
using Broker.Chaos.Clusters;
using Broker.Chaos.Commands;
using Broker.Chaos.Faults;
using Broker.Chaos.Harness.Production;
using Broker.Chaos.Harness.Soak;
using Broker.Chaos.Harness.Soak.Resources;
using Broker.Chaos.Network;
using Broker.Chaos.Reports;
using Broker.Chaos.Runs;
using Broker.Chaos.Scenarios;
using Broker.Model;

namespace Broker.Chaos.Harness.Commands;

/// <summary><c>scripts/chaos soak</c></summary>
internal sealed class SoakCommand : Command
{
    private const int DefaultRate = 5;

    private readonly Option<TimeSpan?> _time = Duration.Option("How long to inject faults [default: 30m]", "--time");
    private readonly Option<int?> _seed = new("--seed") { Description = "The fault schedule's seed [default: random]" };
    private readonly Option<string> _report = new("--report") { Description = "The report folder" };

    private readonly Option<string[]> _faults = new("--faults")
    {
        Description = $"The faults to inject, or none [default: {string.Join(',', SoakCluster.Faults)}]",
        CustomParser = result => FaultNames.Parse(result, hasProgram: false),
    };

    private readonly Option<int> _rate = new("--rate")
    {
        Description = "The most operations per second of each client",
        DefaultValueFactory = _ => DefaultRate,
    };

    private readonly Option<FileInfo> _release = new Option<FileInfo>("--upgrade-from")
    {
        Description = "Start on this release or executable, and upgrade under load",
    }.AcceptExistingOnly();

    private readonly Option<bool> _cgroup = new("--cgroup")
    {
        Description = $"Limit each broker to {ProductionCluster.MemoryLimit >> 20} MiB with a cgroup; needs root",
    };

    public SoakCommand()
        : base("soak", "Run all features at once under mixed faults, and check that resource use stays flat")
    {
        foreach (Option option in new Option[] { _time, _faults, _release, _rate, _cgroup, _seed, _report })
            Options.Add(option);
        SetAction(RunAsync);
    }

    private async Task<int> RunAsync(ParseResult parsed, CancellationToken token)
    {
        string[] faults = parsed.GetResult(_faults) is null ? [.. SoakCluster.Faults] : parsed.GetValue(_faults)!;
        if (faults.Except(SoakCluster.Faults).FirstOrDefault() is { } other)
            throw new ClusterException($"a soak run has no '{other}'; use {string.Join(", ", SoakCluster.Faults)}");
        if (parsed.GetValue(_rate) is not (>= 1 and <= 1000 and var rate))
            throw new ClusterException("--rate: use 1 to 1000 operations per second");

        int seed = parsed.GetValue(_seed) ?? Random.Shared.Next(1, 1_000_000);
        string folder = Path.GetFullPath(parsed.GetValue(_report) ?? Tree.NewReportFolder(Name));
        string[] words =
        [
            "scripts/chaos", .. parsed.Tokens.Select(each => each.Value),
            .. parsed.GetValue(_seed) is null ? ["--seed", $"{seed}"] : Array.Empty<string>(),
        ];
        RunOptions options = new()
        {
            Workload = Name,
            Faults = [.. faults],
            Time = parsed.GetValue(_time) ?? TimeSpan.FromMinutes(30),
            Seed = seed,
            Clients = 1,
            Rate = rate,
            Nodes = ProductionCluster.Brokers,
            Network = Sandbox.IsThere ? Requirements.Namespaces : Requirements.Proxy,
            Broker = [Tree.Broker],
            Command = string.Join(' ', words.Select(Shell.Quote)),
        };
        await Requirements.CheckAsync(options.AllFaults, options.Network);

        Progress progress = new(Console.Out, !Console.IsOutputRedirected) { LogInterval = TimeSpan.FromSeconds(30) };
        using MemoryCgroups? cgroups = parsed.GetValue(_cgroup) ? MemoryCgroups.Find() : null;
        SoakRun run = new(options, parsed.GetValue(_release)?.FullName, cgroups, folder, progress);
        Report report = await run.PlayAsync(token);
        Console.WriteLine(await File.ReadAllTextAsync(Path.Combine(folder, SoakReport.SummaryName), token));
        Console.WriteLine($"report: {Path.Combine(folder, ReportFolder.PageName)}");
        return report.ExitCode;
    }
}
