using System.Collections.Concurrent;
using System.Diagnostics;
using Broker.Cli.Migration.Groups;
using Broker.Cli.Setup;
using Broker.Client;
using Broker.Client.Administration;
using Broker.Model;
using Broker.Protocol;
using Broker.Protocol.Admin.Copying;
using Broker.Protocol.Messages;

namespace Broker.Cli.Migration.Copying;

/// <summary>
/// Checks that the source is no longer in use and that the copy is complete, moves the groups, and opens the topics. It
/// reads one batch per partition. Nothing changes until every check has passed.
/// </summary>
internal sealed class Cutover(ClusterPair clusters, Func<ClusterPair, OffsetMigration> newGroups)
{
    public const string DeletedInSource =
        "the source no longer lists it; delete it in the target, or keep it with 'broker migrate cancel --keep-data'";

    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(500);

    private readonly CopyRequests _requests = new(clusters.Target.Client, clusters.Token);

    /// <summary>The partitions whose copy is complete.</summary>
    private readonly ConcurrentDictionary<TopicPartition, LogEnds> _complete = new();

    /// <summary>The running copies that are not selected.</summary>
    private string[] _pending = [];

    /// <summary>How long the source must have had no write and no commit.</summary>
    public TimeSpan QuietTime { get; init; }

    /// <summary>How long it waits for the copy to catch up.</summary>
    public TimeSpan Timeout { get; init; }

    public bool IsDryRun { get; init; }

    public bool KeepsTargetConfigs { get; init; }

    public Findings Findings { get; } = new();

    /// <summary>The topics that this run has opened, or would open.</summary>
    public List<string> Opened { get; } = [];

    public List<string> OpenedEarlier { get; } = [];

    public List<GroupMove> Groups { get; } = [];

    public async Task RunAsync()
    {
        Findings.Notes.AddRange(await clusters.DescribeDeniedAsync());
        Findings.Problems.AddRange(await clusters.CheckVisibilityAsync());
        CopyState[] all = await FindCopiesAsync();
        OpenedEarlier.AddRange(all.Where(each => each.CutoverEnd is not null).Select(each => each.Topic));
        await CheckLateWritesAsync(all.Where(each => each.CutoverEnd is not null));
        CopyState[] copies = Array.FindAll(all, each => each.CutoverEnd is null);
        if (copies is [])
            return;

        ClusterPair part = clusters with { Selection = clusters.Selection.Only(copies.Select(each => each.Topic)) };
        long began = Stopwatch.GetTimestamp();
        Dictionary<TopicPartition, long> ends = await ReadEndsAsync(copies);
        OffsetMigration before = await ReadGroupsAsync(part);
        await CompareSetupAsync(
            part with { Selection = part.Selection.WithReaders(before.Groups.Select(each => each.Listing.Id)) });
        if (Findings.Problems is not [])
            return;

        await Task.Delay(
            TimeSpan.FromTicks(Math.Max(0, (QuietTime - Stopwatch.GetElapsedTime(began)).Ticks)), clusters.Token);
        if (!await IsQuietAsync(copies, ends) || !await AwaitCopyAsync(copies))
            return;
        OffsetMigration groups = await ReadGroupsAsync(part.Reread());
        Findings.Problems.AddRange(
            from moved in groups.Groups
            where before.Groups.Find(each => each.Listing.Id == moved.Listing.Id)?.Positions
                .SequenceEqual(moved.Positions) != true
            select $"group '{moved.Listing.Id}': its offsets are still changing in the source; stop its consumers");
        if (!await IsQuietAsync(copies, ends))
            return;

        Groups.AddRange(groups.Groups);
        Findings.Notes.AddRange(
            Groups.SelectMany(at => at.Notes.Concat(at.Inexact), (at, note) => $"group '{at.Listing.Id}': {note}"));
        if (IsDryRun)
        {
            Opened.AddRange(copies.Select(each => each.Topic));
            return;
        }

        await MoveLogStartsAsync();
        await groups.CommitAsync();
        ILookup<string, long> byTopic = ends.ToLookup(each => each.Key.Topic, each => each.Value);
        copies = Array.ConvertAll(copies, each => each with { CutoverEnd = byTopic[each.Topic].Sum() });
        Dictionary<string, string> refusals = await _requests.ChangeAsync(CopyAction.CutOver, copies);
        Findings.Problems.AddRange(refusals.Select(each => $"topic '{each.Key}': {each.Value}"));
        Opened.AddRange(copies.Select(each => each.Topic).Except(refusals.Keys));
        await CheckLateWritesAsync(copies.Where(each => !refusals.ContainsKey(each.Topic)));
    }

    private async Task<CopyState[]> FindCopiesAsync()
    {
        Dictionary<string, CopyState> copies = await _requests.ListAsync();
        var (sources, targets) = (await clusters.Source.TopicsAsync(), await clusters.Target.TopicsAsync());
        string cluster = await clusters.Source.IdAsync();
        string[] running =
            [.. copies.Values.Where(at => at.SourceCluster == cluster && at.CutoverEnd is null).Select(at => at.Topic)];
        _pending = Array.FindAll(running, name => !clusters.Selection.Includes(name));
        List<CopyState> found = [];
        foreach (string name in
            sources.Keys.Union(running).Where(clusters.Selection.Includes).Order(StringComparer.Ordinal))
        {
            var (copy, source) = (copies.GetValueOrDefault(name), sources.GetValueOrDefault(name));
            int partitions = targets.GetValueOrDefault(name)?.Partitions ?? 0;
            string? problem = source is null ? DeletedInSource
                : copy?.SourceCluster != cluster
                    ? "it is not being copied from this source; run 'broker migrate copy', or --exclude it"
                : copy.SourceTopic != source.Id.Value
                    ? "it was deleted and created again in the source, and the target has the earlier topic"
                : copy.CutoverEnd is null && partitions > source.Partitions
                    ? TopicClaims.TooManyPartitions(partitions, source.Partitions)
                : null;
            if (problem is null)
                found.Add(copy!);
            else
                Findings.Problems.Add($"topic '{name}': {problem}");
        }

        return [.. found];
    }

    // An opened topic applies its retention at once, so a difference could delete what the source keeps.
    private async Task CompareSetupAsync(ClusterPair part)
    {
        Findings topics = new(), access = new();
        SetupComparison rules =
            new(part, topics) { ComparesPartitions = false, AcceptsMirrorPhase = false, Includes = ConcernsCopy };
        await rules.RunAsync(
        [
            ResourceKinds.Topics, ResourceKinds.Queues, ResourceKinds.Groups, ResourceKinds.Hosts,
            ResourceKinds.Exchanges, ResourceKinds.Bindings, ResourceKinds.Policies, ResourceKinds.Protections,
        ]);
        await new SetupComparison(part, access).RunAsync([ResourceKinds.Users, ResourceKinds.Acls]);
        const string Remedy = "run 'broker migrate plan', and apply its final.yaml";
        string remedy = Remedy + (part.Selection.Prefixes is [] ? "" : " (it has only the groups with your prefixes)");
        if (KeepsTargetConfigs)
            Findings.Notes.AddRange(topics.Problems);
        else
            Findings.Problems.AddRange(topics.Problems.Select(at => $"{at}; {remedy}, or add --keep-target-configs"));
        if (access.Problems is [var first, ..])
        {
            Findings.Notes.Add($"users and ACLs have {CountText.Of(access.Problems.Count, "difference")}, such as "
                + $"{first}; {Remedy}");
        }

        // A topic that was deleted and copied again has lost its bindings.
        bool ConcernsCopy(ResourceKind kind, Resource each) => kind != ResourceKinds.Bindings
            || ((each["topic"] ?? each["queue"]) is { } topic && part.Selection.Includes(topic));
    }

    private async Task<OffsetMigration> ReadGroupsAsync(ClusterPair part)
    {
        OffsetMigration groups = newGroups(part);
        await groups.RunWithSameOffsetsAsync(OpenedEarlier, _pending);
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

    private async Task<bool> IsQuietAsync(CopyState[] copies, Dictionary<TopicPartition, long> before)
    {
        Findings.Problems.AddRange((await ReadEndsAsync(copies)).Except(before)
            .Select(each => each.Key.Topic).Distinct()
            .Select(topic => $"topic '{topic}' is still being written to in the source; stop its producers"));
        return Findings.Problems is [];
    }

    private async Task CheckLateWritesAsync(IEnumerable<CopyState> copies)
    {
        ILookup<string, long> ends = (await ReadEndsAsync(copies)).ToLookup(each => each.Key.Topic, each => each.Value);
        Findings.Problems.AddRange(
            from copy in copies
            let late = ends[copy.Topic].Sum() - copy.CutoverEnd!.Value
            where late > 0
            select $"topic '{copy.Topic}' got {CountText.Of(late, "offset")} in the source after its cutover, which "
                + "the target does not have; move that producer, and send those records again");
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

    private async Task<bool> AwaitCopyAsync(CopyState[] copies)
    {
        for (long began = Stopwatch.GetTimestamp(); ; await Task.Delay(PollInterval, clusters.Token))
        {
            CopyObstacle[] obstacles;
            try
            {
                obstacles = await FindObstaclesAsync(copies);
            }
            catch (Exception e) when (CopyObstacle.Of(e) is { IsProblem: false } obstacle)
            {
                obstacles = [obstacle];
            }

            if (obstacles is [] || obstacles.Any(each => each.IsProblem) || Stopwatch.GetElapsedTime(began) >= Timeout)
            {
                Findings.Problems.AddRange(obstacles.Select(each => each.Message).Order(StringComparer.Ordinal));
                return obstacles is [];
            }
        }
    }

    private async Task<CopyObstacle[]> FindObstaclesAsync(CopyState[] copies)
    {
        const string Remedy = "see the output of 'broker migrate copy', which must be running";
        ClusterRoutes source = await ClusterRoutes.ReadAsync(clusters.Source.Client, "source", clusters.Token);
        ClusterRoutes target = await ClusterRoutes.ReadAsync(clusters.Target.Client, "target", clusters.Token);
        ConcurrentDictionary<TopicPartition, CopyObstacle> found = new();
        await Parallel.ForEachAsync(
            PartitionsOf(source, copies).Except(_complete.Keys),
            clusters.Parallelism,
            async (partition, _) =>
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
