using Broker.Metadata;
using Broker.Metadata.Exchanges;
using Broker.Model;

namespace Broker.Server.Controller;

/// <summary>
/// Publishes the metadata image that this broker has applied, and lets callers wait for a change of the image or of the
/// metadata leadership.
/// </summary>
internal sealed class MetadataWatch(IMetadataLog log, TimeProvider time) : IMetadataSubscriber
{
    private readonly Pulse _changes = new();
    private readonly Lock _gate = new();
    private readonly TopicChanges _topics = new();
    private volatile ClusterImage _image = ClusterImage.Empty;
    private long _topology;
    private long _preferences;

    /// <summary>
    /// Raised after every change, in order, on the log's thread. Handlers must be quick and not throw.
    /// </summary>
    public event Action? Changed;

    /// <summary>
    /// Raised with the partition and its leader when a leadership report is applied or an image is loaded.
    /// </summary>
    public event Action<PartitionId, BrokerId>? LeaderTold;

    /// <summary>Raised with the name of a deleted topic, under the rules of <see cref="Changed"/>.</summary>
    public event Action<string>? TopicGone;

    /// <summary>Raised before an image without the topic is published, also if that comes from a snapshot.</summary>
    public event Action<TopicImage>? TopicLeaving;

    public ClusterImage Image => _image;

    /// <summary>
    /// A counter that increases when topics, partitions, replicas or their configs change. It is incremented after the
    /// image is published.
    /// </summary>
    public long Topology => Volatile.Read(ref _topology);

    /// <summary>
    /// Like <see cref="Topology"/>, for the changes that may give an existing partition another preferred leader.
    /// </summary>
    public long Preferences => Volatile.Read(ref _preferences);

    public MetadataLeadership Leadership => log.Leadership;

    /// <inheritdoc cref="IMetadataLog.LeaderOverlap"/>
    public TimeSpan LeaderOverlap => log.LeaderOverlap;

    public void Begin() => log.Subscribe(this);

    /// <summary>
    /// The image, and the topics that changed since the last call; null if any may have. Only the reconciler calls it.
    /// </summary>
    public (ClusterImage Image, IReadOnlySet<TopicId>? Topics) TakeChanges()
    {
        lock (_gate)
            return (_image, _topics.Take());
    }

    /// <summary>Makes waiters check their conditions again, after a change outside the image.</summary>
    public void Nudge() => _changes.Fire();

    public Task<bool> UntilAsync(
        Func<ClusterImage, bool> condition, TimeSpan patience, CancellationToken cancellation) =>
        _changes.UntilAsync(() => condition(_image), patience, time, cancellation);

    public Task<bool> UntilAppliedAsync(long index, TimeSpan patience, CancellationToken cancellation) =>
        UntilAsync(image => image.Index >= index, patience, cancellation);

    /// <inheritdoc cref="IClusterView.BarrierAsync"/>
    public async ValueTask<bool> BarrierAsync(TimeSpan patience, CancellationToken cancellation)
    {
        using var limit = new CancellationTokenSource(patience, time);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(limit.Token, cancellation);
        try
        {
            await log.BarrierAsync(either.Token);
            return await UntilAppliedAsync(log.Image.Index, patience, cancellation);
        }
        catch (OperationCanceledException) when (!cancellation.IsCancellationRequested)
        {
            return false;
        }
    }

    /// <summary>Waits for a known leadership that differs from the one whose request failed.</summary>
    public Task<bool> UntilLedAsync(
        MetadataLeadership refused, TimeSpan patience, CancellationToken cancellation) => _changes.UntilAsync(
            () => log.Leadership is { } now && now.Leader != BrokerId.None && now != refused,
            patience,
            time,
            cancellation);

    /// <summary>Waits until another broker is known to be the metadata leader.</summary>
    public Task<bool> UntilLedByAnotherAsync(BrokerId self, TimeSpan patience, CancellationToken cancellation) =>
        _changes.UntilAsync(
            () => log.Leadership.Leader is var now && now != BrokerId.None && now != self,
            patience,
            time,
            cancellation);

    void IMetadataSubscriber.Loaded(ClusterImage image)
    {
        foreach (TopicImage deleted in _image.Topics.Values.Where(topic => image.FindTopic(topic.Id) is null))
            TopicLeaving?.Invoke(deleted);
        Publish(image, records: null);
        foreach (TopicImage topic in image.Topics.Values)
        {
            for (int i = 0; i < topic.Partitions.Count; i++)
                LeaderTold?.Invoke(new PartitionId(topic.Id, i), topic.Partitions[i].Leader);
        }
    }

    void IMetadataSubscriber.Applied(ClusterImage image, IReadOnlyList<MetadataRecord> records)
    {
        TopicImage[] deleted =
            [.. records.OfType<TopicDeleted>().Select(each => _image.FindTopic(each.Topic)).OfType<TopicImage>()];
        foreach (TopicImage topic in deleted)
            TopicLeaving?.Invoke(topic);
        Publish(image, records);
        foreach (TopicImage topic in deleted)
            TopicGone?.Invoke(topic.Name);
        foreach (LeadershipReport report in records.OfType<LeadershipReported>().SelectMany(each => each.Reports))
            LeaderTold?.Invoke(new PartitionId(report.Topic, report.Partition), report.Leader);
    }

    void IMetadataSubscriber.LeadershipChanged(MetadataLeadership leadership) => Tell();

    private static bool KeepsPreferences(MetadataRecord record) => record
        is TopicCreated or SingleReplicaCreated or PartitionsAdded or TopicDeleted or LeadershipReported
        or GroupConfigsChanged or QueueDeletionChanged or ProducerIdsAllocated or AccessChanged or TopicCharged
        or TeamSet or TeamRemoved or ProtectionChanged or TopologyRecord or FormerPasswords;

    private void Publish(ClusterImage image, IReadOnlyList<MetadataRecord>? records)
    {
        lock (_gate)
        {
            _image = image;
            if (_topics.Add(records))
                Interlocked.Increment(ref _topology);
            if (records?.All(KeepsPreferences) != true)
                Interlocked.Increment(ref _preferences);
        }

        Tell();
    }

    private void Tell()
    {
        Changed?.Invoke();
        _changes.Fire();
    }
}
