using Broker.Metadata;
using Broker.Replication;
using Broker.Server.Controller;
using Microsoft.Extensions.Logging;

namespace Broker.Server.Node;

// The data of every release opens, but a broker behaves only as at FeatureLevel.Floor or later. Below that level:
//   the broker refuses peers of old releases, so it neither votes nor leads among them;
//   it opens no replica and does not register, so the old release can start on its directory again;
//   the metadata leader commits nothing but the raise, and only while it hears no old peer.
// The raise is one ordinary entry. A crash before its commit changes nothing, and the next leader repeats it.

/// <summary>Brings the metadata of an old release to <see cref="FeatureLevel.Floor"/>. Thread-safe.</summary>
internal sealed partial class FeatureFloor
{
    public const string Remedy = "Stop all brokers and start them with this release, which raises the level "
        + "irreversibly. To avoid downtime, first run release 1.4.0 on every broker, including this one, and then "
        + "'broker cluster finalize'";

    private static readonly TimeSpan Interval = TimeSpan.FromMilliseconds(200);
    private static readonly TimeSpan BarrierTimeout = TimeSpan.FromSeconds(2);

    private readonly TaskCompletionSource _reached = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly PeerMesh _mesh;
    private readonly TimeProvider _time;
    private readonly ILogger _logger;
    private volatile int _level;

    /// <summary>Call before the mesh starts.</summary>
    /// <param name="stored">
    /// The level in the data directory, or null. A broker without one has no vote, and learns the level from a leader.
    /// </param>
    public FeatureFloor(int? stored, PeerMesh mesh, TimeProvider time, ILogger logger)
    {
        (_mesh, _time, _logger) = (mesh, time, logger);
        if (stored < FeatureLevel.Floor)
            RefuseOldPeers(stored.Value);
    }

    /// <summary>Completes when this broker's image is at the floor or above.</summary>
    public Task Reached => _reached.Task;

    /// <summary>Names the old peers for which the raise waits; null if there are none.</summary>
    public string? Obstacle => IsBelow && _mesh.OldPeers is [_, ..] old
        ? $"the metadata is at feature level {_level}, and an older release is running on "
            + $"{(old.Length == 1 ? "broker" : "brokers")} {string.Join(", ", old)}. {Remedy}"
        : null;

    /// <summary>Whether the level is below the floor, and an old peer is running or may not have responded.</summary>
    public bool MayHaveOldPeers => IsBelow && (_mesh.IsDialing || _mesh.OldPeers.Length > 0);

    private bool IsBelow => _mesh.Versions.RefusesOldPeers;

    public async Task RunAsync(DecisionQueue decisions, MetadataWatch watch, CancellationToken stopping)
    {
        if (!IsBelow)
            await watch.UntilAsync(image => !image.ClusterId.IsEmpty, Timeout.InfiniteTimeSpan, stopping);

        string? logged = null;
        while (!IsAtFloor(watch.Image))
        {
            // An image that is still being replayed shows a level that the cluster has left.
            if (!IsBelow && await watch.BarrierAsync(BarrierTimeout, stopping) && !IsAtFloor(watch.Image))
                RefuseOldPeers(watch.Image.Level);

            if (Obstacle is { } obstacle)
            {
                Array.ForEach(_mesh.OldPeers, _mesh.Disconnect);
                if (obstacle != logged)
                    LogWaiting(_logger, logged = obstacle);
            }

            if (IsBelow && !MayHaveOldPeers && await decisions.RaiseToFloorAsync(stopping))
                LogRaised(_logger, _level, FeatureLevel.Floor);
            await watch.UntilAsync(IsAtFloor, Interval, stopping);
        }

        _mesh.Versions.RefusesOldPeers = false;
        _reached.SetResult();
        await Task.Delay(Timeout.InfiniteTimeSpan, _time, stopping);
    }

    private static bool IsAtFloor(ClusterImage image) => image.Level >= FeatureLevel.Floor;

    private void RefuseOldPeers(int level)
    {
        _level = level;
        _mesh.Versions.RefusesOldPeers = true;
        LogBelow(_logger, level, FeatureLevel.Floor);
    }

    [LoggerMessage(2350, LogLevel.Information,
        "The metadata is at feature level {Level}. The metadata leader will raise it to {Floor} once a majority of the "
        + "voters runs this release, and no broker runs an older one.")]
    private static partial void LogBelow(ILogger logger, int level, int floor);

    [LoggerMessage(2351, LogLevel.Error, "Waiting for the older brokers to stop: {Cause}.")]
    private static partial void LogWaiting(ILogger logger, string cause);

    [LoggerMessage(2352, LogLevel.Information, "Raised the cluster from feature level {Level} to {Floor}.")]
    private static partial void LogRaised(ILogger logger, int level, int floor);
}
