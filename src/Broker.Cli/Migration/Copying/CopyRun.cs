using System.Collections.Concurrent;
using System.Diagnostics;
using Broker.Cli.Migration.Records;
using Broker.Cli.Setup;
using Broker.Client;
using Broker.Model;
using Broker.Protocol.Admin.Copying;

namespace Broker.Cli.Migration.Copying;

/// <summary>
/// Follows the source until its topics are cut over (decision 0155). This loop finds topics and checks partitions, and a
/// <see cref="CopyLane"/> for each broker of the source moves the batches. The target's logs are the only progress.
/// </summary>
internal sealed class CopyRun(ClusterPair clusters, BrokerClient fetcher, CopyThrottle throttle)
{
    /// <summary>For the responses of all lanes. Each holds two.</summary>
    private const int FetchBudget = 12 << 20;

    private const int MinFetchBytes = 1 << 20;
    private const int MaxFetchBytes = 4 << 20;

    private static readonly TimeSpan Tick = TimeSpan.FromMilliseconds(100);
    private static readonly TimeSpan RetryDelay = TimeSpan.FromMilliseconds(500);
    private static readonly TimeSpan RefreshInterval = TimeSpan.FromSeconds(3);
    private static readonly TimeSpan ClaimInterval = TimeSpan.FromSeconds(30);

    private readonly ConcurrentDictionary<string, CopiedTopic> _topics = new();
    private readonly Dictionary<BrokerDescription, Task> _lanes = [];

    /// <summary>The problems of topics that each refresh examines again.</summary>
    private readonly ConcurrentDictionary<string, string> _problems = new();
    private volatile CopiedPartition[] _partitions = [];
    private long _bytes;
    private long _claimedAt;
    private int _sourceBrokers = 1;
    private Task _keyCheck = Task.CompletedTask;

    public long Owner { get; } = Random.Shared.NextInt64(1, long.MaxValue);

    /// <summary>Whether it continues after records that the source deleted before they were copied.</summary>
    public bool SkipsDeleted { get; init; }

    /// <summary>Whether it ends once it has what the source had when the run began.</summary>
    public bool EndsWhenCurrent { get; init; }

    public BrokerClient Target => clusters.Target.Client;

    public CopyThrottle Throttle => throttle;

    public int FetchBytes =>
        (int)Math.Min(Math.Clamp(FetchBudget / _sourceBrokers, MinFetchBytes, MaxFetchBytes), throttle.Burst);

    /// <summary>Those of the topics that are being copied.</summary>
    public IReadOnlyList<CopiedPartition> Partitions => _partitions;

    public long Bytes => Interlocked.Read(ref _bytes);

    public int CutOver { get; private set; }

    /// <summary>Why the clusters' metadata cannot be read now.</summary>
    public string? Outage { get; private set; }

    /// <summary>What needs the user's action. Any thread.</summary>
    public IEnumerable<string> Problems =>
        _problems.Select(each => $"topic '{each.Key}': {each.Value}")
            .Concat(_topics.Values.Where(each => each.Problem is not null).Select(at => $"topic '{at.Name}': {at.Problem}"))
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
        CopyRequests requests = new(Target, clusters.Token);
        TopicClaims claims = new(clusters, requests, Owner);
        await requests.ListAsync();
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(clusters.Token);
        await using ClusterLogs sources = new(new(clusters.Source.Client, null, stop.Token));
        await using ClusterLogs targets = new(new(Target, null, stop.Token));
        try
        {
            for (long refreshedAt = 0; ; await Task.Delay(Outage is null ? Tick : RetryDelay, stop.Token))
            {
                if (Outage is not null || Stopwatch.GetElapsedTime(refreshedAt) >= RefreshInterval
                    || _partitions.Any(each => each.IsDue) || IsFinished())
                {
                    // Only a finish that outlasts a refresh counts, because that may find new topics.
                    if (await TryRefreshAsync(requests, claims) is false && IsFinished())
                        return;
                    refreshedAt = Stopwatch.GetTimestamp();
                }

                await StartLanesAsync(stop.Token);
                await StartKeyCheckAsync(new(sources, targets, stop.Token), stop.Token);
            }
        }
        finally
        {
            await stop.CancelAsync();
            await Task.WhenAll([.. _lanes.Values, _keyCheck]).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            foreach (CopiedTopic topic in _topics.Values)
                topic.Dispose();
        }
    }

    /// <summary>Why a claimed topic can no longer be copied.</summary>
    private string? ProblemOf(CopiedTopic topic, CopyState? copy, ClusterRoutes source) =>
        copy?.Id != topic.State.Id ? "its copy was cancelled in the target; to start over, run this command again"
        : copy.Owner != Owner ? "another run of the copy has taken it over"
        : source.Topics.TryGetValue(topic.Name, out var found) && found.Id.Value != topic.State.SourceTopic
            ? "it was deleted and created again in the source; delete it in the target, and run this command again"
        : null;

    private bool IsFinished() => _topics.Values.Where(topic => topic.IsActive).All(topic => EndsWhenCurrent
        && (_problems.ContainsKey(topic.Name) || topic.Partitions.Any(each => each.Obstacle is { IsProblem: true })
            ? topic.Partitions.All(each => each.Obstacle is not null || each.HasCaughtUp)
            : topic is { NeedsKeyCheck: false, Partitions.Count: > 0 }
                && topic.Partitions.All(each => each is { HasCaughtUp: true, Obstacle: null })));

    /// <summary>Returns whether it found new topics or partitions; null if it failed.</summary>
    private async Task<bool?> TryRefreshAsync(CopyRequests requests, TopicClaims claims)
    {
        try
        {
            (int topics, int partitions) = (_topics.Count, _partitions.Length);
            bool isComplete = await RefreshAsync(requests, claims);
            Outage = null;
            return !isComplete || _topics.Count > topics || _partitions.Length > partitions;
        }
        catch (Exception e) when (CopyObstacle.Of(e) is { IsProblem: false })
        {
            Outage = e.Message;
            return null;
        }
    }

    /// <summary>Returns whether every selected topic is claimed, cut over or refused.</summary>
    private async Task<bool> RefreshAsync(CopyRequests requests, TopicClaims claims)
    {
        ClusterRoutes source = await ClusterRoutes.ReadAsync(clusters.Source.Client, "source", clusters.Token);
        _sourceBrokers = Math.Max(1, source.BrokerCount);
        try
        {
            return await FindTopicsAsync(source, await requests.ListAsync(), claims);
        }
        finally
        {
            // Partitions continue without the target's metadata quorum, and after a new topic has failed.
            await CheckAsync(source, claims);
        }
    }

    private async Task<bool> FindTopicsAsync(
        ClusterRoutes source, Dictionary<string, CopyState> copies, TopicClaims claims)
    {
        foreach (CopiedTopic topic in _topics.Values.Where(each => each.IsActive))
        {
            CopyState? copy = copies.GetValueOrDefault(topic.Name);
            topic.IsCutOver = copy is { CutoverEnd: not null } && copy.Id == topic.State.Id;
            _problems.TryRemove(topic.Name, out _);
            if (!topic.IsCutOver && ProblemOf(topic, copy, source) is { } problem)
                topic.Problem = problem;
        }

        CopyState[] own =
            [.. copies.Values.Where(each => each.SourceCluster == source.ClusterId && Includes(each.Topic))];
        CutOver = own.Count(each => each.CutoverEnd is not null);
        foreach (CopyState copy in own.Where(each => each.CutoverEnd is null && !source.Topics.ContainsKey(each.Topic)))
            _problems.TryAdd(copy.Topic, Cutover.DeletedInSource);

        string[] unclaimed =
        [
            .. source.Topics.Keys.Where(Includes).Except(_topics.Keys)
                .Except(own.Where(each => each.CutoverEnd is not null).Select(each => each.Topic)),
        ];
        foreach (string gone in _problems.Keys.Except([.. unclaimed, .. _topics.Keys, .. own.Select(at => at.Topic)]))
            _problems.TryRemove(gone, out _);
        if (unclaimed.Except(claims.Refusals.Keys).Any()
            || (unclaimed is not [] && Stopwatch.GetElapsedTime(_claimedAt) >= ClaimInterval))
        {
            foreach (CopiedTopic topic in await claims.ClaimAsync(unclaimed, source.ClusterId))
            {
                _topics[topic.Name] = topic;
                _problems.TryRemove(topic.Name, out _);
            }

            _claimedAt = Stopwatch.GetTimestamp();
        }

        foreach (string name in unclaimed.Intersect(claims.Refusals.Keys))
            _problems[name] = claims.Refusals[name];
        return unclaimed.All(name => _topics.ContainsKey(name) || claims.Refusals.ContainsKey(name));

        bool Includes(string name) => clusters.Selection.Includes(name);
    }

    private async Task CheckAsync(ClusterRoutes source, TopicClaims claims)
    {
        ClusterRoutes target = await ClusterRoutes.ReadAsync(Target, "target", clusters.Token);
        foreach (CopiedTopic topic in _topics.Values.Where(each => each.IsActive))
        {
            if (!source.Topics.TryGetValue(topic.Name, out var original)
                || !target.Topics.TryGetValue(topic.Name, out var copy))
            {
                continue;
            }

            topic.Grow(original.Partitions.Length);
            try
            {
                if (copy.Partitions.Length < original.Partitions.Length)
                    await claims.GrowAsync(topic.Name, original.Partitions.Length);
            }
            catch (RequestException e) when (CopyObstacle.Of(e) is { IsProblem: true })
            {
                _problems[topic.Name] = e.Message;
            }
        }

        _partitions = [.. _topics.Values.Where(topic => topic.IsActive).SelectMany(topic => topic.Partitions)];
        await Parallel.ForEachAsync(
            _partitions.Where(each => each.IsDue),
            new ParallelOptions { MaxDegreeOfParallelism = ClusterState.Concurrency, CancellationToken = clusters.Token },
            async (partition, _) =>
            {
                try
                {
                    CopyState state = partition.Topic.State;
                    if ((source.Find(partition.Name).Topic.Value, target.Find(partition.Name).Topic.Value)
                        != (state.SourceTopic, state.Id))
                    {
                        throw new IOException("its topic has another id now");
                    }

                    partition.Start(await TailCheck.RunAsync(source, target, partition.Name));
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
            .. _topics.Values.Where(topic => topic is { IsActive: true, NeedsKeyCheck: true, Partitions.Count: > 0 }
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
                        clusters.Progress($"note: topic '{topic.Name}': the check of its keys starts over: {e.Message}");
                        await Task.Delay(RefreshInterval, stop);
                    }
                }
            },
            stop);
    }
}
