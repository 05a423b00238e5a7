using System.Collections.Concurrent;
using Broker.Client;
using Broker.Client.Groups;
using Broker.Model;
using Broker.Protocol;
using Broker.Workflows.Migration.Copying;
using Broker.Workflows.Migration.Groups;
using Broker.Workflows.Migration.Records;
using Broker.Workflows.Setup;

namespace Broker.Workflows.Migration;

/// <summary>Decides whether the target has everything that the source has.</summary>
internal sealed class Verification(ClusterPair clusters)
{
    public const string RecordsPart = "records";
    public static readonly string[] AllParts = [RecordsPart, "configs", "acls", "schemas"];

    private readonly Lazy<Task<ILookup<TopicPartition, (GroupListing Group, long Offset)>>> _readers =
        new(() => GroupPositions.ReadersAsync(clusters.Source));

    private readonly ConcurrentDictionary<TopicPartition, Mismatch> _suspected = new();
    private HashSet<string> _copied = [];

    public string[] Parts { get; init; } = AllParts;

    /// <summary>If set, the source may be in use, and records up to this age need not have been copied.</summary>
    public TimeSpan? MaxLag { get; init; }

    /// <summary>If set, earlier records are compared only in compacted topics.</summary>
    public DateTimeOffset? Since { get; init; }

    public Findings Findings { get; } = new();

    public List<PartitionResult> Partitions { get; } = [];

    public int Differences => Findings.Problems.Count + Partitions.Count(each => each.Result.Mismatch is not null);

    public bool IsComplete => Differences == 0 && MaxLag is null && Since is null && AllParts.All(Parts.Contains);

    public async Task RunAsync()
    {
        Findings.Notes.AddRange(await clusters.DescribeExcludedAsync());
        Findings.Problems.AddRange(await SourceVisibility.CheckAsync(clusters));
        await new SetupComparison(clusters, Findings).RunAsync([.. TargetSetupKinds()]);
        if (Parts.Contains("schemas"))
            await SchemaComparison.RunAsync(clusters, Findings, expectsCopy: true);
        if (Parts.Contains(RecordsPart))
            await CompareRecordsAsync();
    }

    private static async Task<TopicPartition[]> PartitionsAsync(ClusterPair clusters) =>
    [
        .. from topic in await clusters.TopicsAsync()
           from index in Enumerable.Range(0, topic.Partitions)
           select new TopicPartition(topic.Name, index),
    ];

    private IEnumerable<ResourceKind> TargetSetupKinds() => ResourceKinds.All
        .Where(kind => Parts.Contains(kind == ResourceKinds.Acls || kind == ResourceKinds.Users ? "acls" : "configs"));

    private async Task CompareRecordsAsync()
    {
        TopicPartition[] partitions = await PartitionsAsync(clusters);
        _copied = await ListCopiedAsync();
        var results = await PartitionScan.RunAsync(
            clusters, partitions, CompareAsync, cause => (new LogResult(0, new(cause)), (LogPair?)null),
            overtaken: cause => (new LogResult(0, new(cause) { IsLag = true }), null));

        // A partition that matched at the start of a long run may have changed since.
        foreach (TopicPartition[] batch in partitions.Chunk(ClusterState.BatchSize))
        {
            TopicPartition[] equal = [.. batch.Where(each => MaxLag is null && results[each].Item1.Mismatch is null)];
            var (sourceEnds, targetEnds) =
                (await EndsAsync(clusters.Source, equal), await EndsAsync(clusters.Target, equal));
            foreach (TopicPartition partition in batch)
            {
                (LogResult result, LogPair? pair) = results[partition];
                string? change = !sourceEnds.TryGetValue(partition, out Offset end) ? null
                    : ChangeOf(pair!.Source, end, "source") ?? ChangeOf(pair.Target, targetEnds[partition], "target");
                Partitions.Add(
                    new(partition, change is null ? result : result with { Mismatch = new(change) { IsLag = true } }));
            }
        }

        ClusterPair now = clusters.Reread();
        foreach (TopicPartition added in MaxLag is null ? (await PartitionsAsync(now)).Except(partitions) : [])
            Partitions.Add(new(added, new(0, new("it was created during the comparison") { IsLag = true })));

        static Task<IReadOnlyDictionary<TopicPartition, Offset>> EndsAsync(
            ClusterState cluster, TopicPartition[] all) =>
            cluster.Client.Partitions.ListOffsetsAsync(all, StartPosition.Latest, token: cluster.Token);

        static string? ChangeOf(RecordLog log, Offset end, string role) =>
            end.Value != log.HighWatermark ? $"the {role} is still being written to"
            : log.HasOpenTransaction ? $"the {role} has an open transaction at offset {log.End}; wait until it ends"
            : null;
    }

    private async Task<(LogResult, LogPair?)> CompareAsync(TopicPartition partition, LogPair pair)
    {
        DateTimeOffset opened = clusters.Clock.GetUtcNow();
        LogResult result = _copied.Contains(partition.Topic)
            ? await CompareByOffsetAsync(pair)
            : await CompareByContentAsync(partition, pair);
        bool isRecent = result.Mismatch is { IsLag: true, Source: { } next }
            && (opened - DateTimeOffset.FromUnixTimeMilliseconds(next.Timestamp)).Duration() <= MaxLag;
        return (isRecent ? result with { Mismatch = null } : result, pair);
    }

    private async Task<LogResult> CompareByOffsetAsync(LogPair pair) => await SameOffsetComparison.RunAsync(
        pair,
        Since is { } time && !pair.IsCompacted
            ? Math.Min(await pair.Source.SeekAsync(time.ToUnixTimeMilliseconds()), pair.Target.End)
            : 0);

    private async Task<LogResult> CompareByContentAsync(TopicPartition partition, LogPair pair)
    {
        if (pair.Target.IsTrimmed && (await clusters.Source.TopicsAsync())[partition.Topic].Configs.IsQueue)
        {
            var offsets = (await _readers.Value)[partition].Select(reader => reader.Offset);
            pair = pair with { FinishedBefore = offsets.DefaultIfEmpty().Min() };
        }

        LogPair part =
            Since is { } time && !pair.IsCompacted ? await pair.SinceAsync(time.ToUnixTimeMilliseconds()) : pair;
        LogResult result = await new LogComparison(part).RunAsync();

        // This comparison reads a log several times. A difference that compaction has caused meanwhile does not recur.
        if (pair.IsCompacted && result.Mismatch is { IsLag: false } found
            && _suspected.GetValueOrDefault(partition) != found)
        {
            _suspected[partition] = found;
            throw new LogChangedException();
        }

        return part.Source.Start > pair.Source.Start ? result with { OnlyInTarget = 0 } : result;
    }

    /// <summary>The topics that <c>broker migrate copy</c> is copying from this source.</summary>
    private async Task<HashSet<string>> ListCopiedAsync()
    {
        try
        {
            string source = await clusters.Source.IdAsync();
            return
            [
                .. from copy in (await new CopyRequests(clusters.Target.Client, clusters.Token).ListAsync()).Values
                   where copy.SourceCluster == source && copy.CutoverEnd is null
                   select copy.Topic,
            ];
        }
        catch (RequestException e) when (e.Code == ErrorCode.UnsupportedVersion)
        {
            return [];
        }
    }
}

internal sealed record PartitionResult(TopicPartition Partition, LogResult Result);
