using Broker.Protocol.Admin.Teams;
using Broker.Server.Controller;
using Broker.Server.Health;

namespace Broker.Server.Monitoring.Teams;

/// <summary>Reports the teams' usage and limits as metrics and as health warnings.</summary>
internal sealed class TeamMonitor(IClusterView cluster, TeamUsage usage)
{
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
        Add(
            "team_limit_reached", $"team(s) have reached a limit, and cannot grow. {Remedy}",
            () => Find(team => Use(team, 1)));
        Add(
            "team_limit_nearly_reached", $"team(s) use 80% or more of a limit. {Remedy}",
            () => Find(team => Use(team, 0.8) is var near && near != Use(team, 1) ? near : null));
        Add(
            "team_below_min_replication",
            "team(s) have topics below their minimum replication factor. Run 'broker topic set-replication-factor' for "
                + "those topics.",
            () => Find(team => team.TopicsBelowMinReplicationFactor is > 0 and var n ? $"{n} of {team.Topics}" : null));

        void Add(string kind, string message, Func<IEnumerable<Affected>> find) => health.Add(
            kind, Severity.Note, () => find().Count() is > 0 and int count ? $"{count} {message}" : null,
            (_, _) => find());

        void Gauge(string name, string? unit, string description, Func<TeamStatus, long?> read) => meter.Gauges(
            name, unit, description,
            () => meter.By(
                "team", from team in All where read(team) is not null select (team.Limits.Prefix, read(team) ?? 0)));
    }

    private static string? Use(TeamStatus team, double fraction) =>
        team.Bytes >= team.Limits.MaxBytes * fraction ? $"{team.Bytes} of {team.Limits.MaxBytes} bytes"
        : team.Partitions >= team.Limits.MaxPartitions * fraction
            ? $"{team.Partitions} of {team.Limits.MaxPartitions} partitions"
            : null;

    // Only the metadata leader warns, so that each warning appears once. An empty team with a limit of 0 only reserves
    // its prefix.
    private IEnumerable<Affected> Find(Func<TeamStatus, string?> problem) =>
        from team in cluster.Controller == cluster.Self ? All : []
        let note = team.Topics > 0 ? problem(team) : null
        where note is not null
        select new Affected(Affected.Team, team.Limits.Prefix, Note: note);
}
