using System.Runtime.CompilerServices;
using Broker.Metadata;
using Broker.Model;

namespace Broker.MetadataQuorum;

/// <summary>
/// Holds this broker's metadata image and publishes its changes. It notifies subscribers in order and one call at a
/// time, keeps the tail of the log for observers, and wakes callers that wait for an index. Subscribers are called
/// under its lock.
/// </summary>
internal sealed class ImageFeed(int keptBytes)
{
    /// <summary>Bounds the overhead per entry, which the byte limit does not count.</summary>
    private const int MaxKeptEntries = 10_000;

    private readonly Lock _gate = new();
    private readonly LinkedList<FollowedEntry> _tail = [];
    private IMetadataSubscriber[] _subscribers = [];
    private TaskCompletionSource _changed = NewSignal();
    private ClusterImage _image = ClusterImage.Empty;
    private volatile StrongBox<MetadataLeadership> _leadership = new(MetadataLeadership.None);
    private long _leaderTerm;
    private long _tailAfter;
    private int _tailBytes;

    public ClusterImage Image => Volatile.Read(ref _image);

    /// <summary>Takes no lock, so that an I/O thread never waits while a large entry is applied.</summary>
    public MetadataLeadership Leadership => _leadership.Value;

    /// <summary>The highest term with a known leader. A failed candidate can have a higher one.</summary>
    public long LeaderTerm => Volatile.Read(ref _leaderTerm);

    /// <summary>Completes with the next change of image or leadership.</summary>
    public Task Changed
    {
        get
        {
            lock (_gate)
                return _changed.Task;
        }
    }

    public void Subscribe(IMetadataSubscriber subscriber)
    {
        lock (_gate)
        {
            _subscribers = [.. _subscribers, subscriber];
            subscriber.Loaded(_image);
            subscriber.LeadershipChanged(Leadership);
        }
    }

    /// <summary>Replaces the image, if the given one is newer.</summary>
    public void Load(ClusterImage image)
    {
        lock (_gate)
        {
            if (image.Index <= _image.Index)
                return;

            Volatile.Write(ref _image, image);
            _tail.Clear();
            _tailBytes = 0;
            _tailAfter = image.Index;
            foreach (IMetadataSubscriber subscriber in _subscribers)
                subscriber.Loaded(image);
            Signal();
        }
    }

    /// <summary>
    /// Applies a committed entry. An entry that conflicts with an earlier one changes nothing, on every broker alike.
    /// That happens if both were in flight together, as when a proposer timed out on the first. An index that is
    /// already applied is ignored: a broker that becomes a voter gets entries both from fetches and from its own log.
    /// </summary>
    public EntryEffect Apply(IReadOnlyList<MetadataRecord> records, ReadOnlyMemory<byte> bytes, long index)
    {
        lock (_gate)
        {
            if (index <= _image.Index)
                return EntryEffect.Known;

            bool applies = TryApply(records, index, out ClusterImage image);
            if (!applies)
                records = [];
            Volatile.Write(ref _image, image);
            Keep(new FollowedEntry(index, bytes));
            foreach (IMetadataSubscriber subscriber in _subscribers)
                subscriber.Applied(image, records);
            Signal();
            return applies ? EntryEffect.Applied : EntryEffect.Contradicts;
        }
    }

    /// <summary>Publishes a leadership, unless <paramref name="overtaken"/> shows that it has already ended.</summary>
    public void Lead(MetadataLeadership leadership, CancellationToken overtaken = default)
    {
        lock (_gate)
        {
            if (leadership == Leadership || overtaken.IsCancellationRequested)
                return;

            _leadership = new(leadership);
            if (leadership.Leader != BrokerId.None)
                Volatile.Write(ref _leaderTerm, Math.Max(_leaderTerm, leadership.Term));
            foreach (IMetadataSubscriber subscriber in _subscribers)
                subscriber.LeadershipChanged(leadership);
            Signal();
        }
    }

    public async ValueTask WaitAsync(long index, CancellationToken cancellation)
    {
        while (true)
        {
            Task changed = Changed;
            if (Image.Index >= index)
                return;
            await changed.WaitAsync(cancellation);
        }
    }

    /// <summary>The entries after an index; null if some of them are not kept any more.</summary>
    public IReadOnlyList<FollowedEntry>? EntriesAfter(long index)
    {
        lock (_gate)
        {
            if (index < _tailAfter || index > _image.Index)
                return null;

            // From the end, because every observer fetches after every commit.
            List<FollowedEntry> entries = [];
            for (var node = _tail.Last; node is not null && node.Value.Index > index; node = node.Previous)
                entries.Add(node.Value);

            entries.Reverse();
            return entries;
        }
    }

    private bool TryApply(IReadOnlyList<MetadataRecord> records, long index, out ClusterImage image)
    {
        try
        {
            image = _image.Apply(records, index);
            return true;
        }
        catch (MetadataRecordException contradiction) when (contradiction is not NewerVersionException)
        {
            image = _image.Apply([], index);
            return false;
        }
    }

    private void Keep(FollowedEntry entry)
    {
        _tail.AddLast(entry);
        _tailBytes += entry.Bytes.Length;
        while (_tailBytes > keptBytes || _tail.Count > MaxKeptEntries)
        {
            FollowedEntry oldest = _tail.First!.Value;
            _tail.RemoveFirst();
            _tailBytes -= oldest.Bytes.Length;
            _tailAfter = oldest.Index;
        }
    }

    private void Signal()
    {
        TaskCompletionSource signalled = _changed;
        _changed = NewSignal();
        signalled.SetResult();
    }

    private static TaskCompletionSource NewSignal() => new(TaskCreationOptions.RunContinuationsAsynchronously);
}
