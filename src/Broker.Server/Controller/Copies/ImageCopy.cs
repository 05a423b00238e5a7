using Broker.Metadata;
using Broker.Model;
using Broker.Replication;
using Broker.Server.Partitions.Reading;
using Broker.Storage;
using Microsoft.Extensions.Logging;

namespace Broker.Server.Controller.Copies;

/// <summary>
/// Keeps the metadata image in the data directory, so that the broker can start without the quorum
/// (docs/design/metadata-quorum.md). Thread-safe.
/// </summary>
internal sealed partial class ImageCopy : IMetadataSubscriber
{
    /// <summary>While the disk hangs, the latest image replaces more entries than this.</summary>
    private const int MaxPendingEntries = 1000;

    /// <summary>Changes are collected for this long, so that a failover's reports cause no flush during it.</summary>
    private static readonly TimeSpan WriteDelay = TimeSpan.FromSeconds(1);

    /// <summary>Each attempt on a full disk encodes the whole image.</summary>
    private static readonly TimeSpan RetryDelay = TimeSpan.FromSeconds(10);

    private static readonly TimeSpan UnsecuredConfirmationInterval = TimeSpan.FromMinutes(10);

    /// <summary>Also applies without a staleness limit, because the next process may have one.</summary>
    private static readonly TimeSpan SecuredConfirmationInterval = TimeSpan.FromSeconds(15);

    private readonly Lock _gate = new();
    private readonly Pulse _changes = new();
    private readonly ImageCopyFile _file;
    private readonly DiskReads _disk;
    private readonly TimeProvider _time;
    private readonly ILogger _logger;
    private readonly Action<Exception> _fail;

    /// <summary>What the file has, if it exists. Only the disk loop changes it.</summary>
    private volatile ImageCopyHeader _header;
    private volatile ClusterImage _image = ClusterImage.Empty;

    /// <summary>The entries that the file lacks; null if it needs the whole image.</summary>
    private List<(long Index, IReadOnlyList<MetadataRecord> Records)>? _pending;
    private volatile bool _isActive;
    private volatile bool _isUrgent = true;
    private volatile bool _hasFailed;
    private long _confirmedAt;

    /// <summary>Reads the file. One of another cluster or incarnation is ignored.</summary>
    /// <param name="fail">Gets a failed flush, which must end the broker.</param>
    public ImageCopy(
        IFileSystem files, DataDirectory directory, DiskReads disk, TimeProvider time, ILogger logger,
        Action<Exception> fail)
    {
        (_file, _disk, _time, _logger, _fail) = (new ImageCopyFile(files, directory.Root), disk, time, logger, fail);
        _header = new ImageCopyHeader(directory.Cluster, directory.Incarnation);
        if (TryRead() is ({ } header, { } image)
            && (header.Cluster, header.Incarnation) == (directory.Cluster, directory.Incarnation))
        {
            (_header, Stored, _confirmedAt) = (header, image, header.ConfirmedAt);
            StoredAt = DateTimeOffset.FromUnixTimeMilliseconds(header.ConfirmedAt);
        }
    }

    /// <summary>metadata.max.staleness.ms; zero if it is not set.</summary>
    public TimeSpan MaxStaleness { get; init; }

    /// <summary>The image found at the start; null if there was none, and once the broker is admitted.</summary>
    public ClusterImage? Stored { get; private set; }

    /// <summary>A time from before this start, which no wrong clock of this process has influenced.</summary>
    public DateTimeOffset StoredAt { get; }

    /// <summary>The oldest image that is safe to use; null if that is unknown, because the file was lost.</summary>
    public long? MinIndex => _header.MinIndex > 0 ? _header.MinIndex : null;

    /// <inheritdoc cref="ImageCopyHeader.ProducerIds"/>
    public ProducerIdRange ProducerIds => _header.ProducerIds;

    /// <summary>
    /// How often an idle broker stores that its image is still current, which writes one sector. After a crash the
    /// image seems older by up to this time, which counts against the staleness limit if there are users or ACLs.
    /// </summary>
    internal TimeSpan ConfirmationInterval =>
        _image.Access is { Acls.IsEmpty: true, Credentials.IsEmpty: true } ? UnsecuredConfirmationInterval
        : MaxStaleness == TimeSpan.Zero ? SecuredConfirmationInterval
        : new(Math.Clamp(MaxStaleness.Ticks / 10, WriteDelay.Ticks, SecuredConfirmationInterval.Ticks));

    private bool IsDue
    {
        get
        {
            lock (_gate)
                return _isActive && (_isUrgent || _pending is not []);
        }
    }

    /// <summary>The image, or the stored one if that is newer.</summary>
    public ClusterImage NewerOf(ClusterImage image) =>
        Stored is { } stored && stored.Index > image.Index ? stored : image;

    /// <summary>Records that the image was current at that time, in Unix milliseconds.</summary>
    public void Confirm(long time) => Volatile.Write(ref _confirmedAt, time);

    /// <summary>When an image of this process was last known to be current, in Unix milliseconds; 0 if never.</summary>
    public long ConfirmationOf(ClusterImage image) =>
        Stored is { } stored && image.Index < Math.Max(stored.Index, _header.MinIndex)
            ? 0
            : Volatile.Read(ref _confirmedAt);

    /// <summary>Call once the broker may act on its image. Until then the file stays as it is.</summary>
    public async Task RunAsync(CancellationToken cancellation)
    {
        (Stored, _isActive) = (null, true);
        while (true)
        {
            if (await _changes.UntilAsync(() => IsDue, ConfirmationInterval, _time, cancellation))
                await _changes.UntilAsync(() => _isUrgent, WriteDelay, _time, cancellation);
            _isUrgent = false;
            await SaveAsync(header => header).OrCancelledAsync(cancellation);
            if (_hasFailed)
                await Task.Delay(RetryDelay, _time, cancellation);
        }
    }

    /// <summary>
    /// Call before creating or deleting replicas. From then on, no start uses an image from before the index. Returns
    /// false if the disk failed.
    /// </summary>
    public async Task<bool> RequireAsync(long index) => !_isActive || _header.MinIndex >= index
        || await SaveAsync(header => header with { MinIndex = Math.Max(header.MinIndex, index) });

    /// <summary>Stores the last changes in a controlled shutdown, without waiting long for a hung disk.</summary>
    public Task EndAsync() => SaveAsync(header => header).WithinAsync(2 * WriteDelay, _time, CancellationToken.None);

    /// <summary>Durably replaces the reserved producer ids. Returns false if the disk failed.</summary>
    public Task<bool> ChangeProducerIdsAsync(Func<ProducerIdRange, ProducerIdRange> change) =>
        SaveAsync(header => header with { ProducerIds = change(header.ProducerIds) });

    void IMetadataSubscriber.Loaded(ClusterImage image) => Record(image, null);

    void IMetadataSubscriber.Applied(ClusterImage image, IReadOnlyList<MetadataRecord> records) =>
        Record(image, records);

    void IMetadataSubscriber.LeadershipChanged(MetadataLeadership leadership)
    {
    }

    private void Record(ClusterImage image, IReadOnlyList<MetadataRecord>? records)
    {
        lock (_gate)
        {
            _image = image;
            if (records is null || _pending is not { Count: < MaxPendingEntries })
                _pending = null;
            else
                _pending.Add((image.Index, records));
        }

        // A broker that starts without the quorum must know of every revocation that it has enforced.
        if (records?.Any(record => record is AccessChanged or FormerPasswords or TopicDeleted) != false)
            _isUrgent = true;
        _changes.Fire();
    }

    private (ImageCopyHeader Header, ClusterImage Image)? TryRead()
    {
        try
        {
            return _file.Read();
        }
        catch (Exception failure) when (failure is StorageException or MetadataRecordException)
        {
            LogUnreadable(_logger, failure.Message);
            return null;
        }
    }

    private Task<bool> SaveAsync(Func<ImageCopyHeader, ImageCopyHeader> change) => _disk.RunAsync(() =>
    {
        try
        {
            if (_isActive)
                Save(change(_header) with { Cluster = _image.ClusterId, ConfirmedAt = ConfirmationOf(_image) });
            return _isActive;
        }
        catch (StorageException failure)
        {
            // The logs report a read-only or failing disk.
            if (failure is FlushFailedException)
                _fail(failure);
            return false;
        }
    });

    private void Save(ImageCopyHeader header)
    {
        ClusterImage image;
        List<(long Index, IReadOnlyList<MetadataRecord> Records)>? entries;
        lock (_gate)
            (image, entries, _pending) = (_image, _pending, []);
        try
        {
            if (entries is null || !_file.TryAppend(header, entries))
                _file.Replace(header = header with { MinIndex = image.Index }, image);
            _hasFailed = false;
        }
        catch (StorageException failure) when (failure is not FlushFailedException)
        {
            lock (_gate)
                (_pending, _hasFailed) = (null, true);
            _file.Supersede(header = header with { MinIndex = image.Index });
        }

        _header = header;
    }

    [LoggerMessage(2343, LogLevel.Warning,
        $"Ignoring {ImageCopyFile.Name}, so this start needs the metadata quorum: {{Reason}}")]
    private static partial void LogUnreadable(ILogger logger, string reason);
}
