using System.Buffers;
using System.Collections.Concurrent;
using System.Collections.Immutable;
using Broker.Model;
using Broker.Replication;
using Broker.Server.Partitions.Reading;
using Broker.Storage;

namespace Broker.Tiering.Backups;

/// <summary>What all uploads of a broker share.</summary>
/// <param name="Width">The most objects in memory and in flight.</param>
/// <param name="NewId">Thread-safe.</param>
/// <param name="Uploaded">Counts bytes.</param>
internal sealed record UploadResources(
    BackupArchive Archive, DiskReads Disk, int Width, Func<Guid> NewId, Action<long> Uploaded)
{
    /// <summary>Such an object is not reused. Thread-safe.</summary>
    public Func<BackupObject, bool> IsLost { get; init; } = _ => false;
}

/// <summary>
/// Uploads a broker's part of one backup point. It remembers its objects, so the attempts at a point add up even if
/// none has the time to upload everything. One upload at a time per partition.
/// </summary>
/// <param name="previous">The point whose objects can be reused.</param>
internal sealed class PointUploader(UploadResources resources, long number, BackupPoint? previous)
{
    private const int MaxInlineSnapshot = 1 << 10;

    private readonly ConcurrentDictionary<PartitionId, Uploaded> _uploaded = new();
    private readonly Turns _turns = new(resources.Width);
    private readonly Packer _packer = new(resources, number);

    public long Number => number;

    public BackupPoint? Previous => previous;

    public int Width => resources.Width;

    /// <summary>The packs of the previous point whose objects move to new ones, so that their garbage goes.</summary>
    public HashSet<Guid> Repacked { get; init; } = [];

    /// <summary>No chunk may hold a batch before the log start.</summary>
    public bool Erases { get; init; }

    /// <summary>The previous point is from before a restore or recovery.</summary>
    public bool FollowsAnotherCluster { get; init; }

    public HeapPressure Pressure { get; init; } = HeapPressure.OfProcess;

    private int ChunkBytes => Pressure.ScaleObject(ChunkPlan.ChunkBytes);

    public bool NeedsUpload(BackupObject stored) =>
        resources.IsLost(stored) || Repacked.Contains(stored.Id) || !_packer.IsStored(stored);

    public async Task<ImmutableArray<PartitionBackup>> FinishAsync(
        IEnumerable<PartitionBackup> uploaded, CancellationToken cancellation)
    {
        await _packer.FlushAsync(cancellation);
        return [.. uploaded.Select(backup => backup.WithObjects(_packer.Seal))];
    }

    /// <summary>Small objects share packs, so the result is complete only after <see cref="FinishAsync"/>.</summary>
    /// <exception cref="StorageException">Neither tier has the entries of the cut any more.</exception>
    public async Task<PartitionBackup> UploadAsync(PartitionCut cut, LogBase snapshot, CancellationToken cancellation)
    {
        PartitionBackup outline = cut.Outline;

        // What an erasure has left out must not return.
        if (snapshot.Segments.IsEmpty && snapshot.LogStartOffset > snapshot.NextOffset
            && (Erases || previous?.Partitions.GetValueOrDefault(outline.Id)?.First > outline.First))
        {
            snapshot = await resources.Disk.RunAsync(() => SkipDeleted(cut, snapshot));
            outline = outline with { First = snapshot.Index + 1 };
        }

        Uploaded known = _uploaded.GetOrAdd(outline.Id, id => new Uploaded(previous?.Partitions.GetValueOrDefault(id)));
        known.Segments.RemoveAll(copy => !snapshot.Segments.Contains(copy.Segment));
        known.Segments.RemoveAll(copy => copy.Objects.Any(NeedsUpload));
        known.Chunks.RemoveAll(chunk => NeedsUpload(chunk.Object));
        known.Chunks = ChunkPlan.Keep(known.Chunks, outline.First, outline.Last, cut.Replica.Log.TermOf, ChunkBytes);

        // Only an unproven point can carry another cluster's cut.
        if (FollowsAnotherCluster || (previous is { IsUnproven: true } && previous.Carried.ContainsKey(outline.Id)))
            await DropChangedAsync(cut, known, cancellation);

        // An idle partition would keep tiered records in its first chunk for good, for the sake of a manifest entry.
        if (Erases || (outline.OmitsTiered && cut.Manifest?.End == outline.EndOffset))
            known.Chunks.RemoveAll(chunk => chunk.First < outline.First);
        foreach (BaseSegment segment in snapshot.Segments.Except([.. known.Segments.Select(copy => copy.Segment)]))
            known.Segments.Add(await CopyAsync(cut.Replica.Log, segment, cancellation));
        EvictedEntries? evicted = cut.Evictable is { } range ? new(resources.Archive.Store, cut, range) : null;
        foreach ((LogIndex first, LogIndex last) in ChunkPlan.Gaps([.. known.Chunks], outline.First, outline.Last))
            await UploadEntriesAsync(cut, evicted, first, last, known, cancellation);
        cut.Dispose();

        byte[] state = new PartitionSnapshot(snapshot, cut.Manifest).Encode();
        bool isInline = state.Length <= MaxInlineSnapshot;
        return outline with
        {
            Snapshot = isInline ? state : [],
            SnapshotObject = isInline ? null : await PutAsync(state, cancellation),
            Segments = [.. known.Segments.OrderBy(copy => copy.Segment.FirstIndex)],
            Chunks = [.. known.Chunks],
        };
    }

    // A log keeps the deleted entries from the index record before its start.
    private static LogBase SkipDeleted(PartitionCut cut, LogBase snapshot)
    {
        const int ReadBytes = 64 << 10;
        while (snapshot.Index < snapshot.Checkpoint.Index)
        {
            using var slices = new LogSlices();
            ReadOutcome outcome = cut.Replica.Log.ReadFrames(
                snapshot.Index + 1, snapshot.Checkpoint.Index, ReadBytes, cut.Truncations, slices);
            if (outcome != ReadOutcome.Ok || slices.Entries == 0)
                break;

            foreach (LogEntry entry in slices.Frames)
            {
                if (entry.NextOffset > snapshot.LogStartOffset)
                    return snapshot;
                snapshot = snapshot with
                {
                    Index = entry.Index,
                    Term = entry.Term,
                    LogStartIndex = entry.Index + 1,
                    Epochs = [],
                };
            }
        }

        return snapshot;
    }

    private (byte[] Frames, LogIndex Last, Term LastTerm) ReadFrames(PartitionCut cut, LogIndex first, LogIndex last)
    {
        using var slices = new LogSlices();
        ReadOutcome outcome = cut.Replica.Log.ReadFrames(first, last, ChunkBytes, cut.Truncations, slices);
        if (outcome != ReadOutcome.Ok || slices.Entries == 0)
            throw new StorageException($"Entry {first} of {cut.Replica.Id} cannot be read: {outcome}.");

        byte[] frames = HeapGuard.Allocate((int)slices.Bytes);
        int at = 0;
        foreach (ReadOnlyMemory<byte> piece in slices.Pieces)
        {
            piece.CopyTo(frames.AsMemory(at));
            at += piece.Length;
        }

        return (frames, slices.Frames[^1].Index, slices.Frames[^1].Term);
    }

    private ReadOnlyMemory<byte> ReadSegment(PartitionLog log, BaseSegment segment, long position)
    {
        const int PieceBytes = 512 << 10;
        int maxBytes = ChunkBytes;
        var bytes = new ArrayBufferWriter<byte>((int)Math.Min(segment.Length - position, maxBytes));
        while (position + bytes.WrittenCount < segment.Length && bytes.WrittenCount < maxBytes - PieceBytes)
        {
            if (log.ReadPiece(segment, position + bytes.WrittenCount) is not { IsEmpty: false } piece)
                throw new StorageException($"The segment at entry {segment.FirstIndex} of {log.Group} is gone.");
            bytes.Write(piece.Span);
        }

        return bytes.WrittenMemory;
    }

    // A restore that accepts data loss changes entries, but keeps their indexes and terms.
    private async Task DropChangedAsync(PartitionCut cut, Uploaded known, CancellationToken cancellation)
    {
        foreach (LogChunk chunk in known.Chunks.FindAll(each => each.Object.Point < number))
        {
            cancellation.ThrowIfCancellationRequested();
            if (chunk.Last <= known.ComparedUpTo)
                continue;
            if (!await resources.Disk.RunAsync(() => cut.Matches(chunk)))
                known.Chunks.Remove(chunk);
            known.ComparedUpTo = chunk.Last;
        }
    }

    private async Task<SegmentCopy> CopyAsync(PartitionLog log, BaseSegment segment, CancellationToken cancellation)
    {
        SortedDictionary<long, BackupObject> parts = [];
        long position = 0;
        await PipelineAsync(() => position < segment.Length, () => resources.Disk.RunAsync(ReadNext), cancellation);
        return new SegmentCopy(segment, [.. parts.Values]);

        (ReadOnlyMemory<byte>, Action<BackupObject>) ReadNext()
        {
            long start = position;
            ReadOnlyMemory<byte> bytes = ReadSegment(log, segment, start);
            position += bytes.Length;
            return (bytes, stored => parts.Add(start, stored));
        }
    }

    private async Task UploadEntriesAsync(
        PartitionCut cut, EvictedEntries? evicted, LogIndex next, LogIndex last, Uploaded known,
        CancellationToken cancellation)
    {
        try
        {
            await PipelineAsync(() => next <= last, ReadNextAsync, cancellation);
        }
        finally
        {
            known.Chunks.Sort((one, other) => one.First.CompareTo(other.First));
        }

        async Task<(ReadOnlyMemory<byte>, Action<BackupObject>)> ReadNextAsync()
        {
            LogIndex first = next;
            ((byte[] frames, LogIndex end, Term term), bool wasEvicted) = await ReadEitherTierAsync(first);
            next = end + 1;
            cut.Pin.KeepFrom(next);
            return (frames, stored => known.Chunks.Add(new LogChunk(first, end, term, stored, wasEvicted)));
        }

        async Task<((byte[], LogIndex, Term), bool)> ReadEitherTierAsync(LogIndex first)
        {
            try
            {
                return (await resources.Disk.RunAsync(() => ReadFrames(cut, first, last)), false);
            }
            catch (StorageException) when (evicted is not null && first < cut.Replica.Log.SendableIndex)
            {
                // Under disk pressure, eviction ignores the pin.
                return (await evicted.ReadAsync(first, last, ChunkBytes, cancellation), true);
            }
        }
    }

    /// <summary>Reads objects in order and uploads them concurrently.</summary>
    /// <param name="readNext">Its calls run one at a time, and so do the actions that it returns.</param>
    private async Task PipelineAsync(
        Func<bool> hasMore,
        Func<Task<(ReadOnlyMemory<byte> Bytes, Action<BackupObject> Stored)>> readNext,
        CancellationToken cancellation)
    {
        List<Task> puts = [];
        var gate = new Lock();
        while (hasMore() && !puts.Exists(put => put.IsCompleted && !put.IsCompletedSuccessfully))
        {
            puts.RemoveAll(put => put.IsCompletedSuccessfully);
            var read = new TaskCompletionSource<bool>(TaskCreationOptions.RunContinuationsAsynchronously);
            puts.Add(StepAsync(read));
            if (!await read.Task)
                break;
        }

        await Waiting.AllAsync(puts);

        async Task StepAsync(TaskCompletionSource<bool> read)
        {
            bool hasTurn = false;
            try
            {
                await _turns.EnterAsync(cancellation);
                hasTurn = true;
                (ReadOnlyMemory<byte> bytes, Action<BackupObject> stored) = await readNext();
                read.SetResult(true);
                BackupObject uploaded = await PutAsync(bytes, cancellation);
                lock (gate)
                    stored(uploaded);
            }
            finally
            {
                read.TrySetResult(false);
                if (hasTurn)
                    _turns.Leave();
            }
        }
    }

    private async Task<BackupObject> PutAsync(ReadOnlyMemory<byte> bytes, CancellationToken cancellation)
    {
        if (bytes.Length <= Packer.MaxObjectBytes)
            return await _packer.AddAsync(bytes, cancellation);

        BackupObject stored = await resources.Archive.WriteAsync(number, resources.NewId(), bytes, cancellation);
        resources.Uploaded(bytes.Length);
        return stored;
    }

    private sealed class Uploaded(PartitionBackup? previous)
    {
        public List<SegmentCopy> Segments { get; } = [.. previous?.Segments ?? ImmutableArray<SegmentCopy>.Empty];

        public List<LogChunk> Chunks { get; set; } = [.. previous?.Chunks ?? ImmutableArray<LogChunk>.Empty];

        public LogIndex ComparedUpTo { get; set; }
    }
}
