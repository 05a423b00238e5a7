using System.Globalization;
using System.Text.Json.Nodes;
using Broker.Cli.Output;
using Broker.Client.Health;
using Broker.Model;

namespace Broker.Cli.Commands.Cluster;

// Three levels, each with an exit code of its own, for scripts:
//   0 healthy
//   1 something is wrong: a broker that has replicas is down or silent, a partition lacks something, or nobody leads
//     the metadata group. Much of it passes by itself, and --watch waits for that
//   3 nothing is wrong with any partition, but a voter of the metadata group is down, and has no replicas that could be
//     waited for, or has not rejoined after losing its disk: the next one may be one too many. That needs an operator,
//     so --watch ends. (2 is a command line that makes no sense.)

/// <summary>Prints a health report.</summary>
/// <param name="ignored">Conditions that do not affect the exit code.</param>
internal sealed class ClusterHealth(ClusterHealthReport report, string[] ignored)
{
    private const int Healthy = 0;
    private const int Wrong = 1;
    private const int Warned = 3;

    private static readonly string[] Columns = ["PARTITION", "LEADER", "NOT IN SYNC", "DOWN", ""];
    private static readonly string[] LinkColumns = ["FROM", "TO", "STATE", "ROUND TRIP", "RELAY"];

    /// <summary>Only an operator can change what is left.</summary>
    public bool IsSettled => ExitCode != Wrong || report.MetadataMismatch.Count > 0;

    public int ExitCode => Severity switch
    {
        HealthSeverity.Error => Wrong,
        HealthSeverity.Warning => Warned,
        _ => Healthy,
    };

    private HealthSeverity Severity => report.Partitions.Count > 0
        ? report.Severity
        : report.ClusterProblems().Where(problem => !ignored.Contains(problem.Condition ?? ""))
            .Select(problem => problem.Severity).Append(HealthSeverity.Note).Max();

    /// <param name="withLinks">Adds the table of links to the text. JSON always has them.</param>
    /// <param name="listsAll">Lists each partition in the text, however many there are.</param>
    public Result ToResult(bool withLinks, bool listsAll) => new(
        ForMachines(),
        new Block(() => PrintText(listsAll)),
        withLinks ? new TextTable(LinkColumns, report.Links.Select(Row)) : null);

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
        ["warnings"] = report.Warnings.Select(ForMachines).ToJson(),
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
        ["broker"] = problem.Broker?.Value,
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
        if (ExitCode == Healthy)
            Console.WriteLine("healthy: every partition has a leader, all replicas are in sync");
        else if (ExitCode == Warned)
            Console.WriteLine("every partition has a leader, all replicas are in sync; see the warning");
        else if (report.Partitions.Count > PartitionSummary.MaxRows && !listsAll)
            PartitionSummary.Print(report.Partitions);
        else if (report.Partitions.Count > 0)
            TextTable.Print(Columns, report.Partitions.Select(Row));
        if (report.Partitions.Any(each => each.Partition.Leader == BrokerId.None))
            Console.WriteLine("For partitions without a leader, see `broker runbook offline-partitions`");
        foreach (HealthProblem warning in report.Warnings)
            Console.WriteLine(warning);
    }
}
