using Broker.Metadata;
using Broker.Model;
using Broker.Replication;
using Broker.Server.Partitions;
using Broker.Server.Partitions.Remote;
using Broker.Tiering.Manifests;
using Broker.Tiering.Objects;

namespace Broker.Tiering.Uploads;

/// <summary>
/// Decides what the leader of a tiered partition does next, during one term. Manifest changes, retention and garbage
/// collection run independently, so that none can hold up another. A new leader needs only the committed manifest.
/// </summary>
internal sealed class TieredLeader : IDisposable
{
    private static readonly TimeSpan RetirePause = TimeSpan.FromSeconds(1);

    /// <summary>A sweep lists the whole partition, so larger partitions are swept less often.</summary>
    private static readonly TimeSpan SweepPausePerObject = TimeSpan.FromMilliseconds(10);

    /// <summary>An upload that is this overdue is stuck, even if no request has failed.</summary>
    private static readonly TimeSpan MaxOverdue = TimeSpan.FromMinutes(5);

    private readonly Replica _replica;
    private readonly Partition _partition;
    private readonly Term _term;
    private readonly UploadResources _shared;
    private readonly ManifestWriter _writer;
    private readonly RetriedTask _changes;
    private readonly RetriedTask _merges;
    private readonly RetriedTask _reuploads;
    private readonly RetriedTask _retention;
    private readonly RetriedTask _sweeps;
    private readonly Cleanup _cleanup;
    private readonly CancellationTokenSource _ended = new();

    // The first offset that waited, and since when. Only Tick and the properties use them.
    private (Offset Offset, long Since)? _waiting;
    private long _mergedVersion;
    private bool _isFirstTick = true;

    // Its last upload had to wait for a turn.
    private bool _isQuiet;

    // Records below it are uploaded without waiting for a full object.
    private Offset _flushTo;
    private Offset _erasedBelow;
    private MissingRange? _reuploaded;
    private TimeSpan _sweepPause;

    public TieredLeader(Replica replica, Partition partition, Term term, UploadResources shared, Random random)
    {
        (_replica, _partition, _term, _shared) = (replica, partition, term, shared);
        _writer = new ManifestWriter(replica, partition, term, shared, random);
        _changes = shared.NewTask(replica.Id, "uploading to remote storage");
        _merges = shared.NewTask(replica.Id, "merging remote objects");
        _reuploads = shared.NewTask(replica.Id, "uploading missing records again");
        _retention = shared.NewTask(replica.Id, "applying retention to remote storage");
        _sweeps = shared.NewTask(replica.Id, "deleting unused remote objects");
        _cleanup = new Cleanup(shared.OwnStore, RemoteKeys.CleanupOf(replica.Id), shared.Grace);
        OriginCopy = new OriginCopy(replica.Id, partition, shared);
    }

    public OriginCopy OriginCopy { get; }

    /// <summary>The stable bytes that are not uploaded.</summary>
    public long LagBytes => Uploads ? _writer.BytesFrom(_writer.NextOffset) : 0;

    /// <summary>How long records have waited without any being uploaded.</summary>
    public TimeSpan Wait => _waiting is { } waiting ? _shared.Time.GetElapsedTime(waiting.Since) : TimeSpan.Zero;

    /// <summary>An upload is due, but so small that it waits for <see cref="TakeTurn"/>.</summary>
    public bool AwaitsTurn { get; private set; }

    public bool IsStuck =>
        !AwaitsTurn && Wait > _shared.Options.UploadInterval + (_changes.IsFailing ? TimeSpan.Zero : MaxOverdue);

    /// <summary>Whether a lost manifest was rebuilt without some records, which have not been deleted since.</summary>
    public bool IsIncomplete => Manifest is { IsRetired: false } manifest && manifest.Floor > _replica.Log.DeletedBelow;

    public long RemoteBytes => Manifest?.BytesBetween(_partition.Replica.LogStart, new Offset(long.MaxValue)) ?? 0;

    private RemoteManifest? Manifest => _partition.Remote.Manifest;

    private bool Uploads => _partition.Settings is { IsTiered: true, IsCopyDisabled: false };

    /// <summary>The manifest has a gap or is a lost cluster's, so objects that it omits may be needed.</summary>
    private bool NeedsRepair => _partition.Settings.IsTiered && (_writer.HasGap
        || (Manifest is { Entries.IsEmpty: false } manifest && manifest.Cluster != _shared.Cluster.Image.ClusterId));

    public bool IsFor(Replica replica, Term term) => replica == _replica && term == _term;

    /// <summary>Starts what is due. Does not block.</summary>
    /// <param name="missing">What this replica could not confirm before an eviction.</param>
    public void Tick(MissingRange? missing)
    {
        TrackWait();
        OriginCopy.Tick(_ended.Token);
        if (_changes.IsReady() && _merges.Running.IsCompleted && _reuploads.Running.IsCompleted)
            StartChange(missing);
        if (_retention.IsReady(_shared.Options.TaskInterval) && _partition.HasEvicted)
            _retention.Start(ExpireAsync, _ended.Token);
        if (_sweeps.IsReady(_sweepPause + (_isQuiet ? _shared.Quiet.SweepPause : TimeSpan.Zero))
            && Manifest is not null && !NeedsRepair)
        {
            StartSweep();
        }
    }

    /// <summary>The wait for the turn does not count towards being stuck.</summary>
    public void TakeTurn() => (AwaitsTurn, _flushTo, _waiting) = (false, _partition.LastStable, null);

    /// <summary>Cancels what is running, and completes when it has ended.</summary>
    public async Task EndAsync()
    {
        _ended.Cancel();
        await Waiting.AllAsync(
            [_changes.Running, _merges.Running, _reuploads.Running, _retention.Running, _sweeps.Running]);
        await OriginCopy.Running;
        Dispose();
    }

    public void Dispose() => _ended.Dispose();

    private void TrackWait()
    {
        Offset next = _writer.NextOffset;
        if (!_partition.Settings.IsTiered || !(_writer.HasGap || (Uploads && _partition.LastStable > next)))
            _waiting = null;
        else if (_waiting is not { } waiting || (waiting.Offset != next && !_changes.IsFailing))
            _waiting = (next, _shared.Time.GetTimestamp());
    }

    private void StartChange(MissingRange? missing)
    {
        // A new leader does not know how long records have waited, and must not restart their timer.
        if (_isFirstTick || AwaitsTurn || Wait >= _shared.Options.UploadInterval)
        {
            _isFirstTick = false;
            AwaitsTurn = !MustFlush() && !_changes.IsFailing && LagBytes is > 0 and long lag
                && _shared.Quiet.MustWait(lag);
            if (!AwaitsTurn)
                _flushTo = _partition.LastStable;
        }

        (TopicSettings settings, RemoteManifest? manifest) = (_partition.Settings, Manifest);
        bool isReady = manifest is { IsRetired: false } && manifest.Cluster == _shared.Cluster.Image.ClusterId;
        if (NeedsRepair || (settings.IsTiered && !isReady && _waiting is not null))
        {
            _changes.Start(_writer.BeginAsync, _ended.Token);
        }
        else if (manifest is not { IsRetired: false })
        {
            return;
        }
        else if (settings is { IsTiered: false, DeletesOnDisable: true })
        {
            if (_changes.IsReady(RetirePause))
                _changes.Start(_writer.RetireAsync, _ended.Token);
        }
        else if (isReady && NextReupload(missing) is { } lost)
        {
            _reuploads.Start(cancellation => ReuploadAsync(lost, cancellation), _ended.Token);
        }
        else if (isReady && IsErasureDue())
        {
            _reuploads.Start(EraseAsync, _ended.Token);
        }
        else if (isReady && IsMergeDue(manifest))
        {
            _merges.Start(_writer.MergeAsync, _ended.Token);
        }
        else if (isReady && IsUploadDue())
        {
            _isQuiet = _shared.Quiet.MustWait(LagBytes);
            _changes.Start(UploadAsync, _ended.Token);
        }
        else if (HasDeletedEntries(manifest) && _changes.IsReady(_shared.Options.TaskInterval))
        {
            _changes.Start(_writer.TrimAsync, _ended.Token);
        }
    }

    /// <summary>Considers each version once, and only while no full object or full disk is waiting.</summary>
    private bool IsMergeDue(RemoteManifest manifest)
    {
        if (manifest.Version == _mergedVersion || !Uploads || !_merges.IsReady() || _replica.HasFullMember
            || LagBytes >= _shared.Options.ObjectBytes)
        {
            return false;
        }

        _mergedVersion = manifest.Version;
        return MergePolicy.Find(manifest, _partition.Settings, _shared.MergeBytes) is not null;
    }

    private MissingRange? NextReupload(MissingRange? unconfirmed)
    {
        if (unconfirmed is not null && CanReupload(unconfirmed))
            return unconfirmed;
        while (_reuploads.IsReady() && _shared.Repairs.Take(_replica.Id) is { } entry)
        {
            var lost = new MissingRange(entry.First, entry.Next, entry);
            if (CanReupload(lost))
                return lost;
        }

        return null;
    }

    private bool CanReupload(MissingRange missing) => Uploads && missing != _reuploaded && _reuploads.IsReady()
        && Offset.Max(missing.First, _replica.Log.DeletedBelow) >= _partition.Replica.LocalStart;

    private bool IsErasureDue() => _shared.Repairs.IsErasing && _replica.Log.DeletedBelow > _erasedBelow
        && _reuploads.IsReady(_shared.Options.TaskInterval);

    private bool IsUploadDue() => LagBytes is > 0 and long lag && (lag >= _shared.Options.ObjectBytes || MustFlush());

    private bool MustFlush() => _writer.NextOffset < _flushTo || _replica.HasFullMember;

    private bool HasDeletedEntries(RemoteManifest manifest) =>
        _replica.Log.DeletedBelow is var deleted && deleted > manifest.Start
        && manifest.Entries is [var first, ..] && (first.IsPage || first.Next <= deleted);

    private async Task UploadAsync(CancellationToken cancellation)
    {
        // Bounded, so that the backoff of earlier failures also ends for a partition that never catches up.
        const int MaxRounds = 16;
        for (int round = 0; round < MaxRounds && IsUploadDue(); round++)
            await _writer.UploadAsync(MustFlush(), cancellation);
    }

    private async Task ReuploadAsync(MissingRange missing, CancellationToken cancellation)
    {
        await _writer.ReuploadAsync(missing, cancellation);
        _reuploaded = missing;
    }

    private async Task EraseAsync(CancellationToken cancellation)
    {
        Offset deleted = _replica.Log.DeletedBelow;
        await _writer.EraseAsync(cancellation);
        _erasedBelow = deleted;
    }

    private async Task ExpireAsync(CancellationToken cancellation)
    {
        if (Manifest is not { } manifest
            || _shared.Discards.RulesOf(_replica.Id) is not { Settings: { Deletes: true } settings } rules
            || settings is { RetentionMs: < 0, RetentionBytes: < 0 })
        {
            _partition.Remote.Expired = null;
            return;
        }

        long olderThan = rules.OlderThan;
        long? maxBytes =
            settings.RetentionBytes < 0 ? null : settings.RetentionBytes - _replica.Log.KnownBytesFrom(manifest.End);
        (Offset start, Offset cut, Offset tooOld) = (_partition.Replica.LogStart, Offset.Zero, Offset.Zero);
        try
        {
            await RemoteRetention.FindAsync(
                _shared.Pages, _replica.Id, manifest, start, olderThan, null, next => cut = tooOld = next,
                cancellation);
            if (maxBytes is not null)
            {
                await RemoteRetention.FindAsync(
                    _shared.Pages, _replica.Id, manifest, start, olderThan, maxBytes,
                    next => cut = Offset.Max(cut, next), cancellation);
            }
        }
        finally
        {
            _partition.Remote.Expired = new(cut, rules.Terms);
            if (cut > start && !cancellation.IsCancellationRequested)
            {
                _replica.DeleteExpired(
                    cut, _shared.KeepUnless(rules), (first, end) => rules.ReportRetention(first, end, tooOld));
            }
        }
    }

    private void StartSweep()
    {
        if (_writer.TakeGarbage())
            _cleanup.Request();
        if (_cleanup.IsDue && _shared.MayCollectGarbage && Manifest is { } manifest)
            _sweeps.Start(cancellation => SweepAsync(manifest, cancellation), _ended.Token);
    }

    private async Task SweepAsync(RemoteManifest manifest, CancellationToken cancellation)
    {
        using (await _shared.Sweeps.EnterAsync(cancellation))
            await _cleanup.RunAsync(_shared.Cluster.Image.ClusterId, CollectAsync, cancellation);

        async Task<Garbage?> CollectAsync(Garbage? due)
        {
            (long listed, Garbage? found) =
                await _shared.Collector.SweepAsync(_replica.Id, manifest, due, cancellation);
            _sweepPause = SweepPausePerObject * listed;
            return found;
        }
    }
}
