using Broker.Client;
using Broker.Protocol.Admin.Copying;
using Broker.Workflows.Migration.Records;

namespace Broker.Workflows.Migration.Copying;

/// <summary>
/// Follows the source until its topics are cut over (docs/design/administration.md). This loop checks the partitions,
/// and a <see cref="CopyLane"/> for each broker of the source moves the batches. The target's logs are the only
/// progress.
/// </summary>
internal sealed class CopyRun(ClusterPair clusters, BrokerClient fetcher, CopyThrottle throttle, TopicRoster roster)
{
    /// <summary>For the responses of all lanes. Each holds two.</summary>
    private const int FetchBudget = 12 << 20;

    private const int MinFetchBytes = 1 << 20;
    private const int MaxFetchBytes = 4 << 20;

    private static readonly TimeSpan Tick = TimeSpan.FromMilliseconds(100);
    private static readonly TimeSpan RetryDelay = TimeSpan.FromMilliseconds(500);
    private static readonly TimeSpan RefreshInterval = TimeSpan.FromSeconds(3);

    private readonly Dictionary<BrokerDescription, Task> _lanes = [];
    private volatile CopiedPartition[] _partitions = [];
    private long _bytes;
    private int _sourceBrokers = 1;
    private Task _keyCheck = Task.CompletedTask;

    public long Owner => roster.Owner;

    /// <summary>Whether it continues after records that the source deleted before they were copied.</summary>
    public bool SkipsDeleted { get; init; }

    /// <summary>Whether it ends once it has what the source had when the run began.</summary>
    public bool EndsWhenCurrent { get; init; }

    public TimeProvider Clock => clusters.Clock;

    public BrokerClient Target => clusters.Target.Client;

    public CopyThrottle Throttle => throttle;

    public int FetchBytes =>
        (int)Math.Min(Math.Clamp(FetchBudget / _sourceBrokers, MinFetchBytes, MaxFetchBytes), throttle.Burst);

    /// <summary>Those of the topics that are being copied.</summary>
    public IReadOnlyList<CopiedPartition> Partitions => _partitions;

    public long Bytes => Interlocked.Read(ref _bytes);

    /// <summary>Why the clusters' metadata cannot be read now.</summary>
    public string? Outage { get; private set; }

    /// <summary>What needs the user's action. Any thread.</summary>
    public IEnumerable<string> Problems =>
        roster.Problems
            .Concat(
                from each in _partitions
                let obstacle = each.Obstacle
                where obstacle is { IsProblem: true }
                select $"{each.Name}: {obstacle.Message}")
            .Order(StringComparer.Ordinal);

    public void CountBytes(long bytes) => Interlocked.Add(ref _bytes, bytes);

    /// <exception cref="InvalidDataException">The user has not allowed it.</exception>
    public void SkipDeleted(CopyCursor cursor)
    {
        string missed = $"the source deleted offsets {cursor.End} to {cursor.LogStart - 1} before they were copied";
        if (!SkipsDeleted && !cursor.Partition.Topic.IsDrained)
            throw new InvalidDataException($"{missed}; to continue without them, add --skip-deleted");
        clusters.Progress($"note: {cursor.Partition.Name}: {missed}");
    }

    public async Task RunAsync()
    {
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(clusters.Token);
        await using ClusterLogs sources = new(new(clusters.Source.Client, null, stop.Token));
        await using ClusterLogs targets = new(new(Target, null, stop.Token));
        try
        {
            for (long refreshedAt = 0; ; await Task.Delay(Outage is null ? Tick : RetryDelay, Clock, stop.Token))
            {
                if (Outage is not null || Clock.GetElapsedTime(refreshedAt) >= RefreshInterval
                    || _partitions.Any(each => each.IsDue) || IsFinished())
                {
                    // Only a finish that outlasts a refresh counts, because that may find new topics.
                    if (await TryRefreshAsync() && IsFinished())
                        return;
                    refreshedAt = Clock.GetTimestamp();
                }

                await StartLanesAsync(stop.Token);
                await StartKeyCheckAsync(new(sources, targets, stop.Token), stop.Token);
            }
        }
        finally
        {
            await stop.CancelAsync();
            await Task.WhenAll([.. _lanes.Values, _keyCheck]).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    private bool IsFinished() => roster.Active.All(topic => EndsWhenCurrent
        && (roster.HasProblem(topic) || topic.Partitions.Any(each => each.Obstacle is { IsProblem: true })
            ? topic.Partitions.All(each => each.Obstacle is not null || each.HasCaughtUp)
            : topic is { NeedsKeyCheck: false, Partitions.Count: > 0 }
                && topic.Partitions.All(each => each is { HasCaughtUp: true, Obstacle: null })));

    /// <summary>Returns whether it succeeded, and found no new topic.</summary>
    private async Task<bool> TryRefreshAsync()
    {
        try
        {
            ClusterRoutes source = await ClusterRoutes.ReadAsync(clusters.Source.Client, "source", clusters.Token);
            _sourceBrokers = Math.Max(1, source.BrokerCount);
            bool isUnchanged;
            try
            {
                isUnchanged = await roster.RefreshAsync(source);
            }
            finally
            {
                // Partitions continue without the target's metadata quorum, and after a new topic has failed.
                await CheckAsync(source);
            }

            Outage = null;
            return isUnchanged;
        }
        catch (Exception e) when (CopyObstacle.Of(e) is { IsProblem: false })
        {
            Outage = e.Message;
            return false;
        }
    }

    private async Task CheckAsync(ClusterRoutes source)
    {
        ClusterRoutes target = await ClusterRoutes.ReadAsync(Target, "target", clusters.Token);
        await roster.GrowAsync(source, target);
        _partitions = [.. roster.Active.SelectMany(topic => topic.Partitions)];
        await clusters.ForEachAsync(
            _partitions.Where(each => each.IsDue),
            async partition =>
            {
                try
                {
                    CopyState state = partition.Topic.State;
                    if ((source.Find(partition.Name).Topic.Value, target.Find(partition.Name).Topic.Value)
                        != (state.SourceTopic, state.Id))
                    {
                        throw new IOException("its topic has another id now");
                    }

                    LogEnds ends = await TailCheck.RunAsync(source, target, partition.Name);
                    if (ends.IsTailCompacted)
                        await partition.Topic.PassGapAsync();
                    if (ends is { Copied: 0, LogStart: > 0 } && partition.Topic.IsResumed && partition.Lag is null)
                    {
                        clusters.Progress($"note: {partition.Name}: the source deleted the offsets before "
                            + $"{ends.LogStart} before any was copied");
                    }

                    partition.Start(ends);
                }
                catch (Exception e) when (CopyObstacle.Of(e) is { } obstacle)
                {
                    partition.Fail(null, obstacle);
                }
            });
    }

    private async Task StartLanesAsync(CancellationToken stop)
    {
        foreach ((BrokerDescription broker, Task ended) in _lanes.Where(each => each.Value.IsCompleted).ToArray())
        {
            _lanes.Remove(broker);
            await ended;
        }

        foreach (CopiedPartition partition in _partitions)
        {
            if (partition.Cursor?.Source.Leader is { } broker && !_lanes.ContainsKey(broker))
                _lanes[broker] = Task.Run(new CopyLane(this, fetcher, broker, stop).RunAsync, stop);
        }
    }

    private async Task StartKeyCheckAsync(KeyCheck check, CancellationToken stop)
    {
        if (!_keyCheck.IsCompleted)
            return;
        await _keyCheck;

        // A check waits for the copy, so it begins when the remaining lag is likely to be short.
        CopiedTopic[] due =
        [
            .. roster.Active.Where(topic => topic is { NeedsKeyCheck: true, Partitions.Count: > 0 }
                && topic.Partitions.All(each => each is { HasCaughtUp: true, Obstacle: null })),
        ];
        if (due is [])
            return;
        _keyCheck = Task.Run(
            async () =>
            {
                foreach (CopiedTopic topic in due)
                {
                    try
                    {
                        if (await check.RunAsync(topic) is { } problem)
                            topic.Problem = problem;
                    }
                    catch (Exception e) when (CopyObstacle.Of(e) is not null)
                    {
                        clusters.Progress($"note: topic '{topic.Name}': its key check starts over: {e.Message}");
                        await Task.Delay(RefreshInterval, Clock, stop);
                    }
                }
            },
            stop);
    }
}
