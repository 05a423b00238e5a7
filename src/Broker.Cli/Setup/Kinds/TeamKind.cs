using System.Globalization;
using Broker.Cli.Setup.Files;
using Broker.Client;
using Broker.Model.Acls;
using Broker.Protocol.Admin.Protecting;
using Broker.Protocol.Admin.Teams;

namespace Broker.Cli.Setup.Kinds;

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

    public override Field[] Fields { get; } =
    [
        new(Prefix, FieldType.TopicName, "The start of the names of the team's topics.", FieldRole.Name),
        new(MaxPartitions, FieldType.Count(0), "The limit on the partitions of all its topics."),
        new(MaxBytes, FieldType.Size(0), "The limit on the stored bytes of all its topics."),
        new(MinReplicationFactor, FieldType.Count(1, short.MaxValue), "The fewest replicas of a new topic."),
        new(AllowRestore, FieldType.Flag, "Whether the team may restore its own topics."),
    ];

    public static bool RaisesLimitOf(SetupPlan plan, string topic) => plan.ChangesOf(ResourceKinds.Teams)
        .Exists(team => team.Current is not null && Owns(team.Name, topic) && !team.Differences.All(Restricts));

    public static long MinimumFactorOf(SetupPlan plan, string topic) => plan.Wanted(ResourceKinds.Teams)
        .Where(team => Owns(team.Name, topic)).Max(team => team.Number(MinReplicationFactor)) ?? 1;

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
        await cluster.RequireAsync(AclOperation.Alter, changes);
        await cluster.ForEachAsync(changes.Where(change => change.Wanted is not null), async change =>
        {
            TeamLimits limits = LimitsOf(change.Subject);
            TeamStatus usage = await cluster.Client.Teams.ValidateAsync(limits, cluster.Token);
            change.Warnings.AddRange(Violations(usage, limits, topics).Select(each => $"{each.Topic}: {each.Text}"));
            if (usage.Bytes > limits.MaxBytes || usage.Partitions > limits.MaxPartitions)
                change.Warnings.Add("the team already exceeds this limit, so it is refused until it deletes something");
        });
        Comparison.SplitRestrictions(changes, Restricts);

        // Dry runs check each request alone, and against the old limits.
        foreach (TeamStatus team in topics is [] ? [] : await ListIfSupportedAsync(cluster))
        {
            Change? raised = changes.Find(each => each.Name == team.Limits.Prefix && each.Stage == Stage.Preparations);
            TeamLimits limits = raised is null ? team.Limits : After(raised);
            foreach ((Change topic, string text) in Violations(team, limits, topics))
                topic.Error ??= text;
        }
    }

    public override Task ApplyAsync(SetupPlan plan, Change[] changes) => plan.Cluster.ForEachAsync(changes, change =>
        change.Wanted is null
            ? plan.Cluster.Client.Teams.RemoveAsync(change.Name, plan.Cluster.Token)
            : plan.Cluster.Client.Teams.SetAsync(After(change), plan.Cluster.Token));

    protected override ProposedChange? Propose(Change change) =>
        change.Current is null ? new(ProposedChange.Create, ProposedChange.Team, change.Name) : null;

    private static bool Owns(string prefix, string topic) => topic.StartsWith(prefix, StringComparison.Ordinal);

    private static bool Restricts(Difference limit) => limit is { Key: not AllowRestore, To: { } to }
        && (limit.From is null || (limit.Key == MinReplicationFactor)
            == (long.Parse(to, CultureInfo.InvariantCulture) > long.Parse(limit.From, CultureInfo.InvariantCulture)));

    private static IEnumerable<(Change Topic, string Text)> Violations(
        TeamStatus usage, TeamLimits limits, Change[] topics)
    {
        (long total, string team) = (usage.Partitions, $"team '{limits.Prefix}'");
        foreach (Change topic in topics.Where(each => Owns(limits.Prefix, each.Kind.ScopeName(each.Subject)!)))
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
