using Broker.Protocol.Admin.Teams;
using Broker.Server.Controller;
using Broker.Server.Health;

namespace Broker.Server.Monitoring.Teams;

/// <summary>Reports the teams' usage and limits as metrics and as health warnings.</summary>
internal sealed class TeamMonitor(IClusterView cluster, TeamUsage usage)
{
    private const int MaxNames = 10;
    private const string Reached = "team_limit_reached";
    private const string NearlyReached = "team_limit_nearly_reached";
    private const string BelowMinReplication = "team_below_min_replication";
    private const string Dropped = "team_messages_dropped";
    private const string Remedy = "Delete topics or records, or raise the limit with 'broker team set'.";

    private TeamStatus[] All => usage.Describe(cluster.Image.Teams.Values);

    public void Register(BrokerMeter meter, HealthConditions health)
    {
        Gauge("broker.team.partitions", null, "Partitions of each team.", team => team.Partitions);
        Gauge("broker.team.partitions.limit", null, "Partition limit of each team.", team => team.Limits.MaxPartitions);
        Gauge("broker.team.stored", "By", "Bytes that each team stores in the cluster.", team => team.Bytes);
        Gauge("broker.team.stored.limit", "By", "Limit on each team's stored bytes.", team => team.Limits.MaxBytes);
        meter.Counters(
            "broker.team.refused.batches", null, "Batches refused at a team's limit on stored bytes.",
            () => meter.By("team", cluster.Image.Teams.Values.Select(team => (team.Prefix, usage.RefusalsOf(team)))));
        meter.Counters(
            "broker.team.dropped.messages", null, "Messages from other teams' exchanges that a full team did not get.",
            () => meter.By(
                "team", cluster.Image.Teams.Values.Select(team => (team.Prefix, usage.Bytes.Of(team).Drops))));
        health.Add(Dropped, Severity.Warning, () => FindDrops().Count() is > 0 and int count
            ? $"{count} full team(s) missed messages from other teams' exchanges in the last 10 minutes. {Remedy}"
            : null);
        health.AddDetails(FindDrops);

        // Only the metadata leader warns, so that each warning appears once.
        foreach (string kind in (string[])[Reached, NearlyReached, BelowMinReplication])
        {
            health.Add(
                kind, Severity.Warning, canSee => cluster.Controller == cluster.Self ? Describe(kind, canSee) : null);
        }

        void Gauge(string name, string? unit, string description, Func<TeamStatus, long?> read) => meter.Gauges(
            name, unit, description,
            () => meter.By(
                "team", from team in All where read(team) is not null select (team.Limits.Prefix, read(team) ?? 0)));
    }

    /// <summary>The message of a team warning, on any broker. Null if it does not hold, or for another kind.</summary>
    public string? Describe(string kind, Func<string, bool> canSee) => kind switch
    {
        Reached => Describe("have reached a limit, and cannot grow", Remedy, team => Use(team, 1), canSee),
        NearlyReached => Describe(
            "use 80% or more of a limit", Remedy,
            team => Use(team, 0.8) is var near && near != Use(team, 1) ? near : null, canSee),
        BelowMinReplication => Describe(
            "have topics below their minimum replication factor",
            "Run 'broker topic set-replication-factor' for those topics.",
            team => team.TopicsBelowMinReplicationFactor is > 0 and var count ? $"{count} of {team.Topics}" : null,
            canSee),
        _ => null,
    };

    private static string? Use(TeamStatus team, double fraction) =>
        team.Bytes >= team.Limits.MaxBytes * fraction ? $"{team.Bytes} of {team.Limits.MaxBytes} bytes"
        : team.Partitions >= team.Limits.MaxPartitions * fraction
            ? $"{team.Partitions} of {team.Limits.MaxPartitions} partitions"
            : null;

    private IEnumerable<HealthDetail> FindDrops() => cluster.Image.Teams.Values.Where(usage.HasDroppedRecently).Select(
        team => new HealthDetail(Dropped, null, $"Team '{team.Prefix}' has missed {usage.Bytes.Of(team).Drops}"));

    private string? Describe(string state, string remedy, Func<TeamStatus, string?> detail, Func<string, bool> canSee)
    {
        // An empty team with a limit of 0 only reserves its prefix.
        TeamStatus[] teams = Array.FindAll(All, team => team.Topics > 0 && detail(team) is not null);
        string names = string.Join(", ", teams.Where(team => canSee(team.Limits.Prefix)).Take(MaxNames)
            .Select(team => $"'{team.Limits.Prefix}' ({detail(team)})"));
        return teams.Length == 0
            ? null
            : $"{teams.Length} team(s) {state}{(names == "" ? "" : ": ")}{names}. See 'broker team list'. {remedy}";
    }
}
