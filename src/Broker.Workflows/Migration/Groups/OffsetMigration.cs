using Broker.Client;
using Broker.Client.Groups;
using Broker.Model;
using Broker.Workflows.Migration.Planning;
using Broker.Workflows.Migration.Records;
using Broker.Workflows.Setup;

namespace Broker.Workflows.Migration.Groups;

/// <summary>Sets the source's groups in the target. A group with a problem in any partition is left as it is.</summary>
internal sealed class OffsetMigration(ClusterPair clusters)
{
    /// <summary>The time that MirrorMaker gets to copy the state of a running Streams application.</summary>
    private static readonly TimeSpan CopyDelay = TimeSpan.FromSeconds(5);

    private ILookup<TopicPartition, (GroupListing Group, long Offset)>? _readers;

    /// <summary>Null unless this is a cutover.</summary>
    private HashSet<string>? _pending;

    private HashSet<string> _selected = [];

    /// <summary>Empty for all groups that have offsets in the selected topics.</summary>
    public string[] Names { get; init; } = [];

    /// <summary>Groups that are left out.</summary>
    public string[] Skipped { get; init; } = [];

    public bool IsDryRun { get; init; }

    public bool AllowsInexact { get; init; }

    /// <summary>Whether a group that is further ahead in the target is moved back.</summary>
    public bool Rewinds { get; init; }

    /// <summary>False saves a request that names every partition, for a reading that a later one replaces.</summary>
    public bool FindsFirstCommits { get; init; } = true;

    public List<GroupMove> Groups { get; } = [];

    /// <summary>Why <see cref="Groups"/> may be incomplete.</summary>
    public List<string> Problems { get; } = [];

    public bool IsComplete => Problems is [] && Groups.TrueForAll(Accepts);

    private bool IsCutover => _pending is not null;

    public bool Accepts(GroupMove group) => group.Errors is [] && (AllowsInexact || group.Inexact is []);

    public async Task RunAsync()
    {
        await clusters.CheckAsync();
        await RunAsync(TranslateAsync);
        ClusterPair now = clusters.Reread();
        Problems.AddRange(
            await (Names is [] ? SourceVisibility.CheckAsync(now) : SourceVisibility.CheckNamesAsync(now)));
        if (IsDryRun || AllowsInexact)
            return;

        // A group may have committed, or begun, while the others were set.
        var planned = Groups.ToDictionary(each => each.Listing.Id);
        Problems.AddRange(
            from found in await GroupPositions.SurveyAsync(now.Source, clusters.Selection.Includes, Skipped)
            where Names is [] || Names.Contains(found.Listing.Id)
            where !planned.TryGetValue(found.Listing.Id, out GroupMove? moved)
                || (moved.IsSet && (found.Errors is not [] || found.Positions.Except(moved.Positions).Any()))
            select $"group '{found.Listing.Id}': "
                + found.Errors.FirstOrDefault("it has committed in the source meanwhile; stop its consumers"));
    }

    /// <summary>For a cutover, which keeps the offsets and accepts no running group.</summary>
    /// <param name="moved">The topics that are not selected because they are cut over.</param>
    /// <param name="pending">The topics that are not selected, and are still being copied.</param>
    public Task RunWithSameOffsetsAsync(IReadOnlyCollection<string> moved, IReadOnlyCollection<string> pending)
    {
        _pending = [.. pending];
        return RunAsync((groups, allGroups) => KeepAsync(groups, allGroups, moved));
    }

    private async Task KeepAsync(GroupMove[] groups, IEnumerable<string> allGroups, IReadOnlyCollection<string> moved)
    {
        ILookup<string, TopicPartition> state = await StreamsStateAsync(allGroups);

        // A share group cannot start before its log.
        var starts = await clusters.Source.Client.Partitions.ListOffsetsAsync(
            groups.Where(each => each.IsShare).SelectMany(each => each.Positions, (_, at) => at.Partition).Distinct(),
            StartPosition.Earliest, token: clusters.Token);
        foreach (GroupMove group in groups)
        {
            foreach (GroupPosition position in group.Positions)
            {
                long start = group.IsShare ? starts[position.Partition].Value : 0;
                group.Translate(position, offset => new(Math.Max(offset, start)) { IsSameRecord = true });
            }

            group.Errors.AddRange(state[group.Listing.Id].Select(each => each.Topic).Distinct()
                .Where(topic => !clusters.Selection.Includes(topic) && !moved.Contains(topic))
                .Select(topic => $"topic '{topic}', which holds its state, is not selected"));
        }
    }

    /// <summary>Sets the groups that a dry run has accepted.</summary>
    public Task CommitAsync() =>
        ForEachAsync(Groups.Where(Accepts), group => group.CommitAsync(clusters.Target.Client, clusters.Token));

    private Task ForEachAsync(IEnumerable<GroupMove> groups, Func<GroupMove, Task> step) =>
        GroupPositions.ForEachAsync(groups, step, clusters.Token);

    /// <param name="translate">Gets the accepted groups, and the ids of all groups.</param>
    private async Task RunAsync(Func<GroupMove[], IEnumerable<string>, Task> translate)
    {
        Dictionary<string, GroupListing> listed = await GroupPositions.ListAsync(clusters.Source, "source");
        if (Names.FirstOrDefault(name => !listed.ContainsKey(name)) is { } unknown)
            throw new UsageException($"--group {unknown}: the source has no such group, or its user cannot see it");
        GroupMove[] all =
        [
            .. from listing in listed.Values
               where (Names is [] || Names.Contains(listing.Id)) && !Skipped.Contains(listing.Id)
               select new GroupMove(listing),
        ];
        _selected = [.. (await clusters.TopicsAsync()).Select(each => each.Name)];
        await ForEachAsync(
            all, group => group.TryAsync(async () => group.Positions = await ReadAsync(group.Listing, group.Notes)));
        foreach (GroupMove group in all.Where(each => each is { Positions: [], Errors: [] } && Names is not []))
            group.Errors.Add("it has no offsets in the selected topics");
        Groups.AddRange(all.Where(each => each is not { Positions: [], Errors: [] }));

        // A cutover reads the groups again itself, and reports a running group's other problems too.
        if (!IsCutover)
            Groups.ForEach(group => CheckStopped(group, listed));
        await translate([.. Groups.Where(Accepts)], listed.Keys);
        listed = IsCutover ? listed : await GroupPositions.ListAsync(clusters.Source, "source");
        GroupMove[] translated = [.. Groups.Where(Accepts)];
        Groups.ForEach(group => CheckStopped(group, listed));

        Dictionary<string, GroupListing> inTarget = await GroupPositions.ListAsync(clusters.Target, "target");
        Dictionary<string, TopicState> topics = await clusters.Target.TopicsAsync();
        ILookup<bool, GroupMove> isQueue =
            translated.ToLookup(group => topics.GetValueOrDefault(group.Listing.Id) is { Configs.IsQueue: true });
        await ForEachAsync(isQueue[false], TryFinishAsync);
        foreach (GroupMove queue in isQueue[true])
            await queue.TryAsync(() => CheckReadersAsync(queue, inTarget));
        await ForEachAsync(isQueue[true], TryFinishAsync);

        Task TryFinishAsync(GroupMove group) =>
            group.TryAsync(() => FinishAsync(group, inTarget.GetValueOrDefault(group.Listing.Id)));
    }

    private void CheckStopped(GroupMove group, Dictionary<string, GroupListing> listed)
    {
        const string Running = "it has members in the source; stop them, and wait until their sessions have expired";
        bool isRunning = listed.TryGetValue(group.Listing.Id, out var now) && GroupPositions.IsRunning(now);
        List<string> problems = IsCutover ? group.Errors : group.Inexact;
        if (isRunning && !problems.Contains(Running))
            problems.Add(Running);
    }

    private async Task<GroupPosition[]> ReadAsync(GroupListing group, List<string> notes)
    {
        Dictionary<string, TopicState> topics = await clusters.Source.TopicsAsync();
        bool isStable = !GroupPositions.IsRunning(group);
        if (FindsFirstCommits && isStable && group.ProtocolType != GroupPositions.Share)
            await GroupPositions.RequireNoPendingCommitAsync(clusters.Source, group, _selected.Contains);
        var isSelected = (await GroupPositions.ReadAsync(clusters.Source, group, isStable))
            .Where(each => each.Partition.Partition < topics.GetValueOrDefault(each.Partition.Topic)?.Partitions)
            .ToLookup(each => _selected.Contains(each.Partition.Topic));
        if (isSelected.Contains(true)
            && isSelected[false].FirstOrDefault(each => _pending?.Contains(each.Partition.Topic) == true) is { } split)
        {
            throw new IOException($"it also has offsets in topic '{split.Partition.Topic}', which is still being "
                + "copied; select that topic too, or add --skip-group");
        }

        notes.AddRange(isSelected[false].Select(each => $"topic '{each.Partition.Topic}' is not selected").Distinct());
        if (group.ProtocolType != GroupPositions.Share)
            return [.. isSelected[true]];

        // The source delivers an added partition from its start, but the target would not know that it was added.
        TopicPartition[] unread =
        [
            .. isSelected[true].Select(each => each.Partition.Topic).Distinct()
                .SelectMany(topic => Enumerable.Range(0, topics[topic].Partitions), (a, b) => new TopicPartition(a, b))
                .Except(isSelected[true].Select(each => each.Partition)),
        ];
        notes.AddRange(unread.Select(each => $"it has no offset in {each}, so it starts at the first record there"));
        return [.. isSelected[true], .. unread.Select(each => new GroupPosition(each, 0, ""))];
    }

    // A Streams application's offsets are right only together with all of its state. Of the applications "a" and "a-b",
    // the topic "a-b-store-changelog" belongs to the second.
    private async Task<ILookup<string, TopicPartition>> StreamsStateAsync(IEnumerable<string> allGroups) => (
        from topic in (await clusters.Source.TopicsAsync()).Values
        let owner = allGroups.Where(id => GroupPositions.IsStreamsTopic(id, topic.Name)).MaxBy(id => id.Length)
        where owner is not null
        from index in Enumerable.Range(0, topic.Partitions)
        select (Owner: owner, Partition: new TopicPartition(topic.Name, index)))
        .ToLookup(each => each.Owner, each => each.Partition);

    private async Task TranslateAsync(GroupMove[] groups, IEnumerable<string> allGroups)
    {
        ILookup<string, TopicPartition> state = await StreamsStateAsync(allGroups);
        var ends = await clusters.Source.Client.Partitions.ListOffsetsAsync(
            groups.SelectMany(group => state[group.Listing.Id]), StartPosition.Latest, token: clusters.Token);
        if (groups.Any(group => GroupPositions.IsRunning(group.Listing) && state.Contains(group.Listing.Id)))
            await Task.Delay(CopyDelay, clusters.Clock, clusters.Token);
        ILookup<TopicPartition, long> wanted = groups.SelectMany(group => group.Positions)
            .SelectMany(GroupMove.OffsetsIn, (position, offset) => (position.Partition, Offset: offset))
            .Concat(ends.Select(each => (Partition: each.Key, Offset: each.Value.Value)))
            .ToLookup(each => each.Partition, each => each.Offset);
        var results = await PartitionScan.RunAsync<Func<long, Translated>>(
            clusters, [.. wanted.Select(each => each.Key)], TranslateAllAsync, cause => _ => new(null, cause));
        foreach (GroupMove group in groups)
        {
            foreach (GroupPosition position in group.Positions)
                group.Translate(position, results[position.Partition]);

            // Offsets that are ahead of the state would lose updates, so no option allows them.
            bool isRunning = GroupPositions.IsRunning(group.Listing);
            group.Errors.AddRange(
                from partition in state[@group.Listing.Id]
                let end = results[partition](ends[partition].Value)
                where end.Problem is not null && (!isRunning || end.Offset is null || end.IsUncopied)
                select $"{partition}, which holds its state: {end.Problem}");
        }

        async Task<Func<long, Translated>> TranslateAllAsync(TopicPartition partition, LogPair pair)
        {
            Dictionary<long, Translated> found = await OffsetTranslation.RunAsync(pair, wanted[partition]);
            return offset => found[offset];
        }
    }

    /// <summary>A queue deletes its finished jobs, unless a group that has yet to read them has an offset.</summary>
    private async Task CheckReadersAsync(GroupMove queue, Dictionary<string, GroupListing> inTarget)
    {
        _readers ??= await GroupPositions.ReadersAsync(clusters.Source);
        foreach (string id in queue.Positions.SelectMany(at => _readers[at.Partition].Where(r => r.Offset < at.Offset))
            .Select(reader => reader.Group.Id).Except(Groups.Where(Accepts).Select(each => each.Listing.Id)).ToArray())
        {
            GroupPosition[] known = inTarget.TryGetValue(id, out GroupListing? listing)
                ? await GroupPositions.ReadAsync(clusters.Target, listing, isStable: false)
                : [];
            if (!known.Any(each => each.Partition.Topic == queue.Listing.Id))
                queue.Errors.Add($"the target would delete jobs that group '{id}' has not read; set that group first");
        }
    }

    private async Task FinishAsync(GroupMove group, GroupListing? inTarget)
    {
        // A consumer that assigns its own partitions commits without being a member.
        if (!IsCutover && group.Inexact is [] && !(await ReadAsync(group.Listing, [])).SequenceEqual(group.Positions))
            group.Inexact.Add("its offsets are still changing in the source; stop its consumers");
        if (inTarget is not null && await ConflictAsync(group, inTarget) is { } conflict)
            group.Errors.Add(conflict);
        if (Accepts(group) && !IsDryRun)
            await group.CommitAsync(clusters.Target.Client, clusters.Token);
    }

    private async Task<string?> ConflictAsync(GroupMove group, GroupListing inTarget)
    {
        if (GroupPositions.IsRunning(inTarget))
            return "it has members in the target";
        if (group.IsShare != (inTarget.ProtocolType == GroupPositions.Share))
            return "the target has a group of another type with this id; delete that one";
        Dictionary<string, TopicState> topics = await clusters.Target.TopicsAsync();
        if (!group.IsShare)
        {
            HashSet<string> names = [.. group.Offsets.Select(each => each.Partition.Topic)];
            await GroupPositions.RequireNoPendingCommitAsync(clusters.Target, inTarget, names.Contains);
        }

        GroupPosition[] positions = await GroupPositions.ReadAsync(clusters.Target, inTarget, isStable: true);
        if (IsCutover && !group.IsShare
            && positions.Where(at => clusters.Selection.Includes(at.Partition.Topic))
                .ExceptBy(group.Offsets.Select(at => at.Partition), at => at.Partition).FirstOrDefault() is { } own)
        {
            return $"{own.Partition}: only the target has an offset there; delete the group in the target";
        }

        foreach (var (now, moved) in
            positions.Join(group.Offsets, a => a.Partition, b => b.Partition, (a, b) => (a, b)))
        {
            bool hasBegun = now.Offset == moved.Target && now.Problem is not null && !AllowsInexact;
            if (!Rewinds && (now.Offset > moved.Target || hasBegun))
                return $"{now.Partition}: it has read past offset {moved.Target} in the target; --rewind moves it back";
            if (now.Offset < moved.Target && moved.SkipsUnmatched && !MirrorPhase.Includes(topics[now.Partition.Topic]))
                return $"{now.Partition}: it would skip records that may be new; choose with `broker group reset`";
        }

        return null;
    }
}
