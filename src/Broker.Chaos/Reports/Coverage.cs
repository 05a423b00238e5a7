using System.Collections.Immutable;
using Broker.Chaos.Checkers.Cluster;
using Broker.Chaos.Histories;
using Broker.Chaos.Scenarios;
using Broker.Chaos.Sweeps;

namespace Broker.Chaos.Reports;

/// <summary>The situations that a run did and did not put its subject in, counted from what was observed.</summary>
internal static class Coverage
{
    public const string Failover = "failover";

    private static readonly string[] PartialFaults =
    [
        "ring", "bridge", "one-way", "broken-link", "one-way-link", "blocked-dial", "blocked-port",
        PatternFault.FaultName,
    ];

    private static readonly string[] SlowLinkFaults =
        ["slow-connect", "distant", "latency", "slow-link", "loss", "saturated-link", "heavy-loss"];

    private static readonly string[] DiskFaults =
    [
        "slow-disk", "hung-disk", "hung-flush", "hung-read", "disk-full", "power", "wipe", "flip", "truncate",
        "corrupt-tail", "corrupt-metadata", "old-snapshot", "reattach", "slow-election",
    ];

    public static ImmutableArray<Exercise> Of(Report report) => !report.Facts.RequiresEffects ? [] :
    [
        .. report.Facts.IsDeployed ? OfDeployedCluster(report) : OfLocalCluster(report),
        .. report.Facts.Program is null ? OfWorkload(report.History) : [],
        .. report.Facts.Exercises ?? [],
    ];

    /// <summary>The sentence that qualifies a pass, if the run saw no failover.</summary>
    public static string? CaveatOf(Report report) =>
        report.Exercises.Any(each => each is { Name: Failover, Times: 0 })
        && report.Faults.All(fault => fault.Effects.IsEmpty)
            ? "No failover was observed, so this run says nothing about fault tolerance."
            : null;

    private static Exercise[] OfDeployedCluster(Report report) =>
    [
        new(
            Failover,
            Count(report.History, Functions.Failover),
            "stop a leader while it runs, or use --scenario; --require-failover enforces it"),
        new("replica out of sync", Count(report.History, Functions.LeftIsr), "keep a broker down for longer"),
    ];

    private static Exercise[] OfLocalCluster(Report report)
    {
        FaultWindow[] faults = [.. report.Faults.Where(fault => !fault.Effects.IsEmpty)];
        TimeSpan limit = report.Facts.Promises.Recovery ?? Objectives.PromisedRecovery;
        (TimeSpan From, TimeSpan To)[] healthy = [.. StalledOperation.HealthyMajorities(report.History)];
        int probed = report.History.With(name => name.StartsWith(Functions.Probe, StringComparison.Ordinal))
            .Count(probe => probe.Type == OperationType.Ok
                && Array.Exists(faults, fault => fault.From < probe.Time && probe.Time < fault.To));
        return
        [
            new(Failover, Count(report.History, Functions.Failover), "--faults kill --target leader"),
            new("broker restart", Count(report.History, Functions.Stopped), "--faults kill,restart"),
            new(
                "fault with a healthy majority",
                faults.Count(fault => Array.Exists(
                    healthy, each => each.From.TotalNanoseconds <= fault.From && fault.To <= each.To.TotalNanoseconds)),
                "--faults kill --target leader, with a replica more than min.insync.replicas"),
            new("network partition", Injected("isolate", "halves", "minority"), "--faults isolate"),
            new("partial network partition", Injected(PartialFaults), "--faults broken-link,blocked-port"),
            new("slow link", Injected(SlowLinkFaults), "--faults slow-connect,distant"),
            new("disk fault", Injected(DiskFaults), "--faults hung-disk,wipe"),
            new(
                "lasting fault",
                faults.Count(fault => (fault.To - fault.From) / 1e9 > limit.TotalSeconds),
                "--long-faults"),
            new("new client during a fault", probed, "--recovery 30s"),
        ];

        int Injected(params string[] names) => faults.Count(fault => names.Contains(fault.Name));
    }

    private static Exercise[] OfWorkload(History history) =>
    [
        new("consumer group", Count(history, Functions.Subscribe), "--workload group"),
        new("transaction", Count(history, Functions.Txn) + Count(history, Jobs.Process), "--workload bank"),
        new("queued job", Count(history, Jobs.Accept) + Count(history, Jobs.Process), "--workload share"),
    ];

    private static int Count(History history, string function) => history.Operations
        .OfKind(kind => kind.Function == function && (kind.IsNemesis || kind.Type == OperationType.Ok)).Count();
}
