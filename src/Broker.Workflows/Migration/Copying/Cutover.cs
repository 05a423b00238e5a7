using Broker.Client;
using Broker.Model;
using Broker.Protocol;
using Broker.Protocol.Admin.Copying;
using Broker.Workflows.Migration.Groups;
using Broker.Workflows.Setup;

namespace Broker.Workflows.Migration.Copying;

/// <summary>
/// Checks that the source is no longer in use and that the copy is complete, moves the groups, and opens the topics.
/// Nothing changes until two observations, before and after the wait, have found no problem.
/// A last one finds what has changed meanwhile.
/// </summary>
internal sealed class Cutover(ClusterPair clusters)
{
    public const string DeletedInSource =
        "the source no longer lists it; delete it in the target, or keep it with 'broker migrate cancel --keep-data'";

    private readonly CopyRequests _requests = new(clusters.Target.Client, clusters.Token);
    private readonly CopyCompletion _copy = new(clusters);

    /// <summary>When the source's ends and offsets were read. The other checks count towards the quiet time.</summary>
    private long _readAt;

    /// <summary>How long the source must have had no write and no commit.</summary>
    public TimeSpan QuietTime { get; init; }

    /// <summary>How long it waits for the copy to catch up.</summary>
    public TimeSpan Timeout { get; init; }

    public bool IsDryRun { get; init; }

    public bool KeepsTargetConfigs { get; init; }

    /// <summary>The groups that are neither checked nor moved.</summary>
    public string[] Skipped { get; init; } = [];

    public bool AllowsInexact { get; init; }

    /// <inheritdoc cref="OffsetMigration.Rewinds"/>
    public bool Rewinds { get; init; }

    public Findings Findings { get; private set; } = new();

    /// <summary>The topics that this run has opened, or would open.</summary>
    public List<string> Opened { get; } = [];

    public List<string> OpenedEarlier { get; } = [];

    /// <summary>The groups that this run has set, or would set.</summary>
    public List<GroupMove> Groups { get; } = [];

    public async Task RunAsync()
    {
        await clusters.CheckAsync();
        (CutoverTopics topics, Dictionary<TopicPartition, long> ends, OffsetMigration? before) =
            await ObserveAsync(clusters, isFinal: false);
        OpenedEarlier.AddRange(topics.Opened.Select(each => each.Topic));
        await CheckReturnedAsync(clusters, topics.Opened);
        if (before is null)
            return;

        // A refusal lists all problems, so that a rehearsal beside running clients finds the lasting ones too.
        if (Findings.Problems is [] || IsDryRun)
        {
            TimeSpan left = QuietTime - clusters.Clock.GetElapsedTime(_readAt);
            await Task.Delay(left > TimeSpan.Zero ? left : TimeSpan.Zero, clusters.Clock, clusters.Token);
            CheckQuiet(ends, await ReadEndsAsync(topics.Closed));
        }

        TimeSpan timeout = Findings.Problems is [] ? Timeout : TimeSpan.Zero;
        Findings.Problems.AddRange(await _copy.AwaitAsync(topics.Closed, timeout));
        if (Findings.Problems is not [])
            return;

        (topics, Dictionary<TopicPartition, long> later, OffsetMigration? groups) =
            await ObserveAsync(clusters.Reread(), isFinal: true);
        CheckQuiet(ends, later);
        var positions = before.Groups.ToDictionary(each => each.Listing.Id, each => each.Positions);
        Findings.Problems.AddRange(
            from moved in groups?.Groups ?? []
            where positions.GetValueOrDefault(moved.Listing.Id)?.SequenceEqual(moved.Positions) != true
            select $"group '{moved.Listing.Id}': its offsets are still changing in the source; stop its consumers");
        if (groups is null || Findings.Problems is not [])
            return;

        Groups.AddRange(groups.Groups);
        Findings.Notes.AddRange(
            Groups.SelectMany(at => at.Notes.Concat(at.Inexact), (at, note) => $"group '{at.Listing.Id}': {note}"));
        if (IsDryRun)
            Opened.AddRange(topics.Closed.Select(each => each.Topic));
        else
            await OpenAsync(topics, groups, ends);
    }

    private async Task OpenAsync(CutoverTopics topics, OffsetMigration groups, Dictionary<TopicPartition, long> ends)
    {
        await _copy.MoveLogStartsAsync();
        await groups.CommitAsync();

        // While the topics are closed, the copy can still take a late record along.
        CheckQuiet(ends, await ReadEndsAsync(topics.Closed));
        if (Findings.Problems is not [])
            return;
        ILookup<string, long> byTopic = ends.ToLookup(each => each.Key.Topic, each => each.Value);
        ILookup<string, int> epochs = _copy.SourceEpochs;
        CopyState[] copies =
        [
            .. topics.Closed.Select(each => each with
            {
                CutoverEnd = byTopic[each.Topic].Sum(),
                SourceEpoch = epochs[each.Topic].Append(0).Max(),
            }),
        ];
        Dictionary<string, string> refusals = await _requests.ChangeAsync(CopyAction.CutOver, copies);
        Findings.Problems.AddRange(refusals.Select(each => $"topic '{each.Key}': {each.Value}"));
        Opened.AddRange(copies.Select(each => each.Topic).Except(refusals.Keys));

        await ObserveOpenedAsync(Array.FindAll(copies, each => !refusals.ContainsKey(each.Topic)), ends);
    }

    /// <summary>Finds what has changed between the last check and the opening.</summary>
    private async Task ObserveOpenedAsync(CopyState[] opened, Dictionary<TopicPartition, long> ends)
    {
        ClusterPair now = clusters.Reread();
        CutoverTopics topics = await PlanAsync(now);
        Findings.Problems.AddRange([.. await SourceVisibility.CheckAsync(now), .. topics.Problems]);
        opened = [.. opened.IntersectBy(topics.Opened.Select(each => each.Topic), each => each.Topic)];
        if (opened is [])
            return;

        Dictionary<TopicPartition, long> later = await CheckReturnedAsync(now, opened);
        Findings.Problems.AddRange(later.Keys.Except(ends.Keys).Select(added =>
            $"{added} was added in the source during the cutover; add it in the target"));
        if (KeepsTargetConfigs)
            return;

        TopicSelection part = now.Selection.Only(opened.Select(each => each.Topic));
        Findings found = await CompareSetupAsync(now with { Selection = part }, Groups);
        Findings.Problems.AddRange(found.Problems.Select(each => $"changed during the cutover: {each}"));
    }

    private async Task<CutoverTopics> PlanAsync(ClusterPair now) => CutoverTopics.Plan(
        now.Selection, await now.Source.IdAsync(), await now.Source.TopicsAsync(), await now.Target.TopicsAsync(),
        await _requests.ListAsync());

    /// <summary>Replaces the findings with those of one reading of both clusters.</summary>
    /// <returns>No groups if no topic is left to open.</returns>
    private async Task<(CutoverTopics Topics, Dictionary<TopicPartition, long> Ends, OffsetMigration? Groups)>
        ObserveAsync(ClusterPair now, bool isFinal)
    {
        CutoverTopics topics = await PlanAsync(now);
        Findings = new();
        Findings.Notes.AddRange(await now.DescribeExcludedAsync());
        Findings.Problems.AddRange([.. await SourceVisibility.CheckAsync(now), .. topics.Problems]);
        if (topics.Closed is [])
            return (topics, [], null);

        Findings.Problems.AddRange(await CutoverForecast.CheckLevelAsync(now.Target));
        ClusterPair part = now with { Selection = now.Selection.Only(topics.Closed.Select(each => each.Topic)) };
        Dictionary<TopicPartition, long>? first = isFinal ? null : await ReadEndsAsync(topics.Closed);
        OffsetMigration groups = await ReadGroupsAsync(part, topics, isFinal);
        Findings setup = await CompareSetupAsync(part, groups.Groups);
        Findings.Notes.AddRange(setup.Notes);
        if (KeepsTargetConfigs)
            Findings.Notes.AddRange(setup.Problems);
        else
            Findings.Problems.AddRange(setup.Problems.Select(each => $"{each}, or add --keep-target-configs"));
        return (topics, first ?? await ReadEndsAsync(topics.Closed), groups);
    }

    // An opened topic applies its retention and its ACLs at once, so a difference could delete what the source keeps,
    // or grant what the source has revoked.
    private async Task<Findings> CompareSetupAsync(ClusterPair part, List<GroupMove> groups)
    {
        part = part with { Selection = part.Selection.WithReaders(groups.Select(each => each.Listing.Id)) };
        Findings found = new();
        SetupComparison rules = new(part, found)
        {
            ComparesPartitions = false,
            AcceptsMirrorPhase = false,
            Includes = ConcernsCopy,
            Remedy = KeepsTargetConfigs ? "" : "; run 'broker migrate plan', and apply its final.yaml"
                + (part.Selection.Prefixes is [] ? "" : " (it has only the groups with your prefixes)"),
        };
        await rules.RunAsync(
        [
            ResourceKinds.Topics, ResourceKinds.Queues, ResourceKinds.Groups, ResourceKinds.Hosts,
            ResourceKinds.Exchanges, ResourceKinds.Bindings, ResourceKinds.Policies, ResourceKinds.Protections,
            ResourceKinds.Users, ResourceKinds.Acls, ResourceKinds.Quotas,
        ]);
        return found;

        // A topic that was deleted and copied again has lost its bindings.
        bool ConcernsCopy(ResourceKind kind, Resource each) => kind != ResourceKinds.Bindings
            || ((each["topic"] ?? each["queue"]) is { } topic && part.Selection.Includes(topic));
    }

    private async Task<OffsetMigration> ReadGroupsAsync(ClusterPair part, CutoverTopics topics, bool isFinal)
    {
        OffsetMigration groups = new(part)
        {
            IsDryRun = true,
            Skipped = Skipped,
            AllowsInexact = AllowsInexact,
            Rewinds = Rewinds,
            FindsFirstCommits = isFinal,
        };
        await groups.RunWithSameOffsetsAsync([.. topics.Opened.Select(each => each.Topic)], topics.Pending);
        if (!isFinal)
        {
            _readAt = clusters.Clock.GetTimestamp();
            await CommitLimits.CheckPermissionsAsync(part.Target, groups.Groups);
            await CommitLimits.CheckMetadataAsync(part.Target, groups.Groups);
        }

        Findings.Problems.AddRange(
            from moved in groups.Groups
            where !groups.Accepts(moved)
            from problem in moved.Errors.Concat(moved.Inexact)
            select $"group '{moved.Listing.Id}': {problem}");
        return groups;
    }

    /// <summary>The source's high watermarks, also of partitions that are new.</summary>
    private async Task<Dictionary<TopicPartition, long>> ReadEndsAsync(IEnumerable<CopyState> copies)
    {
        ClusterRoutes source = await ClusterRoutes.ReadAsync(clusters.Source.Client, "source", clusters.Token);
        Dictionary<TopicPartition, long> ends = [];
        foreach (TopicPartition[] chunk in
            CopyCompletion.PartitionsOf(source, copies).Chunk(ClusterState.BatchSize))
        {
            var found = await clusters.Source.Client.Partitions.ListOffsetsAsync(
                chunk, StartPosition.Latest, token: clusters.Token);
            foreach ((TopicPartition partition, Offset end) in found)
                ends[partition] = end.Value;
        }

        return ends;
    }

    private void CheckQuiet(Dictionary<TopicPartition, long> before, Dictionary<TopicPartition, long> after) =>
        Findings.Problems.AddRange(after.Except(before).Select(each => each.Key.Topic).Distinct()
            .Select(topic => $"topic '{topic}' is still being written to in the source; stop its producers"));

    /// <summary>Returns the source's high watermarks.</summary>
    private async Task<Dictionary<TopicPartition, long>> CheckReturnedAsync(ClusterPair now, CopyState[] opened)
    {
        if (opened is [])
            return [];
        Findings.Problems.AddRange(await ReturnedClients.FindConsumersAsync(now, opened, Skipped));
        Dictionary<TopicPartition, long> ends = await ReadEndsAsync(opened);
        Findings.Problems.AddRange(await ReturnedClients.FindProducersAsync(now, opened, ends));
        return ends;
    }
}
