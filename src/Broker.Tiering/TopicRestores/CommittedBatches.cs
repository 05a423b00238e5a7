using System.Runtime.CompilerServices;
using Broker.Model;
using Broker.Protocol.Records;
using Broker.Server.Partitions.Remote;
using Broker.Server.Partitions.Transactions;
using Broker.Storage;
using Broker.Tiering.Backups;
using Broker.Tiering.Manifests;
using Broker.Tiering.Objects;
using Broker.Tiering.Restoring;

namespace Broker.Tiering.TopicRestores;

/// <summary>Reads what a <c>read_committed</c> consumer would get from a partition's backup, from both tiers.</summary>
/// <param name="snapshot">Null if it is lost. The markers in the log then decide the transactions.</param>
internal sealed class CommittedBatches(
    BackupArchive archive, PartitionBackup backup, PartitionSnapshot? snapshot, LossPolicy losses)
{
    private readonly LogPiece[] _pieces = LogPiece.Of(backup);

    /// <summary>These stay lost even if they return, because their transactions have not been scanned.</summary>
    private readonly HashSet<string> _unscanned = [];

    public StoredState State { get; } = StoredState.Of(backup, snapshot);

    public Offset Start => snapshot is null
        ? Offset.Zero
        : Offset.Min(backup.EndOffset, Offset.Max(snapshot.Base.LogStartOffset, Tiered?.Start ?? Offset.Zero));

    private RemoteManifest? Tiered =>
        snapshot?.Manifest is { IsRetired: false, Entries.IsEmpty: false } manifest ? manifest : null;

    /// <summary>The batches that end after an offset. Each entry is valid until the next is requested.</summary>
    public async IAsyncEnumerable<LogEntry> ReadAsync(Offset from, [EnumeratorCancellation] CancellationToken token)
    {
        from = Offset.Max(from, Start);
        var pages = new ManifestPages(archive.Store);
        var pending = new Stack<RemoteEntry>((Tiered?.Entries ?? []).Reverse());
        while (pending.TryPop(out RemoteEntry? tiered))
        {
            if (tiered.Next <= from)
                continue;
            if (tiered.IsPage)
            {
                if (await losses.ReadAsync(pages.ReadAsync(backup.Id, tiered, token)) is { IsDefault: false } children)
                {
                    foreach (RemoteEntry child in children.Reverse())
                        pending.Push(child);
                    continue;
                }
            }
            else if (await losses.ReadAsync(RemoteObjects.DownloadAsync(archive.Store, backup.Id, tiered, token))
                is ({ } index, { } bytes))
            {
                IEnumerable<LogEntry> entries = LogEntries.In(bytes.AsMemory(0, (int)tiered.Bytes));
                foreach (LogEntry entry in entries.Where(Filter(index.Aborted)))
                    yield return entry;
            }

            from = tiered.Next;
        }

        int next = await FindPieceAsync(from, token);
        Func<LogEntry, bool> isWanted =
            Filter([.. await ScanOmittedAsync(next, from, token), .. State.Aborted, .. State.Open]);
        foreach (LogPiece piece in _pieces[next..].Where(each => !_unscanned.Contains(each.Object.Name)))
        {
            foreach (LogEntry entry in (await EntriesOfAsync(piece, token)).Where(isWanted))
                yield return entry;
        }

        // It takes the entries in their order.
        Func<LogEntry, bool> Filter(IEnumerable<AbortedTransaction> aborted)
        {
            var byProducer = aborted.OrderBy(each => each.Last).GroupBy(each => each.Producer)
                .ToDictionary(each => each.Key, each => new Queue<AbortedTransaction>(each));
            return entry => entry.Kind == EntryKind.Data && entry.NextOffset > from && IsCommitted(entry, byProducer);
        }
    }

    private async Task<IEnumerable<LogEntry>> EntriesOfAsync(LogPiece piece, CancellationToken token) =>
        await losses.ReadAsync(archive.ReadAsync(piece.Object, token)) is { } bytes ? piece.EntriesIn(bytes) : [];

    private bool IsCommitted(in LogEntry entry, Dictionary<ProducerId, Queue<AbortedTransaction>> aborted)
    {
        RecordBatchHeader header = RecordBatchHeader.Read(entry.Payload.Span);
        if (header.Attributes.IsControl || header.RecordCount == 0)
            return false;
        if (!header.Attributes.IsTransactional)
            return true;

        // No transaction commits between a queue's checkpoint and the end of its cut.
        if (entry.Index > snapshot?.Base.Checkpoint.Index)
            return false;
        Queue<AbortedTransaction>? own = aborted.GetValueOrDefault(header.ProducerId);
        while (own?.Count > 0 && own.Peek().Last < entry.Offset)
            own.Dequeue();
        return own is not { Count: > 0 } || entry.Offset < own.Peek().First;
    }

    // A point does not list the offsets of its objects, so a new leader searches for where its predecessor stopped.
    private async Task<int> FindPieceAsync(Offset from, CancellationToken token)
    {
        (int low, int high) = (0, from > Offset.Max(Start, Tiered?.End ?? Offset.Zero) ? _pieces.Length - 1 : 0);
        while (low < high)
        {
            int middle = (low + high + 1) / 2;
            IEnumerable<LogEntry> entries = await EntriesOfAsync(_pieces[middle], token);
            bool startsBefore = entries.Take(1).Any(entry => entry.Offset <= from);
            (low, high) = startsBefore ? (middle, high) : (low, middle - 1);
        }

        return low;
    }

    /// <summary>Finds the aborted transactions that the checkpoint omits, by their markers.</summary>
    private async Task<IEnumerable<AbortedTransaction>> ScanOmittedAsync(
        int first, Offset from, CancellationToken token)
    {
        var survey = new LogSurvey(backup, snapshot, State, from);
        while (first > 0 && _pieces[first] is { IsCompacted: true, HasHeader: false })
            first--;
        foreach (LogPiece piece in _pieces[first..].TakeWhile(_ => survey.Next < State.OmittedBelow))
            survey.Add(piece, await losses.ReadAsync(archive.ReadAsync(piece.Object, token)));
        survey.Finish();
        _unscanned.UnionWith(survey.Losses.SelectMany(loss => loss.Keys));
        foreach (RestoreLoss loss in survey.Losses.Where(loss => loss.Kind == LossKind.Transactions))
            losses.Report(loss);
        return survey.Unlisted;
    }
}
