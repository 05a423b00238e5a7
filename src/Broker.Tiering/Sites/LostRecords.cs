using System.Collections.Immutable;
using Broker.Metadata;
using Broker.Model;
using Broker.Protocol.Records;
using Broker.Server.Controller.Copies;
using Broker.Server.Transactions;
using Broker.Server.Transactions.Log;
using Broker.Storage;
using Broker.Storage.Inspection;
using Broker.Tiering.Backups;
using Broker.Tiering.Stores;

namespace Broker.Tiering.Sites;

/// <summary>
/// Finds the records that a move has lost, in the data directories of the retired site: those after the restored
/// point, those of transactions that were open in it and committed later, and those that only a former leader has. It
/// changes nothing.
/// </summary>
internal sealed class LostRecords
{
    private readonly IFileSystem _files;
    private readonly ClusterImage _image;
    private readonly BackupPoint _point;
    private readonly ILookup<PartitionId, ReplicaDirectory> _replicas;
    private readonly List<string> _warnings = [];

    /// <summary>For each log that may be the most recent of its partition, how much of it the point has.</summary>
    private readonly Dictionary<string, Offset> _backedUp = [];

    private LostRecords(IFileSystem files, IReadOnlyList<string> roots, ClusterImage image, BackupPoint point)
    {
        (_files, _image, _point) = (files, image, point);
        _replicas = roots.SelectMany(root => ReplicaDirectory.Find(files, root))
            .Where(each => each.Id is not null).ToLookup(each => each.Id!.Value);
    }

    /// <summary>The time of the restored point.</summary>
    public DateTimeOffset Since => _point.Time;

    /// <summary>Why the result may be incomplete. Reading adds to it.</summary>
    public IReadOnlyList<string> Warnings => _warnings;

    /// <summary>Whether the directories hold a majority of the replicas of each partition read so far.</summary>
    public bool HasMajorities { get; private set; } = true;

    /// <summary>The brokers whose directories were not given, but which have found all their records.</summary>
    private HashSet<BrokerId> Complete { get; init; } = [];

    /// <exception cref="IOException">The directories are not those of one retired cluster.</exception>
    public static async Task<LostRecords> OpenAsync(
        IFileSystem files, IObjectStore store, IReadOnlyList<string> roots, CancellationToken cancellation)
    {
        roots = [.. roots.Select(root => Path.TrimEndingDirectorySeparator(Path.GetFullPath(root))).Distinct()];

        // After a switch, the hosts whose records are all in the backup become standbys by themselves.
        if (roots.Where(root => !SiteDirectory.IsErased(files, root)).ToArray() is [_, ..] kept)
            roots = kept;
        var copies = roots.Select(root => new ImageCopyFile(files, root).Read()
            ?? throw new BackupException(files.DirectoryExists(root)
                ? $"{root} is not the data directory of a retired broker."
                : $"{root} does not exist.")).ToArray();
        ClusterImage[] images = [.. copies.Select(copy => copy.Image)];
        ClusterImage newest = images.MaxBy(each => each.Index)!;
        if (Array.FindIndex(images, each => each.Index > 0 && each.ClusterId != newest.ClusterId) is >= 0 and int odd)
            throw new BackupException($"{roots[odd]} and {roots[images.IndexOf(newest)]} are of different clusters.");

        var log = new SiteLog(store);
        Takeover end = await log.FindEndAsync(newest.ClusterId, cancellation, skipsUnreadable: true)
            ?? throw new BackupException(
                $"{roots[0]} belongs to cluster {newest.ClusterId}, which has not retired according to {store.Url}. "
                + "Name the data directories of the site that was lost.");
        BackupPoint point = await log.ReadPointAsync(end, cancellation);
        Comparison[] compared =
            end.IsPlanned ? await new Comparisons(store).ReadAsync(newest.ClusterId, cancellation) : [];
        LostRecords lost = new(files, roots, newest, point)
        {
            Complete = [.. compared.Where(each => each.HasFoundAll).Select(each => each.Broker)
                .Except(roots.Select(root => DataDirectory.PeekBroker(files, root)))],
        };
        var archive = new BackupArchive(store);
        var prefix = new BackedUpPrefix(files, archive, point, await archive.FindDeliveredAsync(cancellation));
        foreach (ReplicaDirectory replica in lost._replicas.SelectMany(all =>
            all.GroupBy(lost.LastTermOf).MaxBy(each => each.Key)!))
        {
            lost._backedUp[replica.Path] = await prefix.FindEndAsync(replica, cancellation);
        }

        if (copies.Any(copy => copy.Header.MinIndex > newest.Index))
        {
            lost._warnings.Add($"{ImageCopyFile.Name} is incomplete, so the newest topics and partitions may be "
                + "missing. Add another broker's data directory, or read them with 'broker log dump'");
        }

        if (end.AcceptsLoss)
        {
            lost._warnings.Add("the failover accepted a loss, so records before its point may be missing too. The new "
                + "site's logs list them, and 'broker log dump' reads them from these directories");
        }

        return lost;
    }

    /// <summary>The lost batches, by partition and offset. Each is valid until the next is requested.</summary>
    /// <param name="only">Null for all topics except the internal ones.</param>
    public IEnumerable<(TopicPartition Partition, ReadOnlyMemory<byte> Batch)> Read(string? only)
    {
        if (only is not null && _image.FindTopic(only) is null)
        {
            only = _image.FindQueue("/", only) is { Topic: { } topic }
                ? topic.Name
                : throw new BackupException($"The retired cluster has no topic '{only}'.");
        }

        Dictionary<ProducerId, TransactionState> committing = FindCommitting();
        foreach ((TopicImage topic, PartitionId id) in ConsistentCut.PartitionsOf(_image))
        {
            if (only is null ? InternalTopics.IsInternal(topic.Name) : only != topic.Name)
                continue;
            var name = new TopicPartition(topic.Name, id.Index);
            PartitionBackup? restored = _point.Partitions.GetValueOrDefault(id);
            Offset end = restored?.EndOffset ?? Offset.Zero;
            if (FindLongest(topic, id, end) is not { } replica)
                continue;
            end = Offset.Min(end, FindFirstMissing(replica) ?? end);
            if (restored is not null && _point.Cluster != _image.ClusterId && topic.Settings.Deletes
                && FindStartAfter(replica, restored.LastTerm) is { Value: > 0 } first)
            {
                _warnings.Add($"{name}: the restored point may have replaced records before offset {first}. They have "
                    + "expired, or are only in tiered storage");
            }

            // A transaction's records may begin anywhere before the end, and so may the last marker of its producer.
            var undecided = committing.Where(each => each.Value.Partitions.Contains(name)).ToDictionary();
            Offset from = restored?.OpenProducers.IsEmpty == false || undecided.Count > 0 ? Offset.Zero : end;
            ILookup<ProducerId, (Offset First, Offset Next)> lost = FindLostCommits(replica, from, end, undecided);
            if (topic.Settings.Deletes && restored is not null && FindCutOff(replica, restored, lost) is { } start)
            {
                _warnings.Add($"{name}: a lost transaction may have begun before offset {start}. Those records have "
                    + "expired, or are only in tiered storage");
            }

            foreach (LogEntry entry in BatchesOf(replica, from))
            {
                RecordBatchHeader header = RecordBatchHeader.Read(entry.Payload.Span);
                bool isLost = header.Attributes.IsTransactional
                    ? lost[header.ProducerId].Any(each => entry.Offset >= each.First && entry.Offset < each.Next)
                    : entry.Offset >= end;
                if (isLost && !header.Attributes.IsControl)
                    yield return (name, entry.Payload);
            }

            foreach (LogEntry entry in FindUnreplicated(id, replica))
                yield return (name, entry.Payload);
        }
    }

    /// <summary>The most recent log, which has every committed entry if it is one of a majority.</summary>
    private ReplicaDirectory? FindLongest(TopicImage topic, PartitionId id, Offset from)
    {
        ImmutableArray<BrokerId> brokers = topic.Partitions[id.Index].Replicas;
        if (2 * (_replicas[id].Count() + brokers.Count(Complete.Contains)) <= brokers.Length)
            HasMajorities = false;
        var best = _replicas[id].Select(Survey).OrderBy(each => (each.Term, each.Last, each.Problem is null))
            .LastOrDefault();
        if (best.Problem is { } problem)
            _warnings.Add($"{topic.Name}-{id.Index}: {problem}");
        return best.Replica;

        (ReplicaDirectory Replica, int Term, long Last, string? Problem) Survey(ReplicaDirectory replica)
        {
            using var walk = new LogWalk(_files, replica, from);
            Offset? first = null;
            while (walk.TryStep())
                first ??= walk.Entry.Offset;
            bool hasGap = (first ?? walk.NextOffset) > from && topic.Settings.Deletes;
            string? problem = hasGap
                ? $"offsets {from} to {(first ?? walk.NextOffset) - 1} have expired, or are only in tiered storage"
                : walk.Problems.FirstOrDefault(each => each.IsError)?.ToString();
            return (replica, walk.LastTerm.Value, walk.LastIndex.Value, problem);
        }
    }

    /// <summary>A former leader's batches that a later term replaced, which <c>acks=1</c> acknowledged.</summary>
    private IEnumerable<LogEntry> FindUnreplicated(PartitionId id, ReplicaDirectory longest)
    {
        Term newest = LastTermOf(longest);
        ReplicaDirectory[] older = [.. _replicas[id].Where(each => each != longest && LastTermOf(each) < newest)];
        if (older.Length == 0)
            yield break;

        List<(Term Term, LogIndex First)> terms = [];
        using (var walk = new LogWalk(_files, longest))
        {
            while (walk.TryStep())
            {
                if (terms is not [.., var last] || last.Term < walk.Entry.Term)
                    terms.Add((walk.Entry.Term, walk.Entry.Index));
            }
        }

        HashSet<(Term, LogIndex)> found = [];
        foreach (LogEntry entry in older.SelectMany(replica => BatchesOf(replica, Offset.Zero)))
        {
            (Term term, LogIndex index) = (entry.Term, entry.Index);
            if (terms.Exists(each => each.Term > term && each.First <= index) && found.Add((term, index))
                && !RecordBatchHeader.Read(entry.Payload.Span).Attributes.IsTransactional)
            {
                yield return entry;
            }
        }
    }

    /// <summary>The log's first offset, if it may lack the start of a transaction that was open in the point.</summary>
    private Offset? FindCutOff(
        ReplicaDirectory replica, PartitionBackup restored, ILookup<ProducerId, (Offset First, Offset Next)> lost)
    {
        (HashSet<ProducerId> unseen, Offset? start) = ([.. restored.OpenProducers], null);
        foreach (LogEntry entry in BatchesOf(replica, Offset.Zero).TakeWhile(_ => unseen.Count > 0))
        {
            RecordBatchHeader header = RecordBatchHeader.Read(entry.Payload.Span);
            if ((start ??= entry.Offset) == Offset.Zero)
                return null;
            if (!header.Attributes.IsTransactional || !unseen.Remove(header.ProducerId))
                continue;

            // The producer's first batch in this log shows nothing of what came before, unless it is its first ever.
            if (header.Attributes.IsControl
                ? entry.Offset >= restored.EndOffset && TransactionMarker.Read(entry.Payload) is { IsCommit: true }
                : lost[header.ProducerId].Any(each => each.First == entry.Offset)
                    && (header.BaseSequence != 0 || entry.Offset >= restored.EndOffset))
            {
                return start;
            }
        }

        return null;
    }

    /// <summary>The point may hold other records at the offsets of a former leader, or of a later cluster.</summary>
    private Offset? FindFirstMissing(ReplicaDirectory replica) => _backedUp.TryGetValue(replica.Path, out Offset end)
        ? BatchesOf(replica, end).Where(entry => entry.NextOffset > end).Select(entry => (Offset?)entry.Offset)
            .FirstOrDefault()
        : null;

    /// <summary>The log's first offset, if entries of a later term have been deleted from its start.</summary>
    private Offset? FindStartAfter(ReplicaDirectory replica, Term term)
    {
        using var walk = new LogWalk(_files, replica);
        Offset start = walk.TryStep() ? walk.Entry.Offset : walk.NextOffset;
        return walk.PreviousTerm > term ? start : null;
    }

    private Term LastTermOf(ReplicaDirectory replica)
    {
        using var walk = new LogWalk(_files, replica, new Offset(long.MaxValue));
        while (walk.TryStep())
        {
        }

        return walk.LastTerm;
    }

    private IEnumerable<LogEntry> BatchesOf(ReplicaDirectory replica, Offset from)
    {
        using var walk = new LogWalk(_files, replica, from);
        while (walk.TryStep())
        {
            if (walk.Entry.Kind == EntryKind.Data)
                yield return walk.Entry;
        }
    }

    /// <summary>The transactions whose commit was acknowledged before all their markers were written.</summary>
    private Dictionary<ProducerId, TransactionState> FindCommitting()
    {
        Dictionary<string, TransactionState> ending = [];
        using var reader = new RecordBatchReader();
        foreach ((TopicImage topic, PartitionId id) in ConsistentCut.PartitionsOf(_image))
        {
            if (topic.Name != InternalTopics.TransactionState || FindLongest(topic, id, Offset.Zero) is not { } replica)
                continue;
            foreach (LogEntry entry in BatchesOf(replica, Offset.Zero))
            {
                for (reader.Open(entry.Payload); reader.TryRead(out RecordView view);)
                {
                    ReadOnlyMemory<byte>? value = view.HasValue ? view.Value.ToArray() : default(ReadOnlyMemory<byte>?);
                    if (TransactionRecordCodec.Decode(view.Key.ToArray(), value) is not { } record)
                        continue;
                    if (record.State?.FindEnding() is { IsCommit: true } commit)
                        ending[record.Id] = commit;
                    else
                        ending.Remove(record.Id);
                }
            }
        }

        return ending.Values.ToDictionary(each => each.Producer);
    }

    /// <summary>The offsets of the transactions that committed at or after the end of the restored log.</summary>
    /// <param name="undecided">The commits whose marker this log may lack.</param>
    private ILookup<ProducerId, (Offset First, Offset Next)> FindLostCommits(
        ReplicaDirectory replica, Offset from, Offset end, Dictionary<ProducerId, TransactionState> undecided)
    {
        Dictionary<ProducerId, Offset> open = [];
        List<(ProducerId Producer, Offset First, Offset Next)> lost = [];
        foreach (LogEntry entry in BatchesOf(replica, from))
        {
            RecordBatchHeader header = RecordBatchHeader.Read(entry.Payload.Span);
            ProducerId producer = header.ProducerId;
            if (header.Attributes is { IsTransactional: true, IsControl: false })
                open.TryAdd(producer, entry.Offset);
            if (!header.Attributes.IsControl || TransactionMarker.Read(entry.Payload) is not { } marker)
                continue;
            if (marker.Number >= undecided.GetValueOrDefault(producer)?.Number)
                undecided.Remove(producer);
            if (open.Remove(producer, out Offset first) && marker.IsCommit && entry.Offset >= end)
                lost.Add((producer, first, entry.Offset));
        }

        foreach (ProducerId producer in open.Keys.Where(undecided.ContainsKey))
            lost.Add((producer, open[producer], new Offset(long.MaxValue)));
        return lost.ToLookup(each => each.Producer, each => (each.First, each.Next));
    }
}
