using System.Collections.Concurrent;
using System.Runtime.CompilerServices;
using Broker.Metadata;
using Broker.Model;
using Broker.Protocol.Records;
using Broker.Replication;
using Broker.Server.Admin.Restoring;
using Broker.Server.Extensions;
using Broker.Server.Partitions.Remote;
using Broker.Server.Routing;
using Broker.Storage;
using Broker.Tiering.Backups;
using Broker.Tiering.Restoring;
using Broker.Tiering.Retaining;

namespace Broker.Tiering.TopicRestores;

/// <inheritdoc cref="IBackupCatalog"/>
internal sealed class BackupCatalog : IBackupCatalog
{
    private const int Width = 8;
    private const int PointsAtOnce = 4;

    private static readonly TimeSpan CallTimeout = TimeSpan.FromSeconds(2);

    private readonly StorageHost _host;
    private readonly BackupArchive _archive;
    private readonly PointCache _points;

    public BackupCatalog(StorageHost host, BackupArchive archive)
    {
        (_host, _archive, _points) = (host, archive, new PointCache(archive));
        Refills = new Refills(host, archive, _points);
    }

    public Refills Refills { get; }

    public async Task<FoundPoint?> FindAsync(
        string topic, DateTimeOffset? time, long? number, CancellationToken cancellation)
    {
        long[] numbers = [.. (await _archive.ListPointsAsync(cancellation)).Select(each => each.Number)
            .Where(each => each == (number ?? each))];
        (int low, int end) = (0, numbers.Length);
        while (time is not null && low < end)
        {
            int middle = (low + end) / 2;
            bool isLater = (await _archive.FindPointAsync(numbers[middle], cancellation))?.Time > time;
            (low, end) = isLater ? (low, middle) : (middle + 1, end);
        }

        // A topic that was deleted an hour ago is over a hundred points back, and the request has a timeout.
        foreach (long[] candidates in numbers.Take(end).Reverse().Chunk(PointsAtOnce))
        {
            Task<BackupPoint?>[] reads = [.. candidates.Select(each => _archive.FindPointAsync(each, cancellation))];
            await Waiting.AllAsync(reads);
            foreach (Task<BackupPoint?> read in reads)
            {
                // A topic that was itself being restored is incomplete.
                if (await read is { } point && !(point.Time > time) && point.DecodeImage() is var image
                    && image.FindTopic(topic) is { } found && !image.TopicRestores.ContainsKey(found.Id))
                {
                    return Describe(point, image);
                }
            }
        }

        return null;
    }

    public async Task<FoundPoint?> FindPredecessorAsync(string topic, FoundPoint point, CancellationToken cancellation)
    {
        if (point.Image.DeletedTopics.IsEmpty)
            return null;

        TopicId id = point.Image.Topics[topic].Id;
        long[] numbers = [.. (await _archive.ListPointsAsync(cancellation)).Select(each => each.Number)
            .Where(each => each < point.Number)];
        return await SearchAsync(0, numbers.Length, LastDeletionIn(point.Image));

        // Between two points with the same last deletion, no topic has disappeared.
        async Task<FoundPoint?> SearchAsync(int low, int end, long? deletionAtEnd)
        {
            if (low == end)
                return null;

            int middle = (low + end) / 2;
            BackupPoint? read = await _archive.FindPointAsync(numbers[middle], cancellation);
            ClusterImage? image = read?.DecodeImage();
            (TopicId? named, long? deletion) = (image?.FindTopic(topic)?.Id, LastDeletionIn(image));
            if (named != id && (deletion is null || deletion != deletionAtEnd)
                && await SearchAsync(middle + 1, end, deletionAtEnd) is { } later)
            {
                return later;
            }

            return named is { } other && other != id && !image!.TopicRestores.ContainsKey(other)
                ? Describe(read!, image)
                : await SearchAsync(low, middle, named is null || named == id ? deletion : null);
        }

        static long? LastDeletionIn(ClusterImage? image) => image?.DeletedTopics.Values.DefaultIfEmpty().Max();
    }

    public async Task HoldAsync(long point, TopicId topic, CancellationToken cancellation) =>
        await new PointPins(_archive)
            .HoldAsync(await _archive.ReadPointAsync(point, cancellation), topic, cancellation);

    public async Task SurveyAsync(TopicRestore restore, Action<string> lost, CancellationToken cancellation)
    {
        (BackupPoint point, ClusterImage image) = await _points.ReadAsync(restore.Point, cancellation);
        foreach (PartitionBackup backup in PartitionsOf(point, restore.Source))
        {
            foreach (RestoreLoss loss in await new LogSalvage(_archive, backup, point.Time).SurveyAsync(cancellation))
            {
                lost(loss.Kind != LossKind.State ? loss.Describe(image)
                    : $"{CarriedCuts.NameOf(image, backup.Id)} lacks its log start, queue state and any tiered "
                        + $"records: {loss.Keys[0]} is corrupt or missing");
            }

            var tiered = new TieredLosses(_archive);
            await tiered.DownloadAsync([backup], cancellation);
            foreach (RestoreLoss loss in tiered.Found)
                lost((loss with { Kind = LossKind.Records }).Describe(image));
        }
    }

    public async Task<long[]> BytesOfAsync(TopicRestore restore, CancellationToken cancellation)
    {
        (BackupPoint point, _) = await _points.ReadAsync(restore.Point, cancellation);
        ConcurrentQueue<long> sizes = new();
        var losses = new LossPolicy(restore.AcceptsLoss, _ => { });
        await Concurrently.ForEachAsync(PartitionsOf(point, restore.Source), Width, async backup =>
        {
            RemoteManifest? manifest =
                (await losses.ReadAsync(_archive.ReadSnapshotAsync(backup, cancellation)))?.Manifest;
            sizes.Enqueue(backup.Bytes + (manifest?.BytesBetween(manifest.Start, manifest.End) ?? 0));
        });
        return [.. sizes];
    }

    public async Task<PartitionGap[]> GapsOfAsync(TopicRestore restore, CancellationToken cancellation)
    {
        // The backup of a partition without a leader may be older than a gap, whose offsets new records would get.
        (BackupPoint point, ClusterImage image) = await _points.ReadAsync(restore.Point, cancellation);
        return
        [
            .. from backup in PartitionsOf(point, restore.Source)
               orderby backup.Id.Index
               from gap in image.GapsOf(backup.Id).Below(backup.EndOffset.Value).All
               select new PartitionGap(backup.Id.Index, gap.First, gap.End),
        ];
    }

    public async Task<ILookup<string, ReadPosition>> OffsetsOfAsync(
        TopicRestore restore, CancellationToken cancellation)
    {
        (BackupPoint point, ClusterImage image) = await _points.ReadAsync(restore.Point, cancellation);
        string? topic = image.FindTopic(restore.Source)?.Name;
        List<(string Group, ReadPosition Position)> offsets = [];
        foreach (PartitionBackup backup in PartitionsOf(point, image.FindTopic(InternalTopics.ConsumerOffsets)?.Id))
        {
            LogCheckpoint checkpoint = (await _archive.ReadSnapshotAsync(backup, cancellation)).Base.Checkpoint;
            offsets.AddRange(
                from record in StoredState.OffsetsIn(checkpoint)
                let id = new PartitionId(restore.Source, record.Partition.Partition)
                where record.Partition.Topic == topic && point.Partitions.ContainsKey(id)
                let offset = Math.Min(record.Offset!.Offset, point.Partitions[id].EndOffset.Value)
                select (record.Group, new ReadPosition(id.Index, offset)));
        }

        return offsets.ToLookup(each => each.Group, each => each.Position);
    }

    public async IAsyncEnumerable<KeyValuePair<byte[], byte[]?>> ReadSchemasAsync(
        long number, [EnumeratorCancellation] CancellationToken cancellation)
    {
        (BackupPoint point, ClusterImage image) = await _points.ReadAsync(number, cancellation);
        using var reader = new RecordBatchReader();
        foreach (PartitionBackup backup in PartitionsOf(point, image.FindTopic(InternalTopics.Schemas)?.Id))
        {
            PartitionSnapshot snapshot = await _archive.ReadSnapshotAsync(backup, cancellation);
            var batches = new CommittedBatches(_archive, backup, snapshot, new(accepts: false, _ => { }));
            await foreach (LogEntry entry in batches.ReadAsync(Offset.Zero, cancellation))
            {
                reader.Open(entry.Payload);
                while (reader.TryRead(out RecordView record))
                    yield return new(record.Key.ToArray(), record.HasValue ? record.Value.ToArray() : null);
            }
        }
    }

    public async Task<IReadOnlyList<PartitionProgress>> ProgressAsync(CancellationToken cancellation)
    {
        ClusterImage image = _host.Cluster.Image;
        List<PartitionProgress> all = [.. Refills.Progress];
        IEnumerable<BrokerId> peers = image.Brokers.Keys.Where(id => id != _host.Cluster.Self && image.IsAlive(id));
        await Waiting.AllAsync(peers.Select(async peer =>
        {
            var reply = await _host.Mesh.SendAsync(peer, Refills.ProgressCall, default, CallTimeout, cancellation);
            lock (all)
                all.AddRange(reply.Value ?? []);
        }));
        return all;
    }

    private static FoundPoint Describe(BackupPoint point, ClusterImage image) =>
        new(point.Number, point.Time, image, point.Carried, point.IsUnproven)
        {
            Rules = RestoredRules.OptionsIn(image),
            LastComplete = point.LastComplete,
        };

    private static PartitionBackup[] PartitionsOf(BackupPoint point, TopicId? topic) =>
        [.. point.Partitions.Values.Where(each => each.Id.Topic == topic)];
}
