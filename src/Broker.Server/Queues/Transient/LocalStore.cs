using Broker.Metadata;
using Broker.Model;
using Broker.Server.Configuration;
using Broker.Server.Partitions;
using Broker.Server.Queues.State;
using Broker.Storage;

namespace Broker.Server.Queues.Transient;

/// <summary>
/// The records of a transient queue: batches in memory, and older ones in files if memory is short. A batch or file is
/// freed once all its records are finished, so a message that a consumer holds keeps only its own.
/// Thread-safe.
/// </summary>
internal sealed class LocalStore(string name, QueueRules rules, ShareBudget budget, SpillFiles files) : IQueueStore
{
    /// <summary>The memory of a chunk, apart from its batch.</summary>
    private const int ChunkCost = 128;
    private const int FileBytes = 512 << 10;

    private static readonly QueueTerms InMemory = new(QueueKind.Transient);

    private readonly Lock _gate = new();
    private readonly RangeMap<Chunk> _chunks = new();
    private volatile QueueRules _rules = rules;
    private long _end;
    private long _filesEnd;
    private long _memoryBytes;
    private long _diskBytes;
    private bool _isClosed;

    public PartitionId Id => new(_rules.Declaration, 0);

    public string Topic => name;

    public QueueTerms Terms => InMemory;

    public QueueRules Rules { get => _rules; set => _rules = value; }

    public ShareBudget Budget => budget;

    public Partition? Partition => null;

    public bool IsAttached => true;

    public long LogStart => 0;

    public long LocalStart => 0;

    public long MemoryBytes => Volatile.Read(ref _memoryBytes);

    public long DiskBytes => Volatile.Read(ref _diskBytes);

    public long EndOf(bool readCommitted) => Volatile.Read(ref _end);

    public QueueRules ConfigOf(string group, ClusterImage image) => _rules;

    /// <summary>Takes ownership of a batch, and assigns its offsets.</summary>
    public void Append(byte[] batch, int records)
    {
        lock (_gate)
        {
            StoredBatches.SetBaseOffset(batch, _end);
            Add(new(_end, _end + records, batch, null));
            Volatile.Write(ref _end, _end + records);
        }
    }

    public ValueTask<FetchOutcome> ReadAsync(long offset, int maxBytes, bool readCommitted, LogSlices into)
    {
        lock (_gate)
        {
            foreach ((_, _, Chunk chunk) in _chunks.Within(offset, long.MaxValue))
            {
                if (into.Bytes > 0 && (chunk.Batch is null || into.Bytes + chunk.Batch.Length > maxBytes))
                    return new(default(FetchOutcome));
                if (chunk.Batch is null)
                    return new(ReadFileAsync(chunk, into));
                into.AddBatches(chunk.Batch, owner: null, new(chunk.First), new(chunk.End));
            }

            into.SkipTo(new(_end));
            return new(default(FetchOutcome));
        }
    }

    public void Free(ShareLedger ledger, RangeMap<RecordState> changes)
    {
        lock (_gate)
        {
            foreach (OffsetRun<RecordState> changed in changes)
            {
                foreach ((_, _, Chunk chunk) in _chunks.Within(changed.First, changed.End))
                {
                    if (ledger.IsFinished(chunk.First, chunk.End))
                        Remove(chunk);
                }
            }
        }
    }

    /// <summary>Moves the oldest batches in memory to a file. One call at a time.</summary>
    /// <param name="end">No batch from this offset on is moved.</param>
    /// <param name="heldByUser">What the user's other queues have on disk.</param>
    /// <returns>False if there are none, or the write failed.</returns>
    public async Task<bool> SpillAsync(long end, long heldByUser)
    {
        List<Chunk> batches = [];
        long bytes = 0;
        lock (_gate)
        {
            foreach ((_, _, Chunk chunk) in _chunks.Within(_filesEnd, end))
            {
                if ((bytes += chunk.Batch!.Length) > FileBytes && batches.Count > 0)
                    break;
                batches.Add(chunk);
            }
        }

        if (batches is []
            || await files.WriteAsync(batches.ConvertAll(each => each.Batch!), DiskBytes + heldByUser) is not { } file)
        {
            return false;
        }

        lock (_gate)
        {
            // Batches may have finished during the write.
            (long first, end) = (long.MaxValue, 0);
            foreach ((_, _, Chunk chunk) in _chunks.Within(batches[0].First, _filesEnd = batches[^1].End))
            {
                (first, end) = (Math.Min(first, chunk.First), chunk.End);
                Remove(chunk);
            }

            if (first < end)
                Add(new(first, end, null, file));
            else
                files.Delete(file);
            return true;
        }
    }

    /// <summary>Discards all records, and those that are appended later.</summary>
    public void Close()
    {
        lock (_gate)
        {
            _isClosed = true;
            foreach ((_, _, Chunk chunk) in _chunks)
                Remove(chunk);
        }
    }

    /// <summary>The records of a corrupt file are lost. The read skips them, so that the later ones get out.</summary>
    private async Task<FetchOutcome> ReadFileAsync(Chunk chunk, LogSlices into)
    {
        (SharedBuffer? buffer, bool isLost) = await files.ReadAsync(chunk.File!, name, chunk.End - chunk.First);
        if (buffer is not null)
            into.AddBatches(buffer.Memory, buffer, new(chunk.First), new(chunk.End));
        else if (isLost)
            into.SkipTo(new(chunk.End));
        return default(FetchOutcome) with { Fault = buffer is null && !isLost ? PartitionFault.Storage : default };
    }

    private void Add(in Chunk chunk)
    {
        if (_isClosed)
            return;
        _chunks.Set(chunk.First, chunk.End, chunk);
        Count(chunk, 1);
    }

    private void Remove(in Chunk chunk)
    {
        _chunks.Remove(chunk.First, chunk.End);
        Count(chunk, -1);
        if (chunk.File is { } file)
            files.Delete(file);
    }

    private void Count(in Chunk chunk, int sign)
    {
        long bytes = sign * (ChunkCost + (long)(chunk.Batch?.Length ?? 0));
        Volatile.Write(ref _memoryBytes, _memoryBytes + bytes);
        Volatile.Write(ref _diskBytes, _diskBytes + (sign * (chunk.File?.Bytes ?? 0)));
        files.Memory.Reserve(bytes);
    }

    /// <summary>One batch in memory, or consecutive ones in a file.</summary>
    private readonly record struct Chunk(long First, long End, byte[]? Batch, SpillFile? File);
}
