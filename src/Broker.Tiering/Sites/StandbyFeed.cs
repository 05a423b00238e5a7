using System.Runtime.ExceptionServices;
using Broker.Metadata;
using Broker.Model;
using Broker.Replication;
using Broker.Server;
using Broker.Server.Configuration;
using Broker.Storage;
using Broker.Tiering.Backups;
using Broker.Tiering.Restoring;
using Broker.Tiering.Stores;
using Microsoft.Extensions.Logging;

namespace Broker.Tiering.Sites;

/// <summary>
/// Stages each new backup point in the background, and knows how far behind it is. The properties are thread-safe.
/// </summary>
internal sealed partial class StandbyFeed(
    BrokerOptions options, BrokerEnvironment environment, IObjectStore store, HostReport host, ILogger logger)
    : IDisposable
{
    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(500);
    private static readonly TimeSpan RetryDelay = TimeSpan.FromSeconds(2);

    /// <summary>A point that takes longer than this to stage would delay a promotion likewise.</summary>
    private static readonly TimeSpan MaxStagingTime = TimeSpan.FromSeconds(15);

    /// <summary>Between two listings, it looks only for the next number.</summary>
    private const int PollsPerListing = 20;

    private readonly BackupArchive _archive = new(store);
    private readonly TimeProvider _time = environment.Time;
    private volatile Staging? _staging;
    private volatile Progress _progress = new(0, null, null, null, null);
    private CancellationTokenSource? _stop;
    private Task _running = Task.CompletedTask;

    /// <inheritdoc cref="Staging.Hosts"/>
    public required Func<IEnumerable<RestoreHost>> Hosts { private get; init; }

    /// <summary>The time of the newest point that is staged completely.</summary>
    public DateTimeOffset? Staged => _progress.Time;

    /// <summary>Why the staged point allows a failover, but no switch; null if it allows both.</summary>
    public string? UpgradeProblem => Image is { } image ? SiteReview.FindUpgradeProblem(image) : null;

    /// <summary>The metadata of the staged point.</summary>
    public ClusterImage? Image => _progress.Image;

    /// <summary>Why a promotion would have to wait or would fail; null if it would not.</summary>
    public string? Problem => _progress switch
    {
        { Error: { } error } => error,
        { Time: null, BusySince: null } => $"{store.Url} has no backup point yet",
        { BusySince: { } since } now when now.Time is null || _time.GetElapsedTime(since) > MaxStagingTime =>
            $"it is downloading the backup, of which {ByteText.Of(_staging?.RemainingBytes ?? 0)} are left",
        _ => null,
    };

    /// <summary>Does nothing while it runs. Rethrows what has ended an earlier run.</summary>
    public void Start(CancellationToken stop)
    {
        if (_running.IsFaulted)
            ExceptionDispatchInfo.Throw(_running.Exception.InnerException!);
        if (_stop is null)
            _running = RunAsync((_stop = CancellationTokenSource.CreateLinkedTokenSource(stop)).Token);
    }

    public async Task PauseAsync()
    {
        _stop?.Cancel();
        await Waiting.FirstAsync(_running);
    }

    /// <summary>Ends the staging, and returns the open directory.</summary>
    public async Task<RestoreTarget> StopAsync()
    {
        await PauseAsync();
        return Open().Target;
    }

    public void Dispose()
    {
        _stop?.Dispose();
        _staging?.Dispose();
    }

    private Staging Open() => _staging ??= new(options, environment, store, host) { Hosts = Hosts };

    private async Task RunAsync(CancellationToken stop)
    {
        for (int polls = 0; ; polls++)
        {
            try
            {
                if (await FindNewerAsync(lists: polls % PollsPerListing == 0, stop) is { } point)
                    await StageAsync(point, stop);
                else
                    await Task.Delay(PollInterval, _time, stop);
            }
            catch (IOException failure) when (failure is not (FlushFailedException or DataDirectoryException))
            {
                if (failure.Message != _progress.Error)
                    LogFailure(logger, failure.Message);
                _progress = _progress with { Number = 0, Error = failure.Message };
                if (failure is StorageException)
                    Interlocked.Exchange(ref _staging, null)?.Dispose();
                await Task.Delay(RetryDelay, _time, stop);
            }
        }
    }

    private async Task<BackupPoint?> FindNewerAsync(bool lists, CancellationToken stop)
    {
        long staged = _progress.Number;
        if (!lists && staged > 0
            && (await store.HeadAsync(BackupArchive.KeyOf(staged + 1), stop)).Status == StoreStatus.NotFound)
        {
            return null;
        }

        long latest = await _archive.LatestNumberAsync(stop);
        return latest == staged || latest == 0 ? null : await _archive.ReadPointAsync(latest, stop);
    }

    private async Task StageAsync(BackupPoint point, CancellationToken stop)
    {
        long began = _time.GetTimestamp();
        _progress = _progress with { BusySince = _progress.BusySince ?? began };
        Staging staging = Open();
        await staging.StageAsync(point, stop);

        // The changes during a long download are still missing.
        bool isBehind = _time.GetElapsedTime(began) > MaxStagingTime
            && await _archive.LatestNumberAsync(stop) > point.Number;
        _progress = new(point.Number, point.Time, isBehind ? began : null, null, staging.Image);
    }

    [LoggerMessage(4715, LogLevel.Warning, "Cannot follow the backup, retrying: {Reason}")]
    private static partial void LogFailure(ILogger logger, string reason);

    /// <param name="Number">Of the staged point; 0 if the next poll must stage the latest again.</param>
    /// <param name="BusySince">The timestamp at which the point in progress began.</param>
    private sealed record Progress(
        long Number, DateTimeOffset? Time, long? BusySince, string? Error, ClusterImage? Image);
}
