using Broker.Model;
using Broker.Replication;
using Broker.Server.Partitions;
using Broker.Server.Partitions.Remote;
using Broker.Tiering.Objects;

namespace Broker.Tiering.Uploads;

/// <summary>
/// Evicts the segments of one replica, in any role. A committed manifest proves only that records were once uploaded,
/// so the replica first confirms that its own store holds them now. One caller at a time.
/// </summary>
internal sealed class Evictor(Replica replica, Partition partition, UploadResources shared)
{
    private static readonly TimeSpan ConfirmationLifetime = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan MissingPause = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan WarnAfter = TimeSpan.FromSeconds(15);

    private readonly RetriedTask _checks = shared.NewTask(replica.Id, "confirming remote objects before eviction");
    private volatile Confirmation? _last;
    private long? _blockedSince;
    private bool _hasLogged;

    /// <summary>The records that prevent an eviction which is due.</summary>
    public MissingRange? Missing => _blockedSince is null ? null : _last?.Missing;

    /// <summary>Why an eviction has been due for a while, for health; otherwise null.</summary>
    public string? Problem => _blockedSince is { } since && shared.Time.GetElapsedTime(since) >= WarnAfter
        ? $"{shared.Cluster.Image.FindTopic(replica.Id.Topic)?.Name}-{replica.Id.Index}: {Cause}"
        : null;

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
            return Unblock();
        }

        (long olderThan, long maxBytes) = Eviction.LimitsOf(settings, pressure, replica.Log.SizeInBytes, now);
        Offset? CutAt(Offset uploaded) =>
            replica.Log.EvictionCut(olderThan, maxBytes, uploaded, replica.CommitIndex)?.FirstOffset;
        if (CutAt(manifest.End) is not { } due)
            return Unblock();

        bool isIdle = _checks.Running.IsCompleted;
        Confirmation? last = _last;
        if (last is not null && last.Manifest.Lineage == manifest.Lineage
            && shared.Time.GetElapsedTime(last.At) < ConfirmationLifetime && CutAt(last.Below) is not null)
        {
            replica.Evict(olderThan, maxBytes, last.Below, partition.Evict);
            return Unblock();
        }

        _blockedSince ??= shared.Time.GetTimestamp();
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

    private async Task CheckAsync(
        RemoteManifest manifest, Offset due, Func<Offset, bool> isUseful, CancellationToken cancellation)
    {
        await shared.Checks.EnterAsync(cancellation);
        try
        {
            Offset from = Offset.Max(partition.Replica.LocalStart, replica.Log.DeletedBelow);
            (Offset confirmed, MissingRange? missing) =
                await shared.Check.RunAsync(replica.Id, manifest, from, due, isUseful, cancellation);
            _last = new Confirmation(manifest, confirmed, missing, shared.Time.GetTimestamp());
        }
        finally
        {
            shared.Checks.Leave();
        }
    }

    private sealed record Confirmation(RemoteManifest Manifest, Offset Below, MissingRange? Missing, long At);
}
