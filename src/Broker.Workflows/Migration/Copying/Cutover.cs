using System.Collections.Concurrent;
using Broker.Client;
using Broker.Client.Administration;
using Broker.Model;
using Broker.Protocol;
using Broker.Protocol.Admin.Copying;
using Broker.Protocol.Messages;
using Broker.Workflows.Migration.Groups;
using Broker.Workflows.Setup;

namespace Broker.Workflows.Migration.Copying;

/// <summary>
/// Checks that the source is no longer in use and that the copy is complete, moves the groups, and opens the topics. It
/// reads one batch per partition. Nothing changes until two observations, before and after the wait, have found no
/// problem. A last one finds the clients that have used the source meanwhile.
/// </summary>
internal sealed class Cutover(ClusterPair clusters)
{
    public const string DeletedInSource =
        "the source no longer lists it; delete it in the target, or keep it with 'broker migrate cancel --keep-data'";

    private readonly CopyRequests _requests = new(clusters.Target.Client, clusters.Token);

    /// <summary>The partitions whose copy is complete.</summary>
    private readonly ConcurrentDictionary<TopicPartition, LogEnds> _complete = new();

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

        await AwaitCopyAsync(topics.Closed, Findings.Problems is [] ? Timeout : TimeSpan.Zero);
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
        await MoveLogStartsAsync();
        await groups.CommitAsync();

        // While the topics are closed, the copy can still take a late record along.
        CheckQuiet(ends, await ReadEndsAsync(topics.Closed));
        if (Findings.Problems is not [])
            return;
        ILookup<string, long> byTopic = ends.ToLookup(each => each.Key.Topic, each => each.Value);
        ILookup<string, int> epochs = _complete.ToLookup(each => each.Key.Topic, each => each.Value.Source.Epoch);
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

        await CheckReturnedAsync(clusters.Reread(), Array.FindAll(copies, each => !refusals.ContainsKey(each.Topic)));
        Findings.Problems.AddRange(
            (await ClusterRoutes.ReadAsync(clusters.Source.Client, "source", clusters.Token)).Topics.Keys
            .Where(clusters.Selection.Includes).Except(copies.Concat(topics.Opened).Select(each => each.Topic))
            .Select(name => $"topic '{name}': {CutoverTopics.NotCopied}"));
    }

    /// <summary>Replaces the findings with those of one reading of both clusters.</summary>
    /// <returns>No groups if no topic is left to open.</returns>
    private async Task<(CutoverTopics Topics, Dictionary<TopicPartition, long> Ends, OffsetMigration? Groups)>
        ObserveAsync(ClusterPair now, bool isFinal)
    {
        CutoverTopics topics = CutoverTopics.Plan(
            now.Selection, await now.Source.IdAsync(), await now.Source.TopicsAsync(), await now.Target.TopicsAsync(),
            await _requests.ListAsync());
        Findings = new();
        Findings.Notes.AddRange(await now.DescribeExcludedAsync());
        Findings.Problems.AddRange([.. await SourceVisibility.CheckAsync(now), .. topics.Problems]);
        if (topics.Closed is [])
            return (topics, [], null);

        Findings.Problems.AddRange(await CutoverForecast.CheckLevelAsync(now));
        ClusterPair part = now with { Selection = now.Selection.Only(topics.Closed.Select(each => each.Topic)) };
        Dictionary<TopicPartition, long>? first = isFinal ? null : await ReadEndsAsync(topics.Closed);
        OffsetMigration groups = await ReadGroupsAsync(part, topics, isFinal);
        await CompareSetupAsync(
            part with { Selection = part.Selection.WithReaders(groups.Groups.Select(each => each.Listing.Id)) });
        return (topics, first ?? await ReadEndsAsync(topics.Closed), groups);
    }

    // An opened topic applies its retention and its ACLs at once, so a difference could delete what the source keeps,
    // or grant what the source has revoked.
    private async Task CompareSetupAsync(ClusterPair part)
    {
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
        Findings.Notes.AddRange(found.Notes);
        if (KeepsTargetConfigs)
            Findings.Notes.AddRange(found.Problems);
        else
            Findings.Problems.AddRange(found.Problems.Select(each => $"{each}, or add --keep-target-configs"));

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
        foreach (TopicPartition[] chunk in PartitionsOf(source, copies).Chunk(ClusterState.BatchSize))
        {
            var found = await clusters.Source.Client.Partitions.ListOffsetsAsync(
                chunk, StartPosition.Latest, token: clusters.Token);
            foreach ((TopicPartition partition, Offset end) in found)
                ends[partition] = end.Value;
        }

        return ends;
    }

    private static IEnumerable<TopicPartition> PartitionsOf(ClusterRoutes source, IEnumerable<CopyState> copies) =>
        copies.SelectMany(copy => source.Topics.TryGetValue(copy.Topic, out var topic)
            && topic.Id.Value == copy.SourceTopic
                ? topic.Partitions.Select(each => new TopicPartition(copy.Topic, each.PartitionIndex))
                : throw new IOException($"topic '{copy.Topic}' has just been deleted in the source; try again"));

    private void CheckQuiet(Dictionary<TopicPartition, long> before, Dictionary<TopicPartition, long> after) =>
        Findings.Problems.AddRange(after.Except(before).Select(each => each.Key.Topic).Distinct()
            .Select(topic => $"topic '{topic}' is still being written to in the source; stop its producers"));

    private async Task CheckReturnedAsync(ClusterPair now, CopyState[] opened)
    {
        if (opened is [])
            return;
        Findings.Problems.AddRange(await ReturnedClients.FindConsumersAsync(now, opened, Skipped));
        Findings.Problems.AddRange(await ReturnedClients.FindProducersAsync(now, opened, await ReadEndsAsync(opened)));
    }

    // Records that the source has deleted since the copy last ran must not return.
    private async Task MoveLogStartsAsync()
    {
        Dictionary<string, CopyState> copies = await _requests.ListAsync();
        foreach (var led in _complete.Values.Where(each => each.LogStart > 0)
            .GroupBy(each => (each.Target.Leader, copies.GetValueOrDefault(each.Target.Partition.Topic)?.Owner)))
        {
            CopyRecordsRequest request = new() { Owner = led.Key.Owner ?? 0, TimeoutMs = 20_000 };
            foreach (LogEnds ends in led)
                ends.Target.AddTo(request, ends.LogStart, RecordBytes.Empty);
            var response = await clusters.Target.Client.SendToBrokerAsync(led.Key.Leader, request, clusters.Token);
            if (response.Partitions.FirstOrDefault(each => each.ErrorCode != ErrorCode.None) is { } failed)
                throw new RequestException(failed.ErrorCode, "no topic was opened, so try again", failed.ErrorMessage);
        }
    }

    private async Task AwaitCopyAsync(CopyState[] copies, TimeSpan timeout)
    {
        CopyObstacle[] obstacles = [];
        await Waiting.UntilAsync(FindTransientAsync, timeout, Report, clusters.Clock, clusters.Token);
        Findings.Problems.AddRange(obstacles.Select(each => each.Message).Order(StringComparer.Ordinal));

        void Report(string line)
        {
            if (timeout > TimeSpan.Zero)
                clusters.Progress(line);
        }

        async Task<IEnumerable<string>> FindTransientAsync()
        {
            try
            {
                obstacles = await FindObstaclesAsync(copies);
            }
            catch (Exception e) when (CopyObstacle.Of(e) is { IsProblem: false } obstacle)
            {
                obstacles = [obstacle];
            }

            return obstacles.Any(each => each.IsProblem) ? [] : obstacles.Select(each => each.Message);
        }
    }

    private async Task<CopyObstacle[]> FindObstaclesAsync(CopyState[] copies)
    {
        const string Remedy = "see the output of 'broker migrate copy', which must be running";
        ClusterRoutes source = await ClusterRoutes.ReadAsync(clusters.Source.Client, "source", clusters.Token);
        ClusterRoutes target = await ClusterRoutes.ReadAsync(clusters.Target.Client, "target", clusters.Token);
        ConcurrentDictionary<TopicPartition, CopyObstacle> found = new();
        await clusters.ForEachAsync(
            PartitionsOf(source, copies).Except(_complete.Keys),
            async partition =>
            {
                try
                {
                    LogEnds ends = await TailCheck.RunAsync(source, target, partition);
                    if (ends.LastStable < ends.HighWatermark)
                        throw new IOException("the source has an open transaction; wait until it ends");
                    if (ends.Copied < ends.HighWatermark)
                        throw new IOException($"copied up to offset {ends.Copied} of {ends.HighWatermark}; {Remedy}");
                    _complete[partition] = ends;
                }
                catch (Exception e) when (CopyObstacle.Of(e) is { } obstacle)
                {
                    found[partition] = obstacle with { Message = $"{partition}: {obstacle.Message}" };
                }
            });

        // After the logs, because a copy sets the flag before it passes a gap.
        Dictionary<string, CopyState> states = await _requests.ListAsync();
        return
        [
            .. found.Values,
            .. from copy in copies
               where states.GetValueOrDefault(copy.Topic) is { NeedsKeyCheck: true }
               select new CopyObstacle($"topic '{copy.Topic}': its key check has not passed; {Remedy}", false),
        ];
    }
}
