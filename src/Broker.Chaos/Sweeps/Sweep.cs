using System.Diagnostics;
using Broker.Chaos.Clusters;
using Broker.Chaos.Faults;
using Broker.Chaos.Reports;
using Broker.Chaos.Runs;
using Broker.Chaos.Scenarios;
using Broker.Chaos.Workloads.Liveness;

namespace Broker.Chaos.Sweeps;

/// <summary>
/// Injects one link pattern after another. Each lasts beyond the cluster's timers and, if it leaves a healthy majority,
/// until every probe has succeeded after them. The cluster must then return to health.
/// </summary>
internal sealed class Sweep(RunOptions options, NodeCluster cluster, Nemesis nemesis, Probes probes, Progress progress)
{
    /// <summary>The time that the brokers get to act on an expired timer.</summary>
    private static readonly TimeSpan Margin = TimeSpan.FromSeconds(2);

    /// <summary>The usual time for the probes, the healing and the elections of one pattern.</summary>
    private static readonly TimeSpan UsualOverhead = TimeSpan.FromSeconds(2.5);

    private readonly SweepCluster _cluster = new(cluster);
    private readonly List<string> _failures = [];
    private readonly List<string> _failed = [];
    private readonly List<string> _untested = [];
    private bool _hasCheckedProgress;

    public IEnumerable<RunCheck> Checks =>
    [
        new("failed-pattern", "The cluster stalled under a link pattern, or did not recover", _failed.Count, _failures),
        new("untested-pattern", "A link pattern did not test what it should", _untested.Count, _untested)
        {
            IsError = true,
        },
    ];

    /// <summary>The probes check progress, so the workload only has to supply records for the other checkers.</summary>
    public static RunOptions DefaultsFrom(RunOptions defaults) => defaults with
    {
        Faults = [],
        Time = null,
        Rate = 20,
        Objectives = defaults.Objectives with { MaxRecovery = Objectives.PromisedRecovery },
    };

    /// <summary>Short timers, and a group coordinator and a transaction coordinator on each broker.</summary>
    public static Dictionary<string, string> SettingsFor(int brokers) => new()
    {
        [ClusterTimers.Session] = "2000",
        [ClusterTimers.RebuildDelay] = "2000",
        [ClusterTimers.ReplicaLag] = "2000",
        ["offsets.topic.num.partitions"] = $"{brokers}",
        ["transaction.state.log.num.partitions"] = $"{brokers}",
    };

    public static string Describe(RunOptions options) =>
        $"{options.Sweep.Length} {(options.Sweep.Length == 1 ? "pattern" : "patterns")} of at least "
        + $"{Text.Of(HoldOf(options))} each, {About((HoldOf(options) + UsualOverhead) * options.Sweep.Length)} in all";

    public async Task RunAsync(CancellationToken token)
    {
        progress.Say($"sweep: {Describe(options)}");
        long started = Stopwatch.GetTimestamp();
        foreach ((int index, LinkPattern pattern) in options.Sweep.Index())
        {
            (string result, bool hasHealed) = await TryAsync(pattern, token);
            int left = options.Sweep.Length - index - 1;
            TimeSpan each = Stopwatch.GetElapsedTime(started) / (index + 1);
            string remaining = left > 0 ? $"; {About(each * left)} left" : "";
            progress.Say($"pattern {index + 1} of {options.Sweep.Length}: {result}{remaining}");
            if (!hasHealed && left > 0)
            {
                _untested.Add($"the {left} patterns after {pattern.Name} were skipped: the cluster is unhealthy");
                break;
            }
        }

        if (!_hasCheckedProgress
            && options.Sweep.Any(pattern => pattern.Broken.Count > 0 && pattern.LeavesMajority(options.Nodes)))
        {
            _untested.Add("no pattern left enough healthy replicas to require progress; "
                + "check min.insync.replicas, the replication factors and --throughout");
        }

        if (_failed.Count > 0)
            _failures.Insert(0, $"repeat the failed patterns with --sweep {string.Join(',', _failed)}");
    }

    private static TimeSpan HoldOf(RunOptions options) => options.Timers.AfterLinkFault + Margin;

    private static string About(TimeSpan time) => $"about {Math.Max(1, Math.Round(time.TotalMinutes))} min";

    private async Task<(string Result, bool HasHealed)> TryAsync(LinkPattern pattern, CancellationToken token)
    {
        if (await _cluster.BalanceAsync(token) is { } unbalanced)
            _untested.Add($"{pattern.Name} began while {unbalanced}");

        PatternFault fault = new(pattern);
        string[] stalled = [];
        bool hasMajority = false;
        await nemesis.StrikeAsync(new Strike(fault, Aim.MetadataLeader, options.Seed, default, default), async () =>
        {
            hasMajority = nemesis.HasMajority;
            if (hasMajority)
                stalled = await probes.FindStalledAsync(HoldOf(options), token);
            else
                await Deadline.SleepAsync(HoldOf(options), token);
        });
        token.ThrowIfCancellationRequested();
        _hasCheckedProgress |= hasMajority && pattern.Broken.Count > 0;
        if (fault.Effect is null && pattern.Broken.Count > 0)
            _untested.Add($"{fault.Placed} blocked no traffic");

        List<string> problems = [.. DescribeStall(stalled, "although a majority was healthy")];
        string? unhealthy = await _cluster.WaitUntilHealthyAsync(token);
        stalled = unhealthy is null ? await probes.FindStalledAsync(TimeSpan.Zero, token) : [];
        problems.AddRange(DescribeStall(stalled, "after the links were healed"));
        if (unhealthy is not null)
            problems.Add($"{Text.Of(cluster.HealTimeout)} after the links were healed: {unhealthy}");
        if (problems.Count == 0)
            return ($"{fault.Placed} passed{(hasMajority ? "" : ", without a healthy majority")}", true);

        string failure = $"{fault.Placed} failed: {string.Join("; ", problems)}";
        _failed.Add(pattern.Name);
        _failures.Add(failure);
        return (failure, unhealthy is null && stalled.Length == 0);
    }

    private string[] DescribeStall(string[] kinds, string when) => kinds.Length == 0
        ? []
        : [$"{string.Join(", ", kinds)} stalled {when} (limit: {Text.Of(options.Objectives.MaxRecovery!.Value)})"];
}
