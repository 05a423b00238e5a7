using System.Security.Cryptography;
using System.Text;
using Broker.Metadata;
using Broker.Model;
using Broker.Server.Configuration;
using Broker.Server.Configuration.Live;
using Broker.Storage;

namespace Broker.Server.Recovery;

/// <summary>Where a partition's records come from.</summary>
internal enum PartitionSource
{
    Survivor,

    /// <summary>The backup, which is more recent than every surviving log.</summary>
    NewerBackup,

    /// <summary>The backup, because no survivor has a log.</summary>
    Backup,

    /// <summary>Nowhere: the partition restarts empty.</summary>
    None,
}

/// <param name="Replicas">The replicas before the loss.</param>
/// <param name="Surviving">The survivors that have a log with entries.</param>
internal sealed record ProposedPartition(
    PartitionId Id, string Topic, IReadOnlyList<BrokerId> Replicas, IReadOnlyList<BrokerId> Surviving,
    PartitionSource Source);

/// <summary>The <see cref="RecoveryPlan"/> of all survivors' inventories, as an operator confirms it.</summary>
internal sealed record RecoveryProposal(RecoveryRequest Request)
{
    /// <summary>Null if the survivors have applied this recovery already, so that only the wait is left.</summary>
    public MetadataChoice? Metadata { get; init; }

    /// <summary>The survivors on which an earlier command has confirmed this recovery.</summary>
    public IReadOnlyList<BrokerId> Confirmed { get; init; } = Request.Survivors;

    public bool IsConfirmed => Confirmed.Count > 0;

    /// <summary>The brokers whose old data directories will be fenced.</summary>
    public IReadOnlyList<BrokerId> Lost { get; init; } = [];

    /// <summary>Those of <see cref="Lost"/> that run with an empty data directory.</summary>
    public IReadOnlyList<BrokerId> Empty { get; init; } = [];

    public RecoveryPoint? Point { get; init; }

    public IReadOnlyList<ProposedPartition> Partitions { get; init; } = [];

    public IReadOnlyList<string> Warnings { get; init; } = [];

    /// <summary>The partitions that each survivor compares with the backup.</summary>
    public ILookup<BrokerId, PartitionId>? Downloads { get; init; }

    /// <summary>Whether the backup may be the only copy of a partition.</summary>
    public bool NeedsBackup => Partitions.Any(each => each.Surviving.Count == 0 && IsBackedUp(each.Topic));

    /// <summary>
    /// Covers the survivors, the partitions, and which of those are given up. It leaves out the ends of the logs, since
    /// partitions that have kept their majority are written until the survivors freeze.
    /// </summary>
    public string Hash => Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(string.Join('\n', Partitions
        .Select(each => $"{each.Id} {(each.Surviving.Count > 0 ? 0 : (int)each.Source)}")
        .Prepend($"{Request.Cluster} {string.Join(',', Request.Survivors)}")))), 0, 6);

    /// <exception cref="DataDirectoryException">No survivor has metadata.</exception>
    public static RecoveryProposal Make(BrokerSurvey survey, RecoveryPoint? point, BrokerOptions options)
    {
        SurvivorInventory[] inventories = [.. survey.Reports.Select(each => each.Inventory!)];
        RecoveryRequest request = survey.Request;
        string[] notes = [.. survey.Reports.SelectMany(each => each.Notes)];
        RecoveryPlan plan = RecoveryPlan.Make(request.Cluster, inventories)
            ?? throw new DataDirectoryException(string.Join(' ', [.. notes, ClusterRecovery.NoMetadata]));
        MetadataChoice choice = MetadataChoice.Of(inventories);
        ClusterImage image = choice.Metadata.Image;

        // The terms and indexes of another cluster's point say nothing about the surviving logs.
        bool isComparable = point?.Image.ClusterId == image.ClusterId;
        List<ProposedPartition> partitions = [];
        List<(BrokerId Broker, PartitionId Id)> downloads = [];
        foreach (TopicImage topic in image.Topics.Values)
        {
            for (int index = 0; index < topic.Partitions.Count; index++)
            {
                var id = new PartitionId(topic.Id, index);
                (BrokerId first, bool isLost) = (plan.Partitions[id].Sources[0], plan.Partitions[id].IsLost);
                ReplicaPosition best = inventories.First(each => each.Broker == first).Replicas.GetValueOrDefault(id);
                bool isNewer = point is not null && point.Logs.TryGetValue(id, out ReplicaPosition backup)
                    && (isLost ? IsBackedUp(topic.Name) : isComparable && backup.End.CompareTo(best.End) > 0);
                if (isNewer)
                    downloads.Add((first, id));
                partitions.Add(new(
                    id,
                    topic.Name,
                    topic.Partitions[index].Replicas,
                    [.. from each in inventories
                        where each.Replicas.GetValueOrDefault(id).LastIndex > LogIndex.Zero
                        select each.Broker],
                    isLost ? (isNewer ? PartitionSource.Backup : PartitionSource.None)
                    : isNewer && best.LastTerm > Term.Zero ? PartitionSource.NewerBackup
                    : PartitionSource.Survivor));
            }
        }

        var proposal = new RecoveryProposal(request)
        {
            Metadata = choice,
            Confirmed = [.. from each in survey.Reports
                            where each.State.HasReached(RecoveryStage.Confirmed, request)
                            select each.Broker],
            Lost = [.. survey.Silent.Union(survey.Empty).Order()],
            Empty = survey.Empty,
            Point = point,
            Partitions = partitions,
            Downloads = downloads.ToLookup(each => each.Broker, each => each.Id),
        };
        return proposal with { Warnings = [.. proposal.FindWarnings(inventories, options), .. notes] };
    }

    /// <summary>Whether the backup replaces a topic's lost partitions.</summary>
    public static bool IsBackedUp(string topic) => topic != InternalTopics.TransactionState;

    private IEnumerable<string> FindWarnings(SurvivorInventory[] inventories, BrokerOptions options)
    {
        ClusterImage image = Metadata!.Metadata.Image;
        yield return "Records, committed offsets and metadata changes that reached no survivor will be lost.";
        yield return "A partition that may have lost records skips offsets, so that no offset is used twice.";
        if (Point is { IsPartial: true } && Downloads!.Count > 0)
        {
            yield return $"Backup point {Point.Number} is partial: partitions that had no leader are older than it. "
                + $"'broker backup list --point {Point.Number}' names them.";
        }

        TopicConfigDefaults defaults = new LiveOptions(options).At(image).Topics.Configs;
        foreach (var topic in Partitions.GroupBy(each => each.Topic))
        {
            int needed = defaults.SettingsOf(image.Topics[topic.Key]).MinInSyncReplicas;
            if (!InternalTopics.IsInternal(topic.Key) && topic.Any(each => Math.Max(1, each.Surviving.Count) < needed))
            {
                yield return $"Topic {topic.Key} has min.insync.replicas={needed}: it refuses acks=all until the lost "
                    + "brokers are replaced or you lower the setting with 'broker topic alter'.";
            }
        }

        if (inventories.SelectMany(each => each.Replicas.Keys).Where(id => image.FindPartition(id) is null)
            .Distinct().Order().ToArray() is [_, ..] unlisted)
        {
            yield return $"The metadata lacks these replicas, which move to stray/: {string.Join(", ", unlisted)}";
        }

        if (Point?.Image is not { } later || later.ClusterId != image.ClusterId)
            yield break;

        if (inventories.Any(each => each.Replicas.Values.Contains(SurvivorReport.Unopened)))
            yield return "The backup replaces surviving logs that are older, unless you add --without-backup.";
        foreach (TopicImage topic in later.Topics.Values.Where(topic =>
            later.Index > image.Index && !InternalTopics.IsInternal(topic.Name)
            && topic.Partitions.Count > (image.FindTopic(topic.Id)?.Partitions.Count ?? 0)))
        {
            yield return $"The backup has partitions of {topic.Name} that the survivors' metadata lacks. Run "
                + $"`{Shell.Command($"broker topic restore {topic.Name} --point {Point.Number}")}` after the recovery.";
        }
    }
}
