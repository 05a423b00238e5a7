using System.Collections.Concurrent;
using System.Collections.Immutable;
using Broker.Metadata;
using Broker.Model;
using Broker.Server;
using Broker.Server.Configuration;
using Broker.Server.Configuration.Live;
using Broker.Server.Recovery;
using Broker.Storage;
using Broker.Tiering.Backups;
using Broker.Tiering.Objects;
using Broker.Tiering.Retaining;
using Broker.Tiering.Sites;
using Broker.Tiering.Stores;

namespace Broker.Tiering.Restoring;

internal sealed record RestoreRequest
{
    /// <summary>Null for the latest.</summary>
    public long? Point { get; init; }

    /// <summary>The brokers that get replicas, besides the metadata voters.</summary>
    public IReadOnlyList<BrokerId> Brokers { get; init; } = [];

    /// <summary>Overrides <see cref="ClusterRestore.Objection"/>, and does not wait for the old cluster.</summary>
    public bool Force { get; init; }

    /// <summary>Allows a point that is partial, has lost objects, or has a retired setting that kept data.</summary>
    public bool AcceptsLoss { get; init; }

    /// <summary>Downloads all tiered objects to find the corrupt ones, however long that takes.</summary>
    public bool VerifiesTiered { get; init; }

    /// <summary>A claim that the caller has already watched for <see cref="OwnerWatch.Silence"/>.</summary>
    public StoreClaim? LostOwner { get; init; }
}

internal readonly record struct RestoreProgress(int Replicas, int TotalReplicas, long Bytes, long TotalBytes);

// The steps, each durable before the next. A repeated command continues from the marker.
//   1. wait until the old cluster is silent, and create or join the record in the bucket
//   2. store the record as a marker in the data directory, which keeps the broker from starting
//   3. transfer the prefix to the new cluster, which fences the old one, and fix the point in the bucket
//   4. write the replicas, agree on their losses with the other brokers, and write the metadata log and cluster id
//   5. mark this broker as finished in the bucket, and delete the marker

/// <summary>Plans and runs the restore of one stopped broker. Not thread-safe.</summary>
internal sealed class ClusterRestore
{
    /// <summary>Once losses are accepted, a long history need not delay the start. The new cluster checks it.</summary>
    private static readonly TimeSpan TieredCheckTimeout = TimeSpan.FromSeconds(30);

    private readonly BrokerOptions _options;
    private readonly BrokerEnvironment _environment;
    private readonly IObjectStore _store;
    private readonly RestoreLog _restores;
    private readonly RestoreRequest _request;
    private readonly RecoveryFiles _files;
    private readonly string _root;

    private BackupArchive _source;

    // The owner is a restored cluster that started without this broker.
    private bool _isLate;

    // The promotion can be undone, so the prefix stays with the old cluster.
    private bool _isProvisional;

    private ClusterRestore(
        BrokerOptions options,
        BrokerEnvironment environment,
        IObjectStore store,
        IObjectStore source,
        RestoreRequest request)
    {
        (_options, _environment, _store, _request) = (options, environment, store, request);
        (_source, _restores) = (new BackupArchive(source), new RestoreLog(store));
        _root = Path.GetFullPath(options.DataDirectory);
        _files = new RecoveryFiles(environment.Files, _root);
    }

    public RestorePlan Plan { get; private set; } = null!;

    /// <summary>No broker has begun this restore yet, so its cluster id is not final.</summary>
    public bool IsNew { get; private set; }

    /// <summary>This data directory is already restored.</summary>
    public bool IsComplete { get; private set; }

    /// <summary>Why the restore needs <see cref="RestoreRequest.Force"/>; null if it does not.</summary>
    public string? Objection { get; private set; }

    /// <summary>The claim of the cluster that the restore takes the prefix from; null if there is none.</summary>
    public StoreClaim? Owner { get; private set; }

    /// <summary>What the restored cluster lacks, as far as the last run has found.</summary>
    public IReadOnlyList<RestoreLoss> Losses { get; private set; } = [];

    /// <summary><see cref="Losses"/> may omit tiered objects. Only if the request accepts losses.</summary>
    public bool IsHistoryUnchecked { get; private set; }

    /// <summary>The <see cref="SupersededPoints"/> that this restore pins, or has pinned.</summary>
    public long[] Superseded { get; private set; } = [];

    /// <summary>What this broker downloads.</summary>
    public long Bytes => Plan.ReplicasOn(_options.Id).Sum(each => Plan.BytesOf(each.Id));

    private bool IsStaged =>
        new RecoveryFiles(_environment.Files, _root, RecoveryFiles.SiteFolder).Exists(RecoveryFiles.Standby);

    private SupersededPoints NewerPoints => new(new BackupArchive(_store));

    private string Source => _source.Store.Url == _store.Url ? "" : _source.Store.Url;

    /// <summary>Changes nothing in the stores, and creates no data directory.</summary>
    /// <param name="store">The new cluster's own.</param>
    /// <param name="source">Holds the backup; the same as <paramref name="store"/>, except for a copy.</param>
    /// <exception cref="IOException">The restore is impossible, or would destroy or mix data.</exception>
    public static async Task<ClusterRestore> PlanAsync(
        BrokerOptions options,
        BrokerEnvironment environment,
        IObjectStore store,
        IObjectStore source,
        RestoreRequest request,
        CancellationToken cancellation)
    {
        var restore = new ClusterRestore(options, environment, store, source, request);
        await restore.PlanAsync(cancellation);
        return restore;
    }

    /// <summary>Finishes a standby's directory as a part of the restore that the site log has decided.</summary>
    /// <exception cref="IOException">It failed, and can be repeated.</exception>
    public static async Task PromoteAsync(
        BrokerOptions options, BrokerEnvironment environment, IObjectStore store, RestoreTarget target,
        Takeover takeover, CancellationToken cancellation)
    {
        RestoreRequest request = new() { Force = true, AcceptsLoss = takeover.AcceptsLoss };
        var restore = new ClusterRestore(options, environment, store, store, request)
        {
            _isProvisional = takeover.IsProvisional,
        };
        BackupPoint point = await restore._source.ReadPointAsync(takeover.Restore.Point, cancellation);
        restore._source = new BackupArchive(store) { Packs = new PackCache(store, point.Number) };
        restore.Plan = new RestorePlan(takeover.Restore, point);
        target.Prepare(restore.Plan, stages: true);
        await restore._restores.TryCreateAsync(takeover.Restore, cancellation);
        await restore.RestoreDirectoryAsync(target, _ => { }, cancellation);
    }

    /// <exception cref="BackupException">The restore would be refused.</exception>
    public void Validate()
    {
        if (Objection is not null && !_request.Force)
            throw new BackupException(Objection);
        RequireConsistency();
        if (Plan.DroppedSetting is { } dropped && !_request.AcceptsLoss)
            throw new BackupException($"Cannot restore: {dropped}. To restore anyway, add --accept-data-loss.");
        RequireSameRules();
        CheckSpace();
    }

    /// <param name="report">Called often, one call at a time, on any thread.</param>
    /// <param name="waiting">Gets the time that is left until the <see cref="Owner"/> counts as lost.</param>
    public async Task RunAsync(
        Action<RestoreProgress> report, Action<TimeSpan>? waiting, CancellationToken cancellation)
    {
        while (!IsComplete)
        {
            Validate();
            if (await MayTakeOverAsync(waiting, cancellation)
                && (!IsNew || await _restores.TryCreateAsync(Plan.Record, cancellation)))
            {
                using var target = new RestoreTarget(_options, _environment);
                await RestoreDirectoryAsync(target, report, cancellation);
                (IsNew, IsComplete) = (false, true);
            }
            else
            {
                await PlanAsync(cancellation);
            }
        }
    }

    private async Task PlanAsync(CancellationToken cancellation)
    {
        ImmutableArray<BrokerId> voters = [.. _options.MetadataVoters.Select(voter => voter.Id).Order()];
        ImmutableArray<BrokerId> brokers = [.. voters.Union(_request.Brokers).Order()];
        if (!brokers.Contains(_options.Id))
        {
            throw new BackupException(
                $"Broker {_options.Id} is not a metadata voter. Name it in --brokers on every broker, or start it with "
                + "an empty data directory after the restore.");
        }

        // The claim is read first: a broker that restores concurrently creates the record before it changes the claim.
        StoreClaim? claim = await StoreOwnership.ReadAfterLossAsync(_store, long.MaxValue, cancellation);
        RestoreRecord? last = await _restores.LatestAsync(cancellation);
        RestoreRecord? begun = FindBegun(last);
        if (begun is not null && !IsComplete && await _restores.IsAbandonedAsync(begun, cancellation))
            throw Abandoned();

        RestoreRecord? open = begun ?? (last is not null && await IsOpenAsync(last, cancellation) ? last : null);
        bool isOutdated = open is { IsOfEarlierRelease: true } && !IsComplete;
        bool matches = open is not null && !isOutdated && open.Source == Source
            && (_request.Point == open.Point || (_request.Point is null && open.IsTransferred))
            && open.Brokers.SequenceEqual(brokers) && open.Voters.SequenceEqual(voters);
        if (IsComplete && (!matches || await _source.FindPointAsync(open!.Point!.Value, cancellation) is null))
        {
            throw new BackupException(
                $"{_root} belongs to the restored cluster {begun!.Cluster}. Start the broker, or change data.dir for "
                + "another restore.");
        }

        if (begun is not null && !matches)
            throw new BackupException($"{Describe(begun)} To start over, empty {_root} and add --force.");

        if (!matches && await new IntactPoints(_source).CheckAsync(_request.Point, cancellation) is { } unreadable)
            throw new BackupException($"Cannot restore: {unreadable.Advice}.");
        BackupPoint point = await _source.ReadPointAsync(matches ? open!.Point : _request.Point, cancellation);
        (IsNew, Objection, _isLate) = (!matches, null, false);
        Superseded = Source.Length > 0 ? []
            : matches && open!.IsTransferred ? await NewerPoints.ListAsync(point.Number, cancellation)
            : await NewerPoints.PlanAsync(point.Number, cancellation);
        Owner = IsComplete || (matches && claim?.Cluster == open!.Cluster) ? null : claim;
        if (matches)
        {
            Plan = new RestorePlan(open!, point);
            return;
        }

        // The own store is not read again: a record that another broker has created since must collide with this
        // one, so that this broker joins that restore instead of superseding it.
        RestoreRecord? origin = null;
        if (Source.Length > 0)
        {
            await RequireUnusedAsync(claim, last, cancellation);
            origin = await new RestoreLog(_source.Store).LatestAsync(cancellation);
        }

        DateTimeOffset now = _environment.Time.GetUtcNow();
        int generation = 1 + Math.Max(last?.Generation ?? 0, origin?.Generation ?? 0);
        var cluster = ClusterId.New(_environment.Random);
        var record = new RestoreRecord(generation, cluster, now, Source, _request.Point, brokers, voters)
            .WithHosts([RestoreHost.Of(_options)])
            .WithFloorAbove(point, Math.Max(last?.Floor ?? 0, origin?.Floor ?? 0));
        Plan = new RestorePlan(record with { FormerClaim = claim?.Generation ?? 0 }, point);
        if (open is not null)
            Objection = $"{Describe(open)} To abandon it, add --force.";
        else if (claim is not null && await _restores.FindAsync(claim.Cluster, cancellation) is { } own)
            _isLate = await _restores.LacksAsync(own, _options.Id, cancellation);
    }

    /// <summary>False if the plan is outdated.</summary>
    private async Task<bool> MayTakeOverAsync(Action<TimeSpan>? waiting, CancellationToken cancellation)
    {
        // The --force that a late broker shares with the others must not replace the cluster that they run.
        if (Owner is not { } owner || (_request.Force && !_isLate) || owner == _request.LostOwner)
            return true;

        OwnerState state = await OwnerWatch.WatchAsync(_store, owner, _environment.Time, waiting, cancellation);
        return state == OwnerState.Running ? throw Running(owner) : state == OwnerState.Lost;
    }

    private BackupException Running(StoreClaim owner) => new(_isLate
        ? $"The restored cluster {owner.Cluster} already runs without broker {_options.Id}. Start this broker with an "
            + "empty data directory."
        : $"Cluster {owner.Cluster} is still running and writes to {_store.Url}. To replace one of its brokers, start "
            + "that with an empty data directory. For a drill, use --from with another remote.storage.url. To take "
            + "the prefix from it anyway, add --force.");

    private BackupException Abandoned() => new(
        $"This restore was abandoned: another cluster or restore has used {_store.Url} since it began. To start over, "
        + $"empty {_root} and the data directories of the other new brokers.");

    /// <summary>The restore that has written this data directory; null if the directory is unused.</summary>
    private RestoreRecord? FindBegun(RestoreRecord? last)
    {
        IFileSystem files = _environment.Files;
        DataDirectory.Verify(files, _root, _options.Id);
        if (!files.FileExists(Path.Combine(_root, "meta.json")))
            return null;

        using DataDirectory directory = OpenDirectory();
        if (_files.TryRead(RecoveryFiles.Restoring) is { } marker)
        {
            var begun = RestoreRecord.Decode(marker, _files.PathOf(RecoveryFiles.Restoring));
            return begun.Cluster == last?.Cluster ? last : throw new BackupException(
                $"{_root} holds a part of a restore that was abandoned, or is in another store. Empty the directory.");
        }

        IsComplete = !directory.Cluster.IsEmpty && directory.Cluster == last?.Cluster;
        bool isUnused = directory.Cluster.IsEmpty && (IsStaged || directory.Partitions().Count == 0);
        return IsComplete ? last : isUnused ? null : throw new BackupException(
            $"{_root} holds data of cluster {directory.Cluster}, which a restore would destroy. Change data.dir.");
    }

    // A broker that has finished may have voted since, and must not get the restore's state a second time.
    private async Task<bool> IsOpenAsync(RestoreRecord record, CancellationToken cancellation)
    {
        if ((await new BackupArchive(_store).FindDeliveredAsync(cancellation))?.Cluster == record.Cluster
            || await _restores.IsAbandonedAsync(record, cancellation))
        {
            return false;
        }

        int finished = 0;
        foreach (BrokerId broker in record.Brokers)
        {
            if (!await _restores.HasFinishedAsync(record, broker, cancellation))
                continue;
            if (broker == _options.Id)
                return false;
            finished++;
        }

        return finished < record.Brokers.Length;
    }

    private async Task RequireUnusedAsync(StoreClaim? claim, RestoreRecord? last, CancellationToken cancellation)
    {
        bool isClaimed = claim is { } owner && owner.Cluster != last?.Cluster;
        if (isClaimed || await new BackupArchive(_store).LatestNumberAsync(cancellation) > 0)
        {
            throw new BackupException(
                $"{_store.Url} holds another cluster's data, which would mix with the copy of {Source}. Set "
                + "remote.storage.url to an unused prefix.");
        }
    }

    // Even without a transaction, a group may have committed the input of records that an older partition lacks.
    private void RequireConsistency()
    {
        if (Plan.Point is not { IsComplete: false } point || _request.AcceptsLoss)
            return;
        string cause = point.IsUnproven
            ? "may hold a part of a transaction or lack schemas, because partitions had no leader"
            : $"is partial: {CarriedCuts.Describe(Plan.Original, point.Carried.Keys)} had no leader, and may lack "
                + "records whose input counts as processed";
        throw new BackupException(
            $"Backup point {point.Number} {cause}. To restore it, add --accept-data-loss."
            + (point.LastComplete is { } complete ? $" For the last complete point, add --point {complete}." : ""));
    }

    /// <summary>The old cluster may have written a point since the plan. A partial one needs consent too.</summary>
    private async Task<long> SelectLatestAsync(CancellationToken cancellation)
    {
        BackupPoint latest = await _source.ReadPointAsync(null, cancellation);
        return _request.AcceptsLoss ? latest.Number : latest.LastComplete ?? latest.Number;
    }

    // The plan knows only the configuration of the broker that began the restore.
    private void RequireSameRules()
    {
        if (_request.AcceptsLoss || Plan.Record.Hosts is not [var first, ..]
            || RestoredRules.Inherited(Plan.Original, Plan.Record with { Hosts = [RestoreHost.Of(_options)] })
                .Except(RestoredRules.Inherited(Plan.Original, Plan.Record)).ToArray() is not [_, ..] missing)
        {
            return;
        }

        throw new BackupException(
            $"Broker {_options.Id} would delete data that the old cluster and broker {first.Broker} keep. Set "
            + $"{KeptValues.Format(missing)} in its configuration, or add --accept-data-loss.");
    }

    // The listing comes first: without the mark, the new cluster has not started, so all points are the old one's.
    private async Task PinNewerPointsAsync(RestoreRecord record, long restored, CancellationToken cancellation)
    {
        long[] newer = await NewerPoints.PlanAsync(restored, cancellation);
        if (newer is [] || await _restores.WasTransferredAsync(record, cancellation))
            return;
        await NewerPoints.PinAsync(newer, cancellation);
        Superseded = newer;
    }

    // The replicas are the same with or without consent: the manifest keeps listing a lost object, so it can still be
    // put back. Without consent, the check has no timeout and a failure of the store fails the restore.
    private async Task CheckTieredAsync(CancellationToken cancellation)
    {
        var tiered = Plan.Point.Partitions.RemoveRange(
            Plan.Point.Partitions.Keys.Where(id => !Plan.Original.FindTopic(id.Topic)!.Settings.IsTiered));
        if (tiered.IsEmpty)
            return;

        var losses = new TieredLosses(_source);
        HashSet<string> suspects = await _restores.ReadTieredAsync(Plan.Record, cancellation);
        using var expiry = new CancellationTokenSource(
            _request.AcceptsLoss ? TieredCheckTimeout : Timeout.InfiniteTimeSpan, _environment.Time);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(expiry.Token, cancellation);
        try
        {
            await (_request.VerifiesTiered
                ? losses.DownloadAsync([.. tiered.Values], cancellation)
                : losses.ListAsync(Plan.Point with { Partitions = tiered }, suspects, either.Token));
            if (Source.Length == 0)
                await losses.ExcludeRepairableAsync(Plan.Point, either.Token);
        }
        catch (Exception failure) when (failure is OperationCanceledException or StoreException
            && _request.AcceptsLoss && !cancellation.IsCancellationRequested)
        {
            IsHistoryUnchecked = true;
        }

        RestoreLoss[] found = [.. losses.Found];
        Losses = [.. Losses, .. found];
        if (found is [])
            return;
        await _restores.ReportTieredAsync(Plan.Record, _options.Id, found.Select(each => each.Keys[0]), cancellation);
        if (!_request.AcceptsLoss)
            throw Incomplete(found.Select(each => each.Describe(Plan.Original)));
    }

    private void CheckSpace()
    {
        string existing = _root;
        while (!_environment.Files.DirectoryExists(existing) && Path.GetDirectoryName(existing) is { } parent)
            existing = parent;
        long free = _environment.Files.AvailableBytes(existing);
        if (!_files.Exists(RecoveryFiles.Restoring) && !IsStaged && Bytes + _options.DiskReserveBytes > free)
        {
            throw new BackupException(
                $"Broker {_options.Id} needs {ByteText.Of(Bytes + _options.DiskReserveBytes)} in {_root}, with "
                + $"disk.reserve.bytes, but only {ByteText.Of(free)} is free. Use a larger disk, or more --brokers.");
        }
    }

    private async Task RestoreDirectoryAsync(
        RestoreTarget target, Action<RestoreProgress> report, CancellationToken cancellation)
    {
        (RestoreRecord record, DataDirectory directory) = (Plan.Record, target.Directory);
        if (!directory.Cluster.IsEmpty && !_files.Exists(RecoveryFiles.Restoring))
            throw new BackupException($"{_root} has joined cluster {directory.Cluster} meanwhile.");

        // The prefix may have changed hands since the plan. Only the current restore may fence its owner.
        StoreClaim? claim = await StoreOwnership.ReadAfterLossAsync(_store, record.FormerClaim, cancellation);
        if ((await _restores.LatestAsync(cancellation))?.Cluster != record.Cluster
            || (!_isProvisional && await _restores.IsAbandonedAsync(record, cancellation)))
        {
            throw Abandoned();
        }

        if (claim is not null && claim.Cluster != record.Cluster && claim.Generation != Owner?.Generation
            && !_request.Force)
        {
            throw Running(claim);
        }

        _files.Write(RecoveryFiles.Restoring, record.Encode());
        if (record.Source.Length > 0)
        {
            (await StoreOwnership.SetOriginAsync(_store, record.Source, cancellation)).ThrowIfFailed();
            await new BackupArchive(_store).WriteMarkAsync(RemoteKeys.CopiesOrigin, Plan.Point.Number, cancellation);
        }

        if (claim?.Cluster != record.Cluster && !_isProvisional)
            (await StoreOwnership.TransferAsync(_store, record.Cluster, cancellation)).ThrowIfFailed();
        long number = record.Point ?? await SelectLatestAsync(cancellation);
        if (record.Source.Length == 0 && !_isProvisional)
            await PinNewerPointsAsync(record, number, cancellation);
        record = await _restores.MarkTransferredAsync(record with { Point = number }, cancellation);
        Plan = new RestorePlan(
            record,
            record.Point == Plan.Point.Number ? Plan.Point : await _source.ReadPointAsync(record.Point, cancellation));

        RequireConsistency();
        if (record is { IsPromotion: false, Source: "" })
            await new SiteLog(_store).RecordRestoreAsync(_options.Site.Name ?? "", Plan, cancellation);
        var accepted = new AcceptedLosses(_store, Plan, _options.Id);
        await accepted.LoadAsync(cancellation);
        do
        {
            await RestoreReplicasAsync(target, accepted, report, cancellation);
        }
        while (!await accepted.TryCommitAsync(cancellation));
        if (!record.IsPromotion)
            await CheckTieredAsync(cancellation);
        IMetadataStore metadata = _environment.RequireMetadataStore();
        metadata.Replace(directory.MetadataPath, _options.Id, directory.First, Plan.Metadata);
        directory.ReplaceCluster(record.Cluster);
        await _restores.FinishAsync(record, _options.Id, cancellation);
        target.EndStaging();
        _files.Delete(RecoveryFiles.Restoring);
    }

    private async Task RestoreReplicasAsync(
        RestoreTarget target, AcceptedLosses accepted, Action<RestoreProgress> report, CancellationToken cancellation)
    {
        (TopicImage Topic, PartitionId Id)[] replicas =
            [.. Plan.ReplicasOn(_options.Id).OrderBy(each => Plan.Point.PackOf(each.Id))];
        var progress = new RestoreProgress(0, replicas.Length, 0, Bytes);
        var gate = new Lock();
        target.Prepare(Plan);
        var restore = new ReplicaRestore(Plan, _source, target, bytes => Advance(0, bytes))
        {
            Accepted = accepted,
            AcceptsLoss = _request.AcceptsLoss,
        };
        ConcurrentQueue<string> refused = new();
        await Concurrently.ForEachAsync(replicas, target.Width, async replica =>
        {
            // A replica that needs no download never yields, and blocks on its flushes.
            await Task.Yield();
            cancellation.ThrowIfCancellationRequested();
            ImmutableArray<RestoreLoss> losses = await restore.RestoreAsync(replica.Topic, replica.Id, cancellation);
            foreach (RestoreLoss loss in losses)
                refused.Enqueue(loss.Describe(Plan.Original));
            Advance(losses.IsEmpty ? 1 : 0, 0);
        });
        target.CloseStorage();
        Losses = [.. accepted.All];
        if (!refused.IsEmpty)
            throw Incomplete(refused.Order(StringComparer.Ordinal));

        void Advance(int finished, long bytes)
        {
            lock (gate)
            {
                progress = progress with { Replicas = progress.Replicas + finished, Bytes = progress.Bytes + bytes };
                report(progress);
            }
        }
    }

    private BackupException Incomplete(IEnumerable<string> losses) => new(
        $"Backup point {Plan.Point.Number} is incomplete:\n  {string.Join("\n  ", losses)}\nEverything else is "
        + "restored. Put the objects back and repeat the command, or add --accept-data-loss to finish without them.");

    private static string Describe(RestoreRecord record) =>
        $"A restore of {(record.Point is { } point ? $"point {point}" : "the latest point")}"
        + $"{(record.Source.Length > 0 ? " from " + record.Source : "")} to the brokers "
        + $"{string.Join(',', record.Brokers)} with the metadata voters {string.Join(',', record.Voters)} has begun"
        + (record.IsOfEarlierRelease
            ? " under an earlier release, which this one cannot continue. Finish it with that release on every broker."
            : ". Use the same on every broker.");

    private DataDirectory OpenDirectory() =>
        DataDirectory.Open(_environment.Files, _root, _options.Id, _environment.Random);
}
