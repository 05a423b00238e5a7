using System.Runtime.InteropServices;
using Broker.Server.Queues.State;
using Broker.Storage;

namespace Broker.Server.Queues;

/// <summary>The records that a fetch acquired in one partition. Owns their buffers until it is cleared.</summary>
internal sealed class ShareDelivery(string member, MemoryBudget budget)
{
    private List<SharedRead>? _reads;
    private List<SharedBuffer>? _copies;

    public Acquisition Acquisition { get; } = new(member);

    public List<AcquiredRange> Ranges => Acquisition.Ranges;

    /// <summary>One record batch each. A batch may contain records outside <see cref="Ranges"/>.</summary>
    public List<ReadOnlyMemory<byte>> Batches { get; } = [];

    public int Bytes { get; private set; }

    /// <summary>Set if the last read attempt stopped at records that are being downloaded.</summary>
    public Task? Download { get; set; }

    /// <summary>Why the last attempt could not reach remote storage or the metadata quorum, or null.</summary>
    public string? Obstacle { get; set; }

    /// <summary>How much more the recent reads of all share-partitions may keep.</summary>
    public long SpareBytes => (budget.Limit / 4) - budget.Used;

    public bool HasSpareMemory => SpareBytes > 0;

    public LogSlices NewRead() => new() { Budget = budget };

    /// <summary>Adds a whole batch without copying, and retains the read that holds it.</summary>
    public void Add(ReadOnlyMemory<byte> batch, SharedRead read)
    {
        if (_reads?[^1] != read)
            (_reads ??= []).Add(read.Retain());
        Add(batch);
    }

    /// <summary>Adds a copy of the acquired records of an uncompressed batch, unless that exceeds a size.</summary>
    public bool TryAddAcquired(ReadOnlyMemory<byte> batch, int[]? positions, int maxBytes)
    {
        if (StoredBatches.Filter(batch, CollectionsMarshal.AsSpan(Ranges), positions, maxBytes) is not { } copy)
            return false;
        budget.Reserve(copy.Capacity);
        (_copies ??= []).Add(copy);
        Add(copy.Memory);
        return true;
    }

    public void Clear()
    {
        _reads?.ForEach(static read => read.Release());
        foreach (SharedBuffer copy in CollectionsMarshal.AsSpan(_copies))
        {
            budget.Release(copy.Capacity);
            copy.Release();
        }

        (_reads, _copies, Bytes) = (null, null, 0);
        Batches.Clear();
        Acquisition.Clear();
    }

    private void Add(ReadOnlyMemory<byte> batch)
    {
        Batches.Add(batch);
        Bytes += batch.Length;
    }
}
