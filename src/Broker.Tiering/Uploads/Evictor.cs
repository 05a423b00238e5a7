using Broker.Model;
using Broker.Replication;
using Broker.Server.Partitions;
using Broker.Server.Partitions.Remote;
using Broker.Tiering.Objects;
using Broker.Tiering.Stores;

namespace Broker.Tiering.Uploads;

/// <summary>
/// Evicts the segments of one replica, in any role. A committed manifest proves only that records were once uploaded,
/// so the replica first confirms that its own store holds them now. It also confirms each segment early, so that a
/// filling disk can evict it during an outage. One caller at a time.
/// </summary>
internal sealed class Evictor(Replica replica, Partition partition, UploadResources shared)
{
    private static readonly TimeSpan ConfirmationLifetime = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan MissingPause = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan OutageAfter = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan WarnAfter = TimeSpan.FromSeconds(15);
    private static readonly TimeSpan EarlyInterval = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan EarlyMissingPause = TimeSpan.FromMinutes(1);

    private readonly RetriedTask _checks = shared.NewTask(replica.Id, "confirming remote objects before eviction");
    private readonly RetriedTask _earlyChecks = shared.NewTask(replica.Id, "confirming new remote objects");
    private volatile Confirmation? _last;

    // The early checks continue one another, so the latest covers all local records below its offset.
    private volatile Confirmation? _early;
    private long? _earlyTriedAt;

    // The latest check failed for another reason than an outage.
    private volatile bool _isRefused;
    private long? _blockedSince;
    private bool _hasLogged;

    /// <summary>The records that prevent an eviction which is due.</summary>
    public MissingRange? Missing => _blockedSince is null ? null : _last?.Missing;

    /// <summary>Why an eviction has been due for a while, for health; otherwise null.</summary>
    public string? Problem => _blockedSince is { } since && shared.Time.GetElapsedTime(since) >= WarnAfter
        ? $"{shared.Cluster.Image.FindTopic(replica.Id.Topic)?.Name}-{replica.Id.Index}: {Cause}"
        : null;

    private Offset Start => Offset.Max(partition.Replica.LocalStart, replica.Log.DeletedBelow);

    private string Cause => _checks.Error ?? _last?.Missing switch
    {
        null => "the store has not responded",
        { Entry: { } entry } missing => $"offsets {missing.First} to {missing.Next - 1} are not in the store, because "
            + $"{shared.Store.Url}/{RemoteKeys.Of(replica.Id, entry)} is missing or corrupt",
        var missing => $"offsets {missing.First} to {missing.Next - 1} are on this disk, but not in the manifest",
    };

    /// <summary>Does not block. Returns the check that it has started, if any.</summary>
    public Task? Tick(DiskPressure pressure, long now, CancellationToken cancellation)
    {
        // The manifest of a lost cluster may list deleted objects, until a leader has repaired it.
        if (partition.Settings is not { IsTiered: true } settings
            || partition.Remote.Manifest is not { IsRetired: false, Entries.IsEmpty: false } manifest
            || manifest.Cluster != shared.Cluster.Image.ClusterId)
        {
            (_last, _early) = (null, null);
            return Unblock();
        }

        (long olderThan, long maxBytes) = Eviction.LimitsOf(settings, pressure, replica.Log.SizeInBytes, now);
        Offset? CutAt(Offset uploaded) =>
            replica.Log.EvictionCut(olderThan, maxBytes, uploaded, replica.CommitIndex)?.FirstOffset;
        if (CutAt(manifest.End) is not { } due)
            return Unblock() ?? CheckEarly(manifest, cancellation);

        bool isIdle = _checks.Running.IsCompleted;
        Confirmation? last = _last;
        if (last is not null && last.AppliesTo(manifest)
            && shared.Time.GetElapsedTime(last.At) < ConfirmationLifetime && CutAt(last.Below) is not null)
        {
            replica.Evict(olderThan, maxBytes, last.Below, partition.Evict);
            return Unblock();
        }

        _blockedSince ??= shared.Time.GetTimestamp();
        if (pressure != DiskPressure.None && shared.Time.GetElapsedTime(_blockedSince.Value) >= OutageAfter
            && !_isRefused && shared.Ownership.IsOwner && _early is { } early && early.AppliesTo(manifest))
        {
            Offset below = last?.Missing is null ? early.Below : Offset.Min(early.Below, last.Below);
            replica.Evict(olderThan, maxBytes, below, partition.Evict);
        }

        if (!_hasLogged && last?.Missing is not null && Problem is not null)
        {
            UploadLog.EvictionBlocked(shared.Logger, replica.Id, Cause);
            _hasLogged = true;
        }

        bool isUnchanged = last?.Missing is not null && ReferenceEquals(last.Manifest, manifest);
        if (!isIdle || !_checks.IsReady(isUnchanged ? MissingPause : TimeSpan.Zero))
            return null;

        _checks.Start(token => CheckAsync(manifest, due, offset => CutAt(offset) is not null, token), cancellation);
        return _checks.Running;
    }

    private Task? Unblock()
    {
        (_blockedSince, _hasLogged) = (null, false);
        return null;
    }

    /// <summary>Confirms each uploaded segment once, before its eviction is due.</summary>
    private Task? CheckEarly(RemoteManifest manifest, CancellationToken cancellation)
    {
        if ((_earlyTriedAt is { } at && shared.Time.GetElapsedTime(at) < EarlyInterval) || !shared.Ownership.IsOwner
            || !_earlyChecks.IsReady(_early?.Missing is null ? TimeSpan.Zero : EarlyMissingPause))
        {
            return null;
        }

        _earlyTriedAt = shared.Time.GetTimestamp();
        Offset from = _early is { } early && early.AppliesTo(manifest) ? Offset.Max(early.Below, Start) : Start;

        // Keeping one byte leaves out the active segment, which would need a check after every upload.
        if (replica.Log.EvictionCut(-1, 1, manifest.End, replica.CommitIndex)?.FirstOffset is not { } below
            || below <= from)
        {
            return null;
        }

        _earlyChecks.Start(
            async token => _early = await ConfirmAsync(shared.EarlyChecks, manifest, from, below, _ => true, token),
            cancellation);
        return _earlyChecks.Running;
    }

    private async Task CheckAsync(
        RemoteManifest manifest, Offset due, Func<Offset, bool> isUseful, CancellationToken cancellation)
    {
        try
        {
            // Costs no request. Without it, a cluster that has lost the prefix would repeat all lookups for ever.
            (await shared.Ownership.AdmitAsync(cancellation)).ThrowIfFailed();
            _last = await ConfirmAsync(shared.Checks, manifest, Start, due, isUseful, cancellation);
            _isRefused = false;
        }
        catch (StoreException failure)
        {
            _isRefused = failure.Status is not (StoreStatus.Unavailable or StoreStatus.TimedOut);
            throw;
        }
    }

    private async Task<Confirmation> ConfirmAsync(
        Turns turns, RemoteManifest manifest, Offset from, Offset below, Func<Offset, bool> isUseful,
        CancellationToken cancellation)
    {
        using var turn = await turns.EnterAsync(cancellation);
        (Offset confirmed, MissingRange? missing) = await shared.Check.RunAsync(
            replica.Id, manifest, Offset.Max(from, Start), below, isUseful, cancellation);
        return new Confirmation(manifest, confirmed, missing, shared.Time.GetTimestamp());
    }

    private sealed record Confirmation(RemoteManifest Manifest, Offset Below, MissingRange? Missing, long At)
    {
        /// <summary>Turning tiering off and on again lowers the end within one lineage.</summary>
        public bool AppliesTo(RemoteManifest current) => Manifest.Lineage == current.Lineage && Below <= current.End;
    }
}
