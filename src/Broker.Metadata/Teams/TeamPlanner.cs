using Broker.Model;

namespace Broker.Metadata;

/// <summary>Changes teams, and checks topics against their limits on partitions and replicas.</summary>
internal static class TeamPlanner
{
    internal const int MaxTeams = 1000;

    /// <summary>A limit may be below the usage. It then only stops growth.</summary>
    public static Plan Set(ClusterImage image, Team team)
    {
        Team? current = image.Teams.GetValueOrDefault(team.Prefix);
        if (FindProblem(image, team, current) is { } problem)
            return Plan.Refuse(RefusalReason.InvalidRequest, problem);
        return team == current ? Plan.Nothing : Plan.Of(new TeamSet(team));
    }

    public static Plan Remove(ClusterImage image, string prefix) =>
        image.Teams.ContainsKey(prefix) ? Plan.Of(new TeamRemoved(prefix)) : Plan.Nothing;

    /// <summary>The highest minimum among the topic's teams, or 1.</summary>
    public static int MinReplicationFactor(ClusterImage image, string topic) =>
        image.TeamsOf(topic).Max(team => team.MinReplicationFactor) ?? 1;

    internal static Refusal? CheckPartitions(ClusterImage image, string topic, int added)
    {
        foreach (Team team in image.TeamsOf(topic))
        {
            int used = image.Totals.PartitionsOf(team);
            if ((long)used + added > team.MaxPartitions)
            {
                return new(
                    RefusalReason.TeamLimit,
                    $"Topic '{topic}' would take team '{team.Prefix}' from {used} to {used + added} partitions, and "
                    + $"its limit is {team.MaxPartitions}. Dead-letter topics count too. Delete unused topics, or "
                    + $"raise the limit with `{Shell.Command($"broker team set {team.Prefix} --max-partitions N")}`.");
            }
        }

        return null;
    }

    internal static Refusal? CheckReplicas(ClusterImage image, string topic, int factor)
    {
        if (image.TeamsOf(topic).MaxBy(each => each.MinReplicationFactor) is not { MinReplicationFactor: { } min } team
            || factor >= min)
        {
            return null;
        }

        string remedy = image.FindTopic(topic) is null
            ? "Leave out the replication factor"
            : $"Run `{Shell.Command($"broker topic set-replication-factor {topic} {min}")}`";
        return new(
            RefusalReason.TeamLimit,
            $"Team '{team.Prefix}' has a minimum replication factor of {min}, so partitions of '{topic}' cannot have "
            + $"{factor}. {remedy}, or lower the minimum with "
            + $"`{Shell.Command($"broker team set {team.Prefix} --min-replication-factor N")}`.");
    }

    private static string? FindProblem(ClusterImage image, Team team, Team? current) => team switch
    {
        _ when TopicNames.Check(team.Prefix) is not null =>
            $"A team's prefix is the start of a topic name, such as 'billing.': 1 to {TopicNames.MaxLength} ASCII "
            + "letters, digits, '.', '_' or '-', without a wildcard.",
        { MaxPartitions: < 0 } or { MaxBytes: < 0 } => "A limit cannot be negative. For no limit, leave it out.",
        { MinReplicationFactor: < 1 } => "The minimum replication factor must be at least 1. For none, leave it out.",
        { MinReplicationFactor: { } min } when min > image.Brokers.Count && min != current?.MinReplicationFactor =>
            $"With a minimum replication factor of {min}, the team could create no topic on {image.Brokers.Count} "
            + "broker(s). Lower it, or add brokers first.",
        _ when current is null && image.Teams.Count >= MaxTeams =>
            $"A cluster has at most {MaxTeams} teams. Remove unused ones with 'broker team remove'.",
        _ => null,
    };
}
