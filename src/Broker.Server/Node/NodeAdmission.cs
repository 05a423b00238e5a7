using Broker.Metadata;
using Broker.Model;
using Broker.Replication;
using Broker.Server.Configuration;
using Broker.Server.Controller;
using Broker.Server.Controller.Copies;
using Broker.Server.Controller.Liveness;
using Broker.Server.Health;
using Broker.Storage;
using Microsoft.Extensions.Logging;

namespace Broker.Server.Node;

/// <summary>
/// Decides when a broker may serve: once it has registered and has the current metadata or, without a metadata leader,
/// from the newest image that it can get, until that is too stale (docs/design/metadata-quorum.md).
/// </summary>
internal sealed partial class NodeAdmission
{
    private static readonly TimeSpan DefaultMaxStaleness = TimeSpan.FromDays(1);

    private static readonly TimeSpan LogInterval = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan BarrierTimeout = TimeSpan.FromSeconds(5);

    private readonly TaskCompletionSource _mayServeStale = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly NodeParts _parts;
    private readonly NodeControl _control;
    private readonly BrokerOptions _options;
    private readonly TimeProvider _time;
    private readonly ILogger _logger;
    private volatile bool _isAdmitted;
    private string? _obstacle;

    public NodeAdmission(NodeParts parts, NodeControl control, BrokerOptions options, TimeProvider time, ILogger logger)
    {
        (_parts, _control, _options, _time, _logger) = (parts, control, options, time, logger);
        parts.Peers.Statuses.Own = OwnStatus;
        parts.Health.AddOwn("quorum_lost", Severity.Warning, DescribeStaleness);
        control.Images.RoundCompleted += Review;
    }

    /// <summary>When the image was last known to be current.</summary>
    private DateTimeOffset ConfirmedAt =>
        DateTimeOffset.FromUnixTimeMilliseconds(_parts.Copy.ConfirmationOf(_parts.Log.Image));

    /// <summary>Null if there is no limit, which is so if the metadata holds no access that could be revoked.</summary>
    private TimeSpan? MaxStaleness =>
        _control.Watch.Image.Access is { Acls.IsEmpty: true, Credentials.IsEmpty: true } ? null
        : _options.MaxMetadataStaleness > TimeSpan.Zero ? _options.MaxMetadataStaleness
        : DefaultMaxStaleness;

    /// <summary>
    /// Completes when replicas may be created: at <see cref="FeatureLevel.Floor"/>, or from a copy of the metadata that
    /// no quorum can raise.
    /// </summary>
    /// <param name="cause">Returns why no metadata leader is known.</param>
    public Task WaitForFloorAsync(Func<string> cause, CancellationToken stop) =>
        WaitOrStartStaleAsync(_parts.Floor.Reached, cause, stop);

    /// <summary>
    /// Lets 1.4.0 open the data directory again, once the stored metadata keeps older releases out. Call it while the
    /// <see cref="ImageCopy"/> is running.
    /// </summary>
    public async Task ClearAheadMarkAsync(CancellationToken stopping)
    {
        await _parts.Floor.Reached.OrCancelledAsync(stopping);
        while (!await _parts.Copy.RequireAsync(_control.Watch.Image.Index)
            || !await _parts.StateFiles.RunAsync(TryClearAheadMark))
        {
            await Task.Delay(LogInterval, _time, stopping);
        }

        await Task.Delay(Timeout.InfiniteTimeSpan, _time, stopping);
    }

    /// <summary>Returns true if the image is current, and false if the broker starts without the quorum.</summary>
    /// <param name="cause">Returns why no metadata leader is known.</param>
    public async Task<bool> WaitAsync(Func<string> cause, CancellationToken stop)
    {
        await WaitOrStartStaleAsync(_control.Lifecycle.Registered, cause, stop);

        // The quorum can be lost right after the registration.
        bool isCurrent = false;
        while (!isCurrent && !_mayServeStale.Task.IsCompleted)
        {
            isCurrent = await _control.View.BarrierAsync(BarrierTimeout, stop);
            if (!isCurrent)
                NodeLog.WaitsForMetadataLeader(_logger, _parts.Log.Obstacle ?? "it does not respond");
        }

        _isAdmitted = true;
        if (!isCurrent)
            LogStartingStale(_logger, _control.Watch.Image.Index, ConfirmedAt);
        return isCurrent;
    }

    private async Task WaitOrStartStaleAsync(Task step, Func<string> cause, CancellationToken stop)
    {
        Task decided = Waiting.FirstAsync(step, _mayServeStale.Task);
        while (!await decided.WithinAsync(LogInterval, _time, stop))
        {
            if (_control.Watch.Leadership.Leader == BrokerId.None)
                NodeLog.WaitsForMetadataLeader(_logger, cause());
        }
    }

    private bool TryClearAheadMark()
    {
        try
        {
            _parts.Directory.SetAheadOfMetadata(false);
            return true;
        }
        catch (StorageException failure) when (failure is not FlushFailedException)
        {
            // The logs report a full or read-only disk.
            return false;
        }
    }

    private void Review(long newestIndex)
    {
        if (!_control.Liveness.Own.IsCutOff)
            return;

        bool isExpired = _time.GetUtcNow() - ConfirmedAt > MaxStaleness;
        if (_isAdmitted && isExpired)
        {
            LogExpired(_logger, ConfirmedAt);
            throw new RefusedByClusterException("The metadata is too stale to serve clients.", new MetadataExpired());
        }

        if (_isAdmitted || _control.Watch.Leadership.Leader != BrokerId.None)
            return;

        ClusterImage image = _control.Watch.Image;
        IReadOnlyList<PeerLinkState> links = _parts.Peers.Mesh.Topology.Links;
        var start = new StaleStart(
            image,
            _parts.Identity.Wish(image.ClusterId).Details,
            _parts.Copy.MinIndex is { } own ? Math.Max(own, newestIndex) : null,
            [.. links.Where(link => link.IsTwoWay).Select(link => link.Peer)])
        {
            HasTwin = links.Any(link => link.HasTwin),
            MayHaveOldPeers = _parts.Floor.MayHaveOldPeers,
            IsExpired = isExpired,
        };
        if (start.Obstacle is not { } obstacle)
            _mayServeStale.TrySetResult();
        else if (obstacle != _obstacle)
            LogNeedsQuorum(_logger, _obstacle = obstacle);
    }

    private PeerStatus OwnStatus()
    {
        ClusterImage image = _parts.Log.Image;
        LivenessMonitor liveness = _control.Liveness;
        return new PeerStatus(
            _parts.Log.Leadership.Leader != BrokerId.None,
            image.Index,
            _parts.Copy.ConfirmationOf(image),
            liveness.IsServing ? _parts.Identity.Process : null,
            [.. image.Brokers.Keys.Where(broker => liveness.Of(broker).Contact <= PeerContact.Exited)]);
    }

    private string? DescribeStaleness()
    {
        if (!_isAdmitted || !_control.Liveness.Own.IsCutOff)
            return null;

        string limit = _control.Liveness.Own.BeyondSplit.Count > 0 && MaxStaleness is { } max
            ? $" It stops serving at {ConfirmedAt + max:u}, because it may be missing revocations."
            : "";
        return "No metadata leader responds, so the broker serves from its last metadata, which may be stale. It has "
            + $"{_parts.Copy.ProducerIds.Count} producer ids in reserve.{limit} Start the missing metadata voters, or "
            + "repair the links to them.";
    }

    [LoggerMessage(2344, LogLevel.Warning,
        "Starting without the metadata quorum, from the metadata at index {Index}, which was current at {Time:u}.")]
    private static partial void LogStartingStale(ILogger logger, long index, DateTimeOffset time);

    [LoggerMessage(2345, LogLevel.Warning, "This broker cannot start without the metadata quorum: {Cause}.")]
    private static partial void LogNeedsQuorum(ILogger logger, string cause);

    [LoggerMessage(2346, LogLevel.Error,
        "The metadata was last current at {Time:u}, and may lack revoked logins or ACLs. Refusing clients until a "
        + "metadata leader responds. To serve for longer, raise metadata.max.staleness.ms and restart.")]
    private static partial void LogExpired(ILogger logger, DateTimeOffset time);

    /// <summary>Marks the refusal after which the broker restarts, and then waits for the quorum.</summary>
    internal sealed class MetadataExpired : Exception;
}
