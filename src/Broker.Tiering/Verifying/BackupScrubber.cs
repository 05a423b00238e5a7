using System.Collections.Immutable;
using Broker.Model;
using Broker.Replication;
using Broker.Server.Configuration;
using Broker.Tiering.Backups;
using Broker.Tiering.Retaining;
using Broker.Tiering.Stores;
using Microsoft.Extensions.Logging;

namespace Broker.Tiering.Verifying;

/// <summary>
/// Checks what the points need for as long as a broker leads the metadata (docs/design/disaster-recovery.md). Three
/// loops share the state: one lists the objects of the latest point, one downloads those of all points, and one acts on
/// the findings.
/// </summary>
/// <param name="repair">Asks the brokers to upload objects again.</param>
internal sealed partial class BackupScrubber(
    BackupArchive archive,
    Func<BackupPoint> latest,
    Func<BackupOptions> options,
    Func<NeededObject[], CancellationToken, Task> repair,
    TimeProvider time,
    ILogger logger)
{
    private const int IntervalsPerListing = 5;
    private const int WritingLoop = 0;

    /// <summary>The least time between two requests of a loop.</summary>
    private static readonly TimeSpan RequestPause = TimeSpan.FromMilliseconds(10);

    /// <summary>Keeps the listings of a large bucket to five requests a second on average.</summary>
    private static readonly TimeSpan RestPerRequest = TimeSpan.FromMilliseconds(200);

    private static readonly TimeSpan LongestPause = TimeSpan.FromSeconds(10);

    private readonly string?[] _failures = new string?[3];
    private ScrubState _state = new(latest().Cluster);
    private ScrubState? _stored;
    private volatile long[] _vanished = [];

    // The lost objects that exist, as they were at their last download.
    private Dictionary<string, ObjectInfo> _corrupt = [];

    /// <summary>The points that should be retained but are gone, ascending.</summary>
    public IReadOnlyList<long> Vanished => _vanished;

    public ScrubState State => Volatile.Read(ref _state);

    /// <summary>Why a loop fails, unless that is an outage, which the store reports itself.</summary>
    public string? Failure => Array.Find(_failures, each => each is not null);

    private bool Downloads => options().VerifyBytesPerSecond > 0;

    private TimeSpan Period => options().Interval / 2;

    /// <summary>Completes once it is cancelled.</summary>
    public async Task RunAsync(CancellationToken stop)
    {
        try
        {
            while (!await TryAsync(WritingLoop, LoadAsync, stop))
                await Task.Delay(Period, time, stop);
            Func<CancellationToken, Task>[] steps = [ReviewAsync, ListAsync, DownloadAsync];
            await Waiting.AllAsync(steps.Select(async (step, loop) =>
            {
                while (true)
                {
                    await TryAsync(loop, step, stop);
                    await Task.Delay(Period, time, stop);
                }
            }));
        }
        catch (OperationCanceledException) when (stop.IsCancellationRequested)
        {
            // The next leader continues from the stored state.
        }
    }

    private async Task<bool> TryAsync(int loop, Func<CancellationToken, Task> step, CancellationToken stop)
    {
        try
        {
            await step(stop);
            _failures[loop] = null;
            return true;
        }
        catch (Exception failure)
        {
            stop.ThrowIfCancellationRequested();

            // The store reports outages and refused writes, but not that the origin of a copy is gone.
            StoreStatus? status = (failure as StoreException)?.Status;
            bool isReported = status is StoreStatus.Unavailable or StoreStatus.TimedOut
                || (status == StoreStatus.NotOwner && loop == WritingLoop);
            if (!isReported)
                _failures[loop] = failure.Message;
            return false;
        }
    }

    private void Update(Func<ScrubState, ScrubState> change) => ImmutableInterlocked.Update(ref _state, change);

    private async Task LoadAsync(CancellationToken stop)
    {
        if (await ScrubState.FindAsync(archive, stop) is not { } stored)
            return;

        // A restored or recovered cluster reuses the objects, so it keeps the findings and begins a new pass.
        _stored = stored;
        Update(fresh => stored.Cluster == fresh.Cluster ? stored : fresh with { Lost = stored.Lost });
    }

    private async Task ReviewAsync(CancellationToken stop)
    {
        if (State is not { Lost.IsEmpty: true, CorruptPoints.IsEmpty: true } and var before)
        {
            long[] points = [.. (await archive.ListPointsAsync(stop)).Select(each => each.Number)];
            if (points.Length == 0)
                return;

            List<LostObject> kept = await new LossReview(archive, latest(), points).RunAsync(before.Lost.Values, stop);
            Update(state => state with
            {
                Lost = state.Lost.RemoveRange(before.Lost.Keys).SetItems(
                    kept.Select(each => KeyValuePair.Create(each.Object.Name, each))
                        .Where(each => state.Lost.ContainsKey(each.Key))),
                CorruptPoints = state.CorruptPoints.Except(before.CorruptPoints.Except(points)),
            });
            foreach (LostObject lost in kept.Where(each => before.Lost[each.Object.Name].Scope == LossScope.Unknown))
                LogLost(logger, lost.Object.Partition, archive.NameOf(lost.Object.Name), lost.Point);
            if (State.LostIn(LossScope.LatestPoint) is [_, ..] current)
                await repair([.. current.Select(each => each.Object)], stop);
        }

        if (State is var now && now != _stored)
        {
            (await archive.Store.PutAsync(ScrubState.Key, now.Encode(), stop)).ThrowIfFailed();
            _stored = now;
        }
    }

    private async Task ListAsync(CancellationToken stop)
    {
        var points = await archive.ListPointsAsync(stop);
        _vanished =
            [.. (await new ExpectedPoints(archive).FindVanishedAsync(points, stop)).Select(each => each.Number)];
        await CheckPointsAsync(points, stop);

        (BackupPoint point, ScrubState before, int requests) = (latest(), State, 0);
        var overwrites = new OverwriteCheck(archive, points, before.Listed) { ReadsOnePoint = !Downloads };
        await PresenceCheck.RunAsync(archive, point, Report, AddUnlessLost, ThrottleAsync, stop);
        DateTimeOffset listed = points is [.., var last] ? last.Written : before.Listed;
        await foreach (NeededObject corrupt in overwrites.FindCorruptAsync(bytes => BeforeReadAsync(bytes, stop), stop))
        {
            // The next listing continues with what exceeds the limits.
            listed = before.Listed;
            Report(corrupt);
            if (!State.Lost.ContainsKey(corrupt.Name))
                break;
        }

        Update(state => state with { Listed = listed });
        await FindReturnedAsync(before.Lost.Values.Select(each => each.Object), ThrottleAsync, stop);
        TimeSpan usual = (options().Interval * IntervalsPerListing) - Period, rest = RestPerRequest * requests;
        await Task.Delay(usual > rest ? usual : rest, time, stop);

        void Report(NeededObject lost) => Update(state => state.With(lost, point.Number));

        void AddUnlessLost(NeededObject needed, DateTimeOffset modified)
        {
            if (!before.Lost.ContainsKey(needed.Name))
                overwrites.Add(needed, modified);
        }

        Task ThrottleAsync()
        {
            requests++;
            return Task.Delay(RequestPause, time, stop);
        }
    }

    // A point that is younger than its successor was overwritten.
    private async Task CheckPointsAsync(List<(long Number, DateTimeOffset Written)> points, CancellationToken stop)
    {
        foreach (((long number, DateTimeOffset written), var next) in points.Zip(points.Skip(1)))
        {
            if (written < State.Listed || !(Downloads || written > next.Written))
                continue;

            await BeforeReadAsync(0, stop);
            await ContentCheck.ReadPointAsync(archive, number, Update, stop);
        }
    }

    // An operator may have put objects back.
    private async Task FindReturnedAsync(IEnumerable<NeededObject> losses, Func<Task> throttle, CancellationToken stop)
    {
        Dictionary<string, ObjectInfo> corrupt = [];
        foreach (NeededObject lost in losses)
        {
            try
            {
                await throttle();
                ObjectInfo found = corrupt[lost.Name] = await lost.LookUpAsync(archive, stop);
                if (!Downloads && found == _corrupt.GetValueOrDefault(lost.Name))
                    continue;

                await PauseForAsync(lost.Length, stop);
                await lost.DownloadAsync(archive, stop);
                Update(state => state with { Lost = state.Lost.Remove(lost.Name) });
            }
            catch (IOException failure) when (NeededObject.IsLoss(failure))
            {
                // The finding stands.
            }
        }

        _corrupt = corrupt;
    }

    private async Task DownloadAsync(CancellationToken stop)
    {
        if (State.Point == 0)
        {
            if ((time.GetUtcNow() - State.Completed).Duration() < options().VerifyInterval)
                return;
            Update(state =>
                state with { Point = ScrubState.Latest, Checked = null, Reached = null, HasOverflowed = false });
        }

        await new ContentCheck(archive, latest, Update, CheckAsync, () => Task.Delay(RequestPause, time, stop))
            .RunAsync(State, stop);
        Update(state =>
            state with { Point = 0, Completed = state.HasOverflowed ? DateTimeOffset.UnixEpoch : time.GetUtcNow() });

        async Task CheckAsync(NeededObject needed)
        {
            await BeforeReadAsync(needed.Length, stop);
            await (Downloads ? needed.DownloadAsync(archive, stop) : needed.LookUpAsync(archive, stop));
        }
    }

    private async Task BeforeReadAsync(int bytes, CancellationToken stop)
    {
        await Task.Delay(RequestPause, time, stop);
        await PauseForAsync(bytes, stop);
    }

    // In steps, so that a raised rate takes effect soon.
    private async Task PauseForAsync(double bytes, CancellationToken stop)
    {
        while (bytes > 0 && options().VerifyBytesPerSecond is > 0 and long rate)
        {
            double step = Math.Min(bytes, rate * LongestPause.TotalSeconds);
            await Task.Delay(TimeSpan.FromSeconds(step / rate), time, stop);
            bytes -= step;
        }
    }

    [LoggerMessage(
        4602, LogLevel.Error, "{Partition}: {Name} is missing or corrupt, and backup point {Point} needs it")]
    private static partial void LogLost(ILogger log, PartitionId partition, string name, long point);
}
