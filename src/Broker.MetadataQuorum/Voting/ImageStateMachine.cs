using System.Buffers;
using Broker.Metadata;
using DotNext.IO;
using DotNext.Net.Cluster.Consensus.Raft.StateMachine;

namespace Broker.MetadataQuorum;

/// <summary>
/// Applies committed entries to the image in order, and bounds the log with snapshots of the image. DotNext calls it
/// from one task at a time. <see cref="Snapshot"/> and <see cref="Renew"/> may be used concurrently with that.
/// </summary>
internal sealed class ImageStateMachine : IStateMachine
{
    /// <summary>
    /// Entries of this many bytes, or of the snapshot's size if that is more, also cause a snapshot. One entry can hold
    /// thousands of partitions, so their number alone bounds neither the log nor its replay.
    /// </summary>
    private const int BytesPerSnapshot = 16 << 20;

    private readonly ImageFeed _feed;
    private readonly SnapshotStore _store;
    private readonly VoterStore _voters;
    private readonly int _entriesPerSnapshot;
    private readonly TaskCompletionSource _trusted = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly Lock _gate = new();
    private volatile SnapshotEntry? _snapshot;
    private (long Index, long Term) _last;
    private int _entriesSinceSnapshot;
    private long _bytesSinceSnapshot;

    public ImageStateMachine(ImageFeed feed, SnapshotStore store, VoterStore voters, int entriesPerSnapshot)
    {
        _feed = feed;
        _store = store;
        _voters = voters;
        _entriesPerSnapshot = entriesPerSnapshot;
        _snapshot = store.LoadNewest();
        if (_snapshot is not null)
        {
            _last = (_snapshot.Index, _snapshot.Term);
            feed.Load(ImageCodec.Decode(new ReadOnlySequence<byte>(_snapshot.Image)));
        }
    }

    public ISnapshot? Snapshot => _snapshot;

    /// <summary>Allows entries to be applied once the log is verified, since the image cannot be rolled back.</summary>
    public void Trust() => _trusted.TrySetResult();

    public async ValueTask<long> ApplyAsync(LogEntry entry, CancellationToken token)
    {
        await _trusted.Task.WaitAsync(token);
        if (entry.IsSnapshot)
        {
            Install(entry.Index, entry.Term, await entry.ToByteArrayAsync(token: token));
        }
        else if (entry.IsConfiguration)
        {
            // DotNext saves configurations itself, except those that it applies while opening the log. These occur if
            // the process ended between committing and applying one.
            await _voters.SaveConfigurationAsync(entry, entry.Index, token);
        }
        else if (entry.TryGetPayload(out ReadOnlySequence<byte> payload) && !payload.IsEmpty)
        {
            lock (_gate)
            {
                Apply(entry, payload.ToArray());
            }
        }

        return entry.Index;
    }

    public ValueTask ReclaimGarbageAsync(long watermark, CancellationToken token)
    {
        _store.DeleteBefore(watermark);
        return ValueTask.CompletedTask;
    }

    /// <summary>
    /// Writes a new snapshot, so that older files, which may have become corrupt, are no longer needed.
    /// </summary>
    public void Renew()
    {
        lock (_gate)
        {
            SaveIfLevel();
        }
    }

    private void Apply(LogEntry entry, byte[] bytes)
    {
        EntryEffect effect = _feed.Apply(RecordCodec.Decode(new ReadOnlySequence<byte>(bytes)), bytes, entry.Index);
        (entry.Context as Proposal)?.Applied(entry.Index, entry.Term, effect);
        _last = (entry.Index, entry.Term);
        _bytesSinceSnapshot += bytes.Length;
        if (++_entriesSinceSnapshot >= _entriesPerSnapshot
            || _bytesSinceSnapshot >= Math.Max(BytesPerSnapshot, _snapshot?.Image.Length ?? 0))
        {
            SaveIfLevel();
        }
    }

    private void Install(long index, long term, byte[] bytes)
    {
        ClusterImage image = ImageCodec.Decode(new ReadOnlySequence<byte>(bytes));
        lock (_gate)
        {
            Save(new SnapshotEntry(index, term, bytes));
            _feed.Load(image);
            _last = (index, term);
        }
    }

    // Skipped while the image is ahead of the log, as on a new voter that fetched it as an observer.
    private void SaveIfLevel()
    {
        ClusterImage image = _feed.Image;
        if (_last.Index == 0 || image.Index != _last.Index)
        {
            return;
        }

        try
        {
            Save(new SnapshotEntry(_last.Index, _last.Term, ImageCodec.Encode(image)));
        }
        catch (Storage.StorageFullException)
        {
            // The log and the previous snapshot are still complete. The next attempt may find free space.
            _entriesSinceSnapshot = _entriesPerSnapshot / 2;
            _bytesSinceSnapshot /= 2;
        }
    }

    private void Save(SnapshotEntry snapshot)
    {
        _store.Save(snapshot);
        _snapshot = snapshot;
        _entriesSinceSnapshot = 0;
        _bytesSinceSnapshot = 0;
    }
}
