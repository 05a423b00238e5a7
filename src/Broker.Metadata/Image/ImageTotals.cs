using System.Collections.Immutable;
using Broker.Model;

namespace Broker.Metadata;

/// <summary>
/// Sums over all topics and groups. Each record updates them, so that a decision costs what it changes and not what
/// the cluster contains. They are derived, and never stored. Immutable.
/// </summary>
internal sealed record ImageTotals
{
    private static readonly ImageTotals Zero = new();

    private ImageTotals()
    {
    }

    public PlacementCounts Placements { get; private init; } = PlacementCounts.Empty;

    /// <summary>The partitions of all topics.</summary>
    public int Partitions { get; private init; }

    /// <summary>The partitions that are being reassigned.</summary>
    public int Reassignments { get; private init; }

    /// <summary>The <see cref="ImageSizes"/> of all topics, partitions and group configs.</summary>
    public long Bytes { get; private init; }

    /// <summary>
    /// The groups with configs whose dead letters may go to another topic than <c>GROUP.dlq</c>, in ordinal order.
    /// </summary>
    public ImmutableSortedSet<string> GroupsWithOtherDeadLetterTopic { get; private init; } =
        ImmutableSortedSet.Create<string>(StringComparer.Ordinal);

    /// <summary>For each topic, the groups whose configs name it as their dead-letter topic.</summary>
    internal ImmutableDictionary<string, ImmutableSortedSet<string>> GroupsByDeadLetterTopic { get; private init; } =
        ImmutableDictionary<string, ImmutableSortedSet<string>>.Empty;

    /// <summary>The topic names, compared as metric names are.</summary>
    internal ImmutableHashSet<string> Names { get; private init; } = ImmutableHashSet.Create(TopicNames.AsMetrics);

    /// <summary>The partitions that have two replicas, or had two before their current reassignment.</summary>
    internal int TwoReplicaPartitions { get; private init; }

    /// <summary>Null if no topic was created or given more partitions since the totals were last recounted.</summary>
    internal TopicChange? LastTopicChange { get; private init; }

    /// <summary>The topic names again, because a sorted dictionary cannot be read from a given key.</summary>
    private ImmutableSortedSet<string> SortedNames { get; init; } =
        ImmutableSortedSet.Create<string>(StringComparer.Ordinal);

    private ImmutableDictionary<string, int> PartitionsByTeam { get; init; } = ImmutableDictionary<string, int>.Empty;

    /// <summary>
    /// True only if no topic was created, deleted or given more partitions in between. False after a snapshot too.
    /// </summary>
    public bool HasSameTopicsAs(ImageTotals earlier) =>
        ReferenceEquals(Names, earlier.Names) && Partitions == earlier.Partitions;

    internal int PartitionsOf(Team team) => PartitionsByTeam.GetValueOrDefault(team.Prefix);

    /// <inheritdoc cref="ClusterImage.TopicsStartingWith"/>
    internal IEnumerable<string> TopicsStartingWith(string prefix)
    {
        int first = SortedNames.IndexOf(prefix);
        for (int i = first < 0 ? ~first : first;
            i < SortedNames.Count && SortedNames[i] is var name && name.StartsWith(prefix, StringComparison.Ordinal);
            i++)
        {
            yield return name;
        }
    }

    internal static ImageTotals Of(ClusterImage image) => image.GroupConfigs.Aggregate(
        image.Topics.Values.Aggregate(
            Zero.Add(image.Topics.Values.SelectMany(topic => topic.Partitions), 1),
            (totals, topic) => totals.AddWithoutPartitions(image, topic, 1)),
        (totals, group) => totals.Configure(group.Key, group.Value.Clear(), group.Value));

    /// <summary>The totals after a record. These must be the totals of <paramref name="before"/>.</summary>
    internal ImageTotals Apply(MetadataRecord record, ClusterImage before, ClusterImage after)
    {
        return record switch
        {
            TopicCreated created => Add(after, after.Topics[created.Name], 1).Note(created.Name),
            TopicDeleted deleted => Add(before, before.FindTopic(deleted.Topic)!, -1),
            PartitionsAdded added when after.FindTopic(added.Topic) is { } grown =>
                Add(grown.Partitions.Skip(added.First), 1).AddTo(after.TeamsOf(grown.Name), added.Partitions.Length)
                    .Note(grown.Name),
            TeamSet { Team: var team } when !before.Teams.ContainsKey(team.Prefix) => AddTo(
                [team],
                TopicsStartingWith(team.Prefix).Where(team.Contains).Sum(each => after.Topics[each].Partitions.Count)),
            TeamRemoved removed => this with { PartitionsByTeam = PartitionsByTeam.Remove(removed.Prefix) },
            PartitionsReassigned moves => Replace(moves.Partitions.Select(each => (each.Topic, each.Partition))),
            ReassignmentsFinished moves => Replace(moves.Partitions.Select(each => (each.Topic, each.Partition))),
            TopicConfigsChanged changed when before.FindTopic(changed.Topic) is { Name: var name } topic =>
                AddBytes(ImageSizes.OfTopic(name, changed.Configs) - ImageSizes.OfTopic(name, topic.Configs)),
            GroupConfigsChanged { Group: var id } changed => Configure(id, before.ConfigsOfGroup(id), changed.Configs),
            LeadershipReported or PartitionsPinned => this,
            _ => before.Topics == after.Topics && before.GroupConfigs == after.GroupConfigs ? this : Of(after),
        };

        ImageTotals Replace(IEnumerable<(TopicId Topic, int Index)> moved)
        {
            PartitionId[] ids = [.. moved.Distinct().Select(each => new PartitionId(each.Topic, each.Index))];
            return Add(ids.Select(before.FindPartition).OfType<PartitionImage>(), -1)
                .Add(ids.Select(after.FindPartition).OfType<PartitionImage>(), 1);
        }
    }

    private ImageTotals Note(string topic) => this with { LastTopicChange = new(topic, LastTopicChange) };

    private ImageTotals AddBytes(long bytes) => this with { Bytes = Bytes + bytes };

    private ImageTotals Configure(
        string group, ImmutableSortedDictionary<string, string> before, ImmutableSortedDictionary<string, string> after)
    {
        bool hasOther = after.TryGetValue(ShareConfigTable.DeadLetterTopic, out string? topic)
            ? topic != "" && topic != group + QueueConfigs.DeadLetterSuffix
            : !after.IsEmpty && SubscriptionConfigs.IsDurable(group);
        return AddBytes(ImageSizes.OfGroup(group, after) - ImageSizes.OfGroup(group, before)) with
        {
            GroupsWithOtherDeadLetterTopic =
                hasOther ? GroupsWithOtherDeadLetterTopic.Add(group) : GroupsWithOtherDeadLetterTopic.Remove(group),
            GroupsByDeadLetterTopic = Redirect(
                group, before.GetValueOrDefault(ShareConfigTable.DeadLetterTopic), topic),
        };
    }

    private ImmutableDictionary<string, ImmutableSortedSet<string>> Redirect(string group, string? from, string? to)
    {
        ImmutableDictionary<string, ImmutableSortedSet<string>> all = GroupsByDeadLetterTopic;
        if (from is not null && all.GetValueOrDefault(from)?.Remove(group) is { } others)
            all = others.IsEmpty ? all.Remove(from) : all.SetItem(from, others);
        return string.IsNullOrEmpty(to) ? all : all.SetItem(
            to, all.GetValueOrDefault(to)?.Add(group) ?? ImmutableSortedSet.Create(StringComparer.Ordinal, group));
    }

    private ImageTotals Add(ClusterImage image, TopicImage topic, int sign) =>
        Add(topic.Partitions, sign).AddWithoutPartitions(image, topic, sign);

    private ImageTotals AddWithoutPartitions(ClusterImage image, TopicImage topic, int sign)
    {
        ImageTotals sum = AddBytes(sign * ImageSizes.OfTopic(topic.Name, topic.Configs))
            .AddTo(image.TeamsOf(topic.Name), sign * topic.Partitions.Count);
        return sign > 0
            ? sum with { Names = Names.Add(topic.Name), SortedNames = SortedNames.Add(topic.Name) }
            : sum with { Names = Names.Remove(topic.Name), SortedNames = SortedNames.Remove(topic.Name) };
    }

    private ImageTotals AddTo(IEnumerable<Team> teams, int partitions)
    {
        ImmutableDictionary<string, int> counts = PartitionsByTeam;
        foreach (Team team in teams)
            counts = counts.SetItem(team.Prefix, PartitionsOf(team) + partitions);
        return counts == PartitionsByTeam ? this : this with { PartitionsByTeam = counts };
    }

    private ImageTotals Add(IEnumerable<PartitionImage> partitions, int sign)
    {
        PartitionImage[] all = [.. partitions];
        int added = sign * all.Length;
        return this with
        {
            Placements = Placements.Add(all, sign),
            Partitions = Partitions + added,
            Reassignments = Reassignments + (sign * all.Count(partition => partition.Reassignment is not null)),
            TwoReplicaPartitions = TwoReplicaPartitions + (sign * all.Count(each => each.Original.Length == 2)),
            Bytes = Bytes + ((long)added * ImageSizes.Entry),
        };
    }
}
