using System.Globalization;
using System.Runtime.CompilerServices;
using Broker.Client;
using Broker.Model.Acls;
using Broker.Protocol.Admin.Protecting;
using Broker.Protocol.Admin.Teams;
using Broker.Workflows.Setup.Files;

namespace Broker.Workflows.Setup.Kinds;

/// <summary>
/// Team limits. They are raised before topics are created and lowered afterwards, because an exported team may already
/// exceed its limits.
/// </summary>
internal sealed class TeamKind() : ResourceKind("teams", "team")
{
    public const string MinReplicationFactor = "minReplicationFactor";

    private const string Prefix = "prefix";
    private const string MaxPartitions = "maxPartitions";
    private const string MaxBytes = "maxBytes";
    private const string AllowRestore = "allowRestore";

    /// <summary>The prefixes of the teams whose limits a plan raises. Every new topic looks them up.</summary>
    private static readonly ConditionalWeakTable<SetupPlan, HashSet<string>> Raised = [];

    public override Field[] Fields { get; } =
    [
        new(Prefix, FieldType.TopicName, "The start of the names of the team's topics.", FieldRole.Name),
        new(MaxPartitions, FieldType.Count(0), "The limit on the partitions of all its topics."),
        new(MaxBytes, FieldType.Size(0), "The limit on the stored bytes of all its topics."),
        new(MinReplicationFactor, FieldType.Count(1, short.MaxValue), "The fewest replicas of a new topic."),
        new(AllowRestore, FieldType.Flag, "Whether the team may restore its own topics."),
    ];

    public static bool RaisesLimitOf(SetupPlan plan, string topic) =>
        Raised.GetValue(plan, FindRaised) is { Count: > 0 } raised && StartsOf(topic).Any(raised.Contains);

    public static long MinimumFactorOf(SetupPlan plan, string topic) =>
        plan.Cluster.Declared(ResourceKinds.Teams) is { Count: > 0 } teams
        && plan.Options.Scope.Kinds.Contains(ResourceKinds.Teams)
            ? StartsOf(topic).Where(plan.Options.Scope.Includes)
                .Max(prefix => teams.GetValueOrDefault(prefix)?.Number(MinReplicationFactor)) ?? 1
            : 1;

    public override IEnumerable<Resource> Declare(Resource entry, Problems problems)
    {
        entry[AllowRestore] = entry[AllowRestore] == "true" ? "true" : null;
        return [entry];
    }

    public override async Task<IEnumerable<Resource>> ReadAsync(ClusterState cluster) =>
        (await cluster.Client.Teams.ListAsync(cluster.Token)).Select(team => Describe(team.Limits));

    public override async Task ValidateAsync(SetupPlan plan, List<Change> changes)
    {
        ClusterState cluster = plan.Cluster;
        ResourceKind[] stored = [ResourceKinds.Topics, ResourceKinds.Queues, ResourceKinds.DeclaredQueues];
        Change[] topics = [.. stored.SelectMany(plan.ChangesOf)];
        IReadOnlyList<TeamStatus> existing = topics is [] ? [] : await ListIfSupportedAsync(cluster);
        HashSet<string> prefixes =
            [.. changes.Select(each => each.Name), .. existing.Select(team => team.Limits.Prefix)];
        ILookup<string, Change> topicsOf = (
            from topic in prefixes.Count == 0 ? [] : topics
            from prefix in StartsOf(topic.Kind.ScopeName(topic.Subject)!).Where(prefixes.Contains)
            select (prefix, topic)).ToLookup(each => each.prefix, each => each.topic);
        await cluster.RequireAsync(AclOperation.Alter, changes);
        await cluster.ForEachAsync(changes.Where(change => change.Wanted is not null), async change =>
        {
            TeamLimits limits = LimitsOf(change.Subject);
            TeamStatus usage = await cluster.Client.Teams.ValidateAsync(limits, cluster.Token);
            change.Warnings.AddRange(
                Violations(usage, limits, topicsOf).Select(each => $"{each.Topic}: {each.Text}"));
            if (usage.Bytes > limits.MaxBytes || usage.Partitions > limits.MaxPartitions)
                change.Warnings.Add("the team already exceeds this limit, so it is refused until it deletes something");
        });
        Comparison.SplitRestrictions(changes, Restricts);

        // Dry runs check each request alone, and against the old limits.
        var raised = changes.Where(each => each.Stage == Stage.Preparations).ToDictionary(each => each.Name);
        foreach (TeamStatus team in existing)
        {
            TeamLimits limits = raised.TryGetValue(team.Limits.Prefix, out Change? raise) ? After(raise) : team.Limits;
            foreach ((Change topic, string text) in Violations(team, limits, topicsOf))
                topic.Error ??= text;
        }
    }

    public override Task ApplyAsync(SetupPlan plan, Change[] changes) => plan.Cluster.ForEachAsync(changes, change =>
        change.Wanted is null
            ? plan.Cluster.Client.Teams.RemoveAsync(change.Name, plan.Cluster.Token)
            : plan.Cluster.Client.Teams.SetAsync(After(change), plan.Cluster.Token));

    protected override ProposedChange? Propose(Change change) =>
        change.Current is null ? new(ProposedChange.Create, ProposedChange.Team, change.Name) : null;

    /// <summary>The prefixes of the teams that a topic would belong to.</summary>
    private static IEnumerable<string> StartsOf(string topic) =>
        Enumerable.Range(1, topic.Length).Select(length => topic[..length]);

    private static HashSet<string> FindRaised(SetupPlan plan) =>
    [
        .. plan.ChangesOf(ResourceKinds.Teams)
            .Where(team => team.Current is not null && !team.Differences.All(Restricts)).Select(team => team.Name),
    ];

    private static bool Restricts(Difference limit) => limit is { Key: not AllowRestore, To: { } to }
        && (limit.From is null || (limit.Key == MinReplicationFactor)
            == (long.Parse(to, CultureInfo.InvariantCulture) > long.Parse(limit.From, CultureInfo.InvariantCulture)));

    private static IEnumerable<(Change Topic, string Text)> Violations(
        TeamStatus usage, TeamLimits limits, ILookup<string, Change> topicsOf)
    {
        (long total, string team) = (usage.Partitions, $"team '{limits.Prefix}'");
        foreach (Change topic in topicsOf[limits.Prefix])
        {
            long added = topic.NewPartitions.Values.Sum(count => (long)count);
            if (added > 0 && (total += added) > limits.MaxPartitions)
                yield return (topic, $"{team} would have {total} partitions; its limit is {limits.MaxPartitions}");
            if (topic.Differs(TopicKind.ReplicationFactor)
                && topic.Subject.Number(TopicKind.ReplicationFactor) < limits.MinReplicationFactor)
            {
                yield return (topic, $"{team} needs a replicationFactor of {limits.MinReplicationFactor}");
            }
        }
    }

    private static async Task<IReadOnlyList<TeamStatus>> ListIfSupportedAsync(ClusterState cluster)
    {
        try
        {
            return await cluster.Client.Teams.ListAsync(cluster.Token);
        }
        catch (RequestException e) when (ClusterState.IsUnavailable(e))
        {
            return [];
        }
    }

    private static TeamLimits After(Change change)
    {
        Resource team = (change.Stage == Stage.Preparations ? change.Current! : change.Subject).Copy();
        change.Differences.ForEach(each => team[each.Key] = each.To);
        return LimitsOf(team);
    }

    private static TeamLimits LimitsOf(Resource team) => new(team.Name)
    {
        MaxPartitions = (int?)team.Number(MaxPartitions),
        MaxBytes = team.Number(MaxBytes),
        MinReplicationFactor = (int?)team.Number(MinReplicationFactor),
        AllowRestore = team[AllowRestore] == "true",
    };

    private static Resource Describe(TeamLimits limits) => new(limits.Prefix)
    {
        [Prefix] = limits.Prefix,
        [MaxPartitions] = limits.MaxPartitions?.ToString(CultureInfo.InvariantCulture),
        [MaxBytes] = limits.MaxBytes?.ToString(CultureInfo.InvariantCulture),
        [MinReplicationFactor] = limits.MinReplicationFactor?.ToString(CultureInfo.InvariantCulture),
        [AllowRestore] = limits.AllowRestore ? "true" : null,
    };
}
