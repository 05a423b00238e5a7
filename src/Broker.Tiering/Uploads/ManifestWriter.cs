using Broker.Metadata;
using Broker.Model;
using Broker.Replication;
using Broker.Server.Discarding;
using Broker.Server.Partitions;
using Broker.Server.Partitions.Remote;
using Broker.Tiering.Manifests;
using Broker.Tiering.Objects;

namespace Broker.Tiering.Uploads;

/// <summary>
/// The changes that a leader makes to its partition's manifest in one term. Each uploads and verifies what it needs,
/// and then commits. One at a time.
/// </summary>
internal sealed class ManifestWriter(
    Replica replica, Partition partition, Term term, UploadResources shared, Random random)
{
    private readonly LogObjects _objects = new(replica.Log, partition, shared.Options.ObjectBytes);

    // An earlier leader may have uploaded for the next version too.
    private bool _mayHaveOrphans = true;
    private int _hasGarbage = 1;

    /// <summary>Whether evicted records are missing from the manifest.</summary>
    public bool HasGap => partition.Replica.LocalStart > NextOffset && Committed is not { IsRetired: true };

    /// <summary>Where the next object begins.</summary>
    public Offset NextOffset => Offset.Max(Committed?.End ?? Offset.Zero, replica.Log.DeletedBelow);

    private RemoteManifest? Committed => partition.Remote.Manifest;

    private PartitionId Id => replica.Id;

    /// <summary>Whether a committed change has left garbage since the last call. Any thread.</summary>
    public bool TakeGarbage() => Interlocked.Exchange(ref _hasGarbage, 0) == 1;

    /// <summary>An estimate of the stable bytes from an offset on.</summary>
    public long BytesFrom(Offset offset) => partition.LastStable is var limit && limit > offset
        ? Math.Max(1, replica.Log.BytesFrom(offset) - replica.Log.BytesFrom(limit))
        : 0;

    /// <summary>Commits a first manifest, one for this cluster, or one that closes a gap.</summary>
    public async Task BeginAsync(CancellationToken cancellation)
    {
        RemoteManifest? basis = Committed;
        if (HasGap)
        {
            await RebuildAsync(basis, cancellation);
            return;
        }

        Offset start = partition.Replica.LocalStart;
        ManifestDraft draft = Draft(basis is { IsRetired: false }
            ? basis
            : (basis ?? new RemoteManifest()) with { IsRetired = false, Start = start, End = start });
        if (basis is { Entries.IsEmpty: false })
            await RepairAsync(basis, draft, cancellation);
        await CommitAsync(basis, draft, cancellation);
        UploadLog.Began(shared.Logger, Id, draft.Manifest.End);
    }

    /// <summary>Uploads several objects in parallel and commits them together.</summary>
    /// <param name="takesAll">Whether the last may be smaller than an object should be.</param>
    public async Task UploadAsync(bool takesAll, CancellationToken cancellation)
    {
        RemoteManifest basis = Committed!;
        ManifestDraft draft = Draft(basis);
        Offset limit = partition.LastStable;
        await MarkAsync(cancellation);
        await ChangeAsync(basis, draft, StartAsync, cancellation);

        async Task StartAsync(List<Task> uploads)
        {
            while (uploads.Count < shared.Uploader.Concurrency && draft.Manifest.End < limit
                && (takesAll || uploads.Count == 0 || BytesFrom(draft.Manifest.End) >= shared.Options.ObjectBytes)
                && await shared.Uploader.StartAsync(draft, BuildAsync, cancellation) is { } started)
            {
                uploads.Add(started.Upload);
                draft.Append(started.Entry, started.Index);
            }

            if (uploads.Count == 0 && draft.Manifest.End < limit && replica.Log.DeletedBelow <= draft.Manifest.End)
                throw new IOException($"The records from offset {draft.Manifest.End} on could not be read.");
        }

        Task<SealedObject?> BuildAsync() => BuildFromLogAsync(draft.Manifest.End, limit, cancellation);
    }

    /// <summary>Uploads records that the store has lost, and that this replica still has.</summary>
    public async Task ReuploadAsync(MissingRange missing, CancellationToken cancellation)
    {
        RemoteManifest basis = Committed!;
        ManifestDraft draft = Draft(basis);
        Offset deleted = replica.Log.DeletedBelow;

        // The topic's marker may be lost too.
        shared.Uploader.ForgetMark(Id.Topic);
        await MarkAsync(cancellation);
        _mayHaveOrphans = true;
        var reupload = new Reupload(
            Id, draft, shared.Uploader, shared.Pages, (from, limit) => BuildFromLogAsync(from, limit, cancellation));
        if (!await reupload.RunAsync(missing, deleted, cancellation))
            return;

        await SpillAsync(draft, cancellation);
        await CommitAsync(basis, draft, cancellation);
        UploadLog.Reuploaded(shared.Logger, Id, Offset.Max(missing.First, deleted), missing.Next - 1);
    }

    /// <summary>Merges one run of small objects, if there is one.</summary>
    public async Task MergeAsync(CancellationToken cancellation)
    {
        RemoteManifest basis = Committed!;
        ManifestDraft draft = Draft(basis);
        if (MergePolicy.Find(draft.Manifest, partition.Settings, shared.MergeBytes) is not { } sources)
            return;

        await ChangeAsync(basis, draft, StartAsync, cancellation);
        Volatile.Write(ref _hasGarbage, 1);

        async Task StartAsync(List<Task> uploads)
        {
            if (await shared.Uploader.StartAsync(draft, BuildAsync, cancellation) is { } started)
            {
                uploads.Add(started.Upload);
                draft.Replace(started.Entry);
            }
        }

        async Task<SealedObject?> BuildAsync() =>
            await RemoteObjects.MergeAsync(shared.Store, Id, sources, shared.Options.ObjectBytes, cancellation);
    }

    /// <summary>Drops the entries below the log start.</summary>
    public Task TrimAsync(CancellationToken cancellation)
    {
        RemoteManifest basis = Committed!;
        return CommitAsync(basis, Draft(basis), cancellation);
    }

    /// <summary>Also replaces the object that holds the log start by one without the deleted batches.</summary>
    public async Task EraseAsync(CancellationToken cancellation)
    {
        RemoteManifest basis = Committed!;
        ManifestDraft draft = Draft(basis);
        Offset start = draft.Manifest.Start;
        if (await shared.Pages.FindAsync(Id, draft.Manifest, start, cancellation) is { } old && old.First < start)
        {
            _mayHaveOrphans = true;
            var reupload = new Reupload(Id, draft, shared.Uploader, shared.Pages, async (_, _) =>
                await RemoteObjects.ExtractAsync(
                    shared.Store, Id, old with { First = start }, [old], shared.Options.ObjectBytes, cancellation));
            await reupload.RunAsync(new MissingRange(old.First, old.Next, old), start, cancellation);
        }
        else if (start == basis.Start)
        {
            return;
        }

        await CommitAsync(basis, draft, cancellation);
    }

    /// <summary>Deletes the evicted records, but no unfinished jobs. Without any, gives up all objects.</summary>
    public async Task RetireAsync(CancellationToken cancellation)
    {
        if (shared.Discards.RulesOf(Id) is not { Settings: { IsTiered: false, DeletesOnDisable: true } } rules)
            return;

        Offset start = partition.Replica.LocalStart;
        if (partition.HasEvicted)
        {
            string rule = rules.Explain("remote.storage.enable", "remote.log.delete.on.disable");
            replica.DeleteExpired(
                start, shared.KeepUnless(rules),
                (first, end) => rules.Report(DiscardReason.TieringDisabled, end.Value - first.Value, rule, end));
            return;
        }

        // Another replica may have evicted jobs that this one still has.
        RemoteManifest basis = Committed!;
        var needed = new TaskCompletionSource<Offset?>(TaskCreationOptions.RunContinuationsAsynchronously);
        replica.RunOnLoop(() => needed.SetResult(shared.KeepFrom(Id)), () => needed.SetResult(Offset.Zero));
        if (await needed.Task.OrCancelledAsync(cancellation) is { } kept && Offset.Max(kept, start) < basis.End)
            return;

        Offset end = Offset.Max(basis.End, start);
        await CommitAsync(
            basis, Draft(basis with { IsRetired = true, Start = end, End = end, Epochs = [] }), cancellation);
        Volatile.Write(ref _hasGarbage, 1);
        UploadLog.Retired(shared.Logger, Id, start);
    }

    /// <summary>Replaces the objects that the cluster which wrote the manifest has deleted since.</summary>
    private async Task RepairAsync(RemoteManifest basis, ManifestDraft draft, CancellationToken cancellation)
    {
        List<(RemoteEntry Missing, List<RemoteEntry> Sources)> repairs;
        using (await shared.Sweeps.EnterAsync(cancellation))
        {
            repairs = await ManifestRepair.FindAsync(
                shared.Store, Id, basis with { Entries = draft.Manifest.Entries }, cancellation);
        }

        foreach ((RemoteEntry missing, List<RemoteEntry> sources) in repairs)
        {
            if (await shared.Uploader.StartAsync(draft, () => BuildAsync(missing, sources), cancellation) is { } copy)
            {
                await copy.Upload;
                draft.Replace(copy.Entry);
            }
        }

        async Task<SealedObject?> BuildAsync(RemoteEntry missing, List<RemoteEntry> sources)
        {
            try
            {
                return await RemoteObjects.ExtractAsync(
                    shared.Store, Id, missing, sources, shared.Options.ObjectBytes, cancellation);
            }
            catch (CorruptObjectException corrupt)
            {
                // A retry cannot help, and uploads must go on.
                UploadLog.RepairFailed(shared.Logger, Id, RemoteKeys.Of(Id, missing), corrupt.Message);
                return null;
            }
        }
    }

    private async Task RebuildAsync(RemoteManifest? basis, CancellationToken cancellation)
    {
        (Offset deleted, Offset local) = (replica.Log.DeletedBelow, partition.Replica.LocalStart);
        List<(RemoteEntry Entry, ObjectIndex Index)> found = await ManifestRecovery.FindAsync(
            shared.Store, Id, deleted, local, partition.HighWatermark,
            index => replica.Log.TermOf(index.LastIndex) == index.LastTerm, cancellation);
        Offset start = found.Count > 0 ? Offset.Max(found[0].Entry.First, deleted) : local;
        Offset floor = start > deleted ? start : basis?.Floor ?? Offset.Zero;
        var draft = new ManifestDraft(
            new RemoteManifest { Start = start, End = start, Floor = floor }, shared.Cluster.Image.ClusterId, deleted,
            random);
        await MarkAsync(cancellation);
        foreach ((RemoteEntry entry, ObjectIndex index) in found)
        {
            draft.Append(entry, index);
            await SpillAsync(draft, cancellation);
        }

        await CommitAsync(basis, draft, cancellation);
        UploadLog.Rebuilt(shared.Logger, Id, found.Count);
        if (start > deleted)
            UploadLog.RecordsMissing(shared.Logger, Id, deleted, start);
    }

    private ManifestDraft Draft(RemoteManifest basis) =>
        new(basis, shared.Cluster.Image.ClusterId, replica.Log.DeletedBelow, random);

    private Task<SealedObject?> BuildFromLogAsync(Offset from, Offset limit, CancellationToken cancellation)
    {
        long now = shared.Time.GetUtcNow().ToUnixTimeMilliseconds();
        return shared.Disk.RunAsync(() => _objects.Build(from, limit, now)).OrCancelledAsync(cancellation);
    }

    private Task MarkAsync(CancellationToken cancellation) =>
        shared.Cluster.Image.FindTopic(Id.Topic) is TopicImage topic
            ? shared.Uploader.MarkAsync(topic.Id, topic.Name, cancellation)
            : throw new IOException("The topic was deleted.");

    private Task SpillAsync(ManifestDraft draft, CancellationToken cancellation) =>
        draft.SpillAsync((page, bytes) => shared.Uploader.PutAsync(Id, page, bytes, cancellation));

    /// <param name="start">Changes the draft, and adds the uploads that it has begun to the list.</param>
    private async Task ChangeAsync(
        RemoteManifest basis, ManifestDraft draft, Func<List<Task>, Task> start, CancellationToken cancellation)
    {
        List<Task> uploads = [];
        try
        {
            try
            {
                await start(uploads);
            }
            finally
            {
                await Waiting.AllAsync(uploads);
            }

            await SpillAsync(draft, cancellation);
            await CommitAsync(basis, draft, cancellation);
        }
        catch
        {
            _mayHaveOrphans = true;
            throw;
        }
    }

    private async Task CommitAsync(RemoteManifest? basis, ManifestDraft draft, CancellationToken cancellation)
    {
        var proposal = new ManifestProposal(partition.Remote, basis, draft.Manifest.ToBytes(), term);
        if (!replica.TryPropose(proposal))
            throw new IOException("The partition has too many writes in flight to commit its manifest.");
        if (!await proposal.Result.OrCancelledAsync(cancellation))
            throw new IOException("The leader changed before the manifest was committed.");

        if (_mayHaveOrphans || draft.Manifest.Start != basis?.Start)
            Volatile.Write(ref _hasGarbage, 1);
        _mayHaveOrphans = false;
    }
}
