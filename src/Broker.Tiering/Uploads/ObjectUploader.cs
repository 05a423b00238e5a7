using System.Text;
using Broker.Model;
using Broker.Replication;
using Broker.Server.Partitions.Remote;
using Broker.Tiering.Manifests;
using Broker.Tiering.Objects;
using Broker.Tiering.Stores;

namespace Broker.Tiering.Uploads;

/// <summary>
/// Uploads and verifies the objects of all partitions, within a broker's limits on memory and rate. Thread-safe.
/// </summary>
/// <param name="concurrency">How many objects may be in memory.</param>
internal sealed class ObjectUploader(IObjectStore store, int concurrency, Func<long> bytesPerSecond, TimeProvider time)
{
    private const int MaxMarkedTopics = 10_000;

    private readonly Turns _turns = new(concurrency);
    private readonly Lock _gate = new();
    private readonly HashSet<TopicId> _marked = [];
    private readonly TransferRate _rate = new(bytesPerSecond, time);
    private long _uploadedBytes;

    public int Concurrency => concurrency;

    public long UploadedBytes => Volatile.Read(ref _uploadedBytes);

    /// <summary>Call it before a topic's first upload, so that the objects are found once it is deleted.</summary>
    public async Task MarkAsync(TopicId topic, string name, CancellationToken cancellation)
    {
        lock (_gate)
        {
            if (_marked.Contains(topic))
                return;
        }

        (await store.PutAsync(RemoteKeys.MarkerOf(topic), Encoding.UTF8.GetBytes(name), cancellation)).ThrowIfFailed();
        lock (_gate)
        {
            if (_marked.Count >= MaxMarkedTopics)
                _marked.Clear();
            _marked.Add(topic);
        }
    }

    public void ForgetMark(TopicId topic)
    {
        lock (_gate)
            _marked.Remove(topic);
    }

    /// <summary>Waits for memory, builds an object for a draft and begins its upload. Null if none was built.</summary>
    public async Task<(RemoteEntry Entry, ObjectIndex Index, Task Upload)?> StartAsync(
        ManifestDraft draft, Func<Task<SealedObject?>> build, CancellationToken cancellation)
    {
        await _turns.EnterAsync(cancellation);
        SealedObject? built = null;
        try
        {
            built = await build();
        }
        finally
        {
            if (built is null)
                _turns.Leave();
        }

        if (built is null)
            return null;

        RemoteEntry entry = draft.Name(built.Entry);
        return (entry, built.Index, UploadAsync(built, entry, cancellation));
    }

    /// <summary>Reads an object or page through the origin, and stores it under the same key.</summary>
    public async Task CopyAsync(PartitionId id, RemoteEntry entry, CancellationToken cancellation)
    {
        using var turn = await _turns.EnterAsync(cancellation);
        await _rate.WaitAsync(entry.Length, cancellation);
        await PutAsync(id, entry, await RemoteObjects.ReadAsync(store, id, entry, cancellation), cancellation);
    }

    /// <summary>Returns whether the store may still read the bytes, for an attempt that it abandoned.</summary>
    /// <exception cref="IOException">The upload failed, or could not be verified.</exception>
    public async Task<bool> PutAsync(
        PartitionId id, RemoteEntry entry, ReadOnlyMemory<byte> bytes, CancellationToken cancellation)
    {
        string key = RemoteKeys.Of(id, entry);
        StoreResult put = await store.PutAsync(key, bytes, cancellation);
        put.ThrowIfFailed();

        // The store has checked the content against a digest. This proves that it serves the object, at its length.
        int from = entry.IsPage ? 0 : (int)entry.Bytes;
        byte[] stored = (await store.GetRangeAsync(key, from, bytes.Length - from + 1, cancellation)).OrThrow();
        if (!bytes.Span[from..].SequenceEqual(stored))
            throw new CorruptObjectException(key, "the store returned other bytes than were uploaded");

        Interlocked.Add(ref _uploadedBytes, bytes.Length);
        return put.MayStillRead;
    }

    private async Task UploadAsync(SealedObject built, RemoteEntry entry, CancellationToken cancellation)
    {
        try
        {
            await _rate.WaitAsync(entry.Length, cancellation);

            // Otherwise, and after a failure, the buffer is left to the garbage collector instead of the pool.
            if (!await PutAsync(built.Index.Partition, entry, built.Bytes, cancellation))
                built.Buffer.Release();
        }
        finally
        {
            _turns.Leave();
        }
    }
}
