using Broker.Metadata;
using Broker.Metadata.Exchanges;
using Broker.Model;
using Broker.Server.Controller;

namespace Broker.Server.Queues.Services;

/// <summary>A queue that is deleted after it has been unused for some time.</summary>
internal sealed record ExpiringQueue(string Name, TopicId Id, long ExpiryMs);

/// <summary>
/// When this broker last saw each expiring queue in use. It follows the metadata records, so other topics cost nothing.
/// A queue counts as used when the broker first learns of it, so a restart never shortens a wait. Thread-safe.
/// </summary>
internal sealed class QueueUses(TimeProvider time) : IMetadataSubscriber
{
    private static readonly TimeSpan MaxWait = TimeSpan.FromHours(1);

    private readonly long _started = time.GetTimestamp();
    private readonly Lock _gate = new();
    private readonly Pulse _changes = new();
    private readonly Dictionary<string, (ExpiringQueue Queue, long UsedAt)> _queues = [];
    private ClusterImage _image = ClusterImage.Empty;
    private long _version;

    /// <summary>Precedes skipped time, so that an earlier reason to start the wait again does not undo it.</summary>
    public event Action? Skipping;

    /// <summary>While there are such queues, it increases with their configs, the brokers and the leadership.</summary>
    public long Version => Volatile.Read(ref _version);

    public string[] Names
    {
        get
        {
            lock (_gate)
                return [.. _queues.Keys];
        }
    }

    private long Now => (long)time.GetElapsedTime(_started).TotalMilliseconds;

    /// <summary>Records a use, unless a later one is known. Returns false if the queue does not expire.</summary>
    public bool Touch(string name, long agoMs = 0)
    {
        lock (_gate)
        {
            if (!_queues.TryGetValue(name, out var entry))
                return false;
            _queues[name] = (entry.Queue, Math.Max(entry.UsedAt, Now - agoMs));
            return true;
        }
    }

    public void TouchAll()
    {
        lock (_gate)
        {
            foreach (string name in _queues.Keys.ToArray())
                Touch(name);
        }
    }

    /// <summary>Counts a test's skipped time as time without a use, except for some queues.</summary>
    public void AddIdleTime(long ms, IReadOnlySet<string> used)
    {
        Skipping?.Invoke();
        lock (_gate)
        {
            foreach ((string name, var entry) in _queues.Where(each => !used.Contains(each.Key)).ToArray())
                _queues[name] = (entry.Queue, entry.UsedAt - ms);
        }

        Notify();
    }

    /// <summary>0 for a queue that this broker does not know to expire.</summary>
    public long IdleMsOf(string name)
    {
        lock (_gate)
            return _queues.TryGetValue(name, out var entry) ? Now - entry.UsedAt : 0;
    }

    /// <summary>The queues that have expired, as far as this broker knows.</summary>
    public ExpiringQueue[] FindDue()
    {
        long now = Now;
        lock (_gate)
            return [.. from each in _queues.Values where now - each.UsedAt >= each.Queue.ExpiryMs select each.Queue];
    }

    /// <summary>Waits for a later version or, if <paramref name="untilDue"/>, at most until a queue is due.</summary>
    public Task<bool> WaitAsync(long version, bool untilDue, CancellationToken stop)
    {
        TimeSpan wait = Timeout.InfiniteTimeSpan;
        lock (_gate)
        {
            if (untilDue && _queues.Count > 0)
            {
                long left = _queues.Values.Min(each => each.UsedAt + each.Queue.ExpiryMs) - Now;
                wait = TimeSpan.FromMilliseconds(Math.Clamp(left, 1, MaxWait.TotalMilliseconds));
            }
        }

        return _changes.UntilAsync(() => Version != version, wait, time, stop);
    }

    void IMetadataSubscriber.Loaded(ClusterImage image)
    {
        lock (_gate)
        {
            _queues.Clear();
            foreach (TopicImage topic in image.Topics.Values)
                Track(image, topic);
            _image = image;
        }

        Notify();
    }

    void IMetadataSubscriber.Applied(ClusterImage image, IReadOnlyList<MetadataRecord> records)
    {
        bool hasChanged = !ReferenceEquals(image.Brokers, _image.Brokers);
        lock (_gate)
        {
            foreach (MetadataRecord record in records)
            {
                if (record is TopicDeleted deleted && _image.FindTopic(deleted.Topic) is { } gone)
                    _queues.Remove(gone.Name);
                else if (FilledBy(record) is { } filled && image.FindTopic(filled) is { } opened)
                    Touch(opened.Name);
                else if (TopicOf(record) is { } id && image.FindTopic(id) is { } topic)
                    hasChanged |= Track(image, topic);
            }

            foreach (TopicId id in DelayQueues.WithChangedExpiry(_image, image))
                hasChanged |= image.FindTopic(id) is { } topic && Track(image, topic);

            _image = image;
        }

        if (hasChanged)
            Notify();
    }

    void IMetadataSubscriber.LeadershipChanged(MetadataLeadership leadership) => Notify();

    // No worker can use a queue until its copy or restore has ended.
    private static TopicId? FilledBy(MetadataRecord record) =>
        (record as TopicCopyChanged)?.Topic ?? (record as TopicRestoreChanged)?.Topic;

    private static TopicId? TopicOf(MetadataRecord record) =>
        (record as TopicCreated)?.Topic ?? (record as TopicConfigsChanged)?.Topic;

    /// <summary>Returns whether the topic has a new expiry. Its wait then starts again.</summary>
    private bool Track(ClusterImage image, TopicImage topic)
    {
        if (image.FindQueue(topic)?.Rules.ExpiresMs is not { } expiryMs)
        {
            _queues.Remove(topic.Name);
            return false;
        }

        ExpiringQueue queue = new(topic.Name, topic.Id, expiryMs);
        if (_queues.GetValueOrDefault(topic.Name).Queue == queue)
            return false;
        _queues[topic.Name] = (queue, Now);
        return true;
    }

    private void Notify()
    {
        lock (_gate)
        {
            if (_queues.Count == 0)
                return;
            _version++;
        }

        _changes.Fire();
    }
}
