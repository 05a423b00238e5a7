using System.Globalization;
using System.Text.Json.Nodes;
using Broker.Cli.Output;
using Broker.Client.Health;
using Broker.Model;

namespace Broker.Cli.Commands.Cluster;

/// <summary>Prints a health report. Its exit code is 1 for a failure, and 3 for a warning.</summary>
/// <param name="ignored">Conditions that do not affect the exit code.</param>
internal sealed class ClusterHealth(ClusterHealthReport report, string[] ignored)
{
    private const int Healthy = 0;
    private const int Failed = 1;
    private const int Warned = 3;

    private static readonly string[] Columns = ["PARTITION", "LEADER", "NOT IN SYNC", "DOWN", ""];
    private static readonly string[] LinkColumns = ["FROM", "TO", "STATE", "ROUND TRIP", "RELAY"];

    /// <summary>Only an operator can change what is left.</summary>
    public bool IsSettled => ExitCode != Failed || report.MetadataMismatch.Count > 0;

    public int ExitCode => ExitCodeOf(report.Findings);

    /// <summary>A watch is a step of a restart or restore, which a stalled queue must not hold up.</summary>
    public int WatchExitCode => ExitCodeOf(report.ServiceFindings);

    /// <param name="withLinks">Adds the table of links to the text. JSON always has them.</param>
    /// <param name="listsAll">Lists each partition in the text, however many there are.</param>
    public Result ToResult(bool withLinks, bool listsAll) => new(
        ForMachines(),
        new Block(() => PrintText(listsAll)),
        withLinks ? new TextTable(LinkColumns, report.Links.Select(Row)) : null);

    private int ExitCodeOf(IEnumerable<HealthProblem> findings) =>
        ClusterHealthReport.Highest(findings.Where(each => !ignored.Contains(each.Condition ?? ""))) switch
        {
            HealthSeverity.Error => Failed,
            HealthSeverity.Warning => Warned,
            _ => Healthy,
        };

    private JsonObject ForMachines() => new()
    {
        ["healthy"] = ExitCode == Healthy,
        ["down"] = report.Down.Select(broker => broker.Value).ToJson(),
        ["votersDown"] = report.VotersDown.Select(broker => broker.Value).ToJson(),
        ["votesLost"] = report.VotesLost.Select(broker => broker.Value).ToJson(),
        ["quorumSilent"] = report.QuorumSilent,
        ["quorumLost"] = report.QuorumLost,
        ["metadataMismatch"] = report.MetadataMismatch.Select(broker => broker.Value).ToJson(),
        ["silent"] = report.Silent.Select(
            broker => new JsonObject { ["broker"] = broker.Key.Value, ["why"] = broker.Value }).ToJson(),
        ["partitions"] = report.Partitions.Select(ForMachines).ToJson(),
        ["draining"] = report.Draining.Select(
            broker => JsonValue.Create(new Leaver(broker.Key.Value, broker.Value), JsonTypes.Default.Leaver)).ToJson(),
        ["level"] = report.Features?.Level,
        ["levelToFinalize"] = report.LevelToFinalize,
        ["failures"] = report.Failures.Select(ForMachines).ToJson(),
        ["warnings"] = report.Findings
            .Where(each => each is { Severity: not HealthSeverity.Error, Condition: not null })
            .Select(ForMachines).ToJson(),
        ["links"] = report.Links.Select(ForMachines).ToJson(),
    };

    private static JsonObject ForMachines(BrokerLink link) => new()
    {
        ["from"] = link.From.Value,
        ["to"] = link.To.Value,
        ["up"] = link.IsUp,
        ["roundTripMs"] = link.RoundTrip?.TotalMilliseconds,
        ["relay"] = link.Relay?.Value,
    };

    private static JsonObject ForMachines(HealthProblem problem) => new()
    {
        ["condition"] = problem.Condition,
        ["severity"] = problem.Severity.ToString().ToLowerInvariant(),
        ["broker"] = problem.Broker?.Value,
        ["topic"] = problem.Partition?.Topic,
        ["partition"] = problem.Partition?.Partition,
        ["cause"] = problem.Cause,
        ["remedy"] = problem.Remedy,
        ["resources"] = problem.Resources.Select(ForMachines).ToJson(),
    };

    private static JsonObject ForMachines(AffectedResource resource) => new()
    {
        ["type"] = resource.Type,
        ["name"] = resource.Name,
        ["partition"] = resource.Partition,
    };

    private static JsonObject ForMachines(PartitionHealth health) => new()
    {
        ["topic"] = health.Name.Topic,
        ["partition"] = health.Name.Partition,
        ["state"] = health.State,
        ["leader"] = health.Partition.Leader.Value,
        ["notInSync"] = health.NotInSync.Select(broker => broker.Value).ToJson(),
        ["down"] = health.Partition.Offline.Select(broker => broker.Value).ToJson(),
        ["behind"] = health.NotInSync.Where(broker => health.LagOf(broker) > 0).Select(
            broker => new JsonObject { ["broker"] = broker.Value, ["entries"] = health.LagOf(broker) }).ToJson(),
        ["quarantined"] = health.Faulty.Where(each => each.IsQuarantined).Select(each => each.Broker.Value).ToJson(),
        ["storageFull"] = health.Faulty.Where(each => each.IsStorageFull).Select(each => each.Broker.Value).ToJson(),
        ["rebuildObstacle"] = health.RebuildObstacle,
        ["retentionWaitsFor"] = health.RetentionWaitsFor?.Value,
    };

    private static string[] Row(PartitionHealth health) =>
    [
        $"{health.Name.Topic}/{health.Name.Partition}",
        health.Partition.Leader == BrokerId.None ? "none" : health.Partition.Leader.ToString(),
        string.Join(',', health.NotInSync),
        string.Join(',', health.Partition.Offline),
        string.Join("; ", health.Details()),
    ];

    private static string[] Row(BrokerLink link) =>
    [
        link.From.ToString(),
        link.To.ToString(),
        link.IsUp ? "up" : "down",
        link.RoundTrip?.TotalMilliseconds.ToString("0.00 'ms'", CultureInfo.InvariantCulture) ?? "",
        link.Relay?.ToString() ?? "",
    ];

    private void PrintText(bool listsAll)
    {
        foreach (HealthProblem problem in report.ClusterProblems())
            Console.WriteLine(problem);
        if (report.Partitions.Count > PartitionSummary.MaxRows && !listsAll)
            PartitionSummary.Print(report.Partitions);
        else if (report.Partitions.Count > 0)
            TextTable.Print(Columns, report.Partitions.Select(Row));
        else if (ExitCode == Healthy)
            Console.WriteLine("healthy: every partition has a leader, all replicas are in sync");
        else if (ExitCode == Warned)
            Console.WriteLine("not healthy: every partition has a leader and is in sync, but see the warnings");
        foreach (string condition in report.Partitions.Select(each => each.ToProblem().Condition).OfType<string>()
            .Distinct())
        {
            Console.WriteLine($"See `broker runbook {condition}`");
        }

        foreach (HealthProblem warning in report.Warnings)
            Console.WriteLine(warning);
    }
}
