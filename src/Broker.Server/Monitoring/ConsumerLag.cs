using Broker.Metadata;
using Broker.Model;
using Broker.Server.Controller;
using Broker.Server.Groups;

namespace Broker.Server.Monitoring;

/// <summary>
/// The lag of the groups that this broker coordinates. A collection never waits for the network: for partitions without
/// a local in-sync replica, it queries the leaders in the background and reports the result of the previous query.
/// </summary>
internal sealed class ConsumerLag(IClusterView cluster, GroupCoordinators groups, OffsetRanges ranges, int maxSeries)
{
    private readonly Lock _gate = new();
    private volatile Dictionary<(string Group, PartitionId Id), long> _remote = [];
    private Task _refresh = Task.CompletedTask;

    public void Register(BrokerMeter meter) => meter.Gauges(
        "broker.group.lag", null, "Offsets from a group's commits to the high watermarks, summed by topic.",
        () => BrokerMeter.Largest(Read(), maxSeries, (Group: BrokerMeter.Other, Topic: BrokerMeter.Other))
            .Select(lag => meter.Measure(lag.Value, new("group", lag.Key.Group), new("topic", lag.Key.Topic))));

    /// <summary>Unlike a collection, waits for the leaders. A lag is null if one of them does not respond.</summary>
    public async Task<Dictionary<(string Group, string Topic), long?>> MeasureAsync()
    {
        Dictionary<(string Group, string Topic), long?> lags = [];
        List<Commit> remote = [];

        // Every broker calls this at about the same time, and a copy of all commits is as large as their budget.
        foreach (Commit commit in Commits())
        {
            if (LocalBounds(commit) is { } bounds)
                Add(commit, bounds);
            else
                remote.Add(commit);
        }

        Dictionary<PartitionId, OffsetRanges.Bounds> fetched = [];
        foreach (IGrouping<BrokerId, Commit> led in remote.DistinctBy(commit => commit.Id).GroupBy(LeaderOf))
        {
            if (led.Key == BrokerId.None || led.Key == cluster.Self)
                continue;
            foreach (var found in await ranges.FetchAsync(led.Key, led.Select(commit => commit.Id)))
                fetched[found.Key] = found.Value;
        }

        remote.ForEach(commit => Add(commit, fetched.GetValueOrDefault(commit.Id)));
        return lags;

        void Add(Commit commit, OffsetRanges.Bounds? bounds)
        {
            (string, string) key = (commit.Group, commit.Topic.Name);
            lags[key] = lags.GetValueOrDefault(key, 0) + (bounds is null ? null : LagOf(commit, bounds));
        }
    }

    private IEnumerable<((string Group, string Topic), long)> Read()
    {
        Dictionary<(string, string), long> lags = [];
        List<Commit> remote = [];
        foreach (Commit commit in Commits())
        {
            if (LocalBounds(commit) is { } bounds)
            {
                Add(commit, LagOf(commit, bounds));
                continue;
            }

            remote.Add(commit);
            if (_remote.TryGetValue((commit.Group, commit.Id), out long lag))
                Add(commit, lag);
        }

        lock (_gate)
        {
            if (_refresh.IsCompleted)
                _refresh = RefreshAsync(remote);
        }

        return lags.Select(each => (each.Key, each.Value));

        void Add(Commit commit, long lag) =>
            lags[(commit.Group, commit.Topic.Name)] = lags.GetValueOrDefault((commit.Group, commit.Topic.Name)) + lag;
    }

    private IEnumerable<Commit> Commits() =>
        from coordinator in groups.All()
        from commit in coordinator.Look(views => views.Commits()).Found ?? []
        let topic = cluster.Image.FindTopic(commit.Partition.Topic)
        where topic is not null && (uint)commit.Partition.Partition < topic.Partitions.Count && commit.Offset >= 0
        select new Commit(commit.Group, topic, commit.Partition.Partition, commit.Offset);

    private OffsetRanges.Bounds? LocalBounds(Commit commit) =>
        commit.Topic.Partitions[commit.Index].InSync.Contains(cluster.Self) || LeaderOf(commit) == cluster.Self
            ? ranges.Local(commit.Id)
            : null;

    private long LagOf(Commit commit, OffsetRanges.Bounds bounds) =>
        bounds.LagOf(commit.Offset, cluster.Image.GapsOf(commit.Id));

    private BrokerId LeaderOf(Commit commit) => cluster.LeaderOf(commit.Topic, commit.Index).Leader;

    private async Task RefreshAsync(List<Commit> commits)
    {
        Dictionary<(string, PartitionId), long> lags = [];
        foreach (IGrouping<BrokerId, Commit> led in commits.GroupBy(LeaderOf))
        {
            var found = await ranges.FetchAsync(led.Key, led.Select(commit => commit.Id).Distinct());
            foreach (Commit commit in led)
            {
                // An unreachable leader must not look like a group that has caught up.
                if (found.TryGetValue(commit.Id, out OffsetRanges.Bounds? bounds))
                    lags[(commit.Group, commit.Id)] = LagOf(commit, bounds);
                else if (_remote.TryGetValue((commit.Group, commit.Id), out long last))
                    lags[(commit.Group, commit.Id)] = last;
            }
        }

        _remote = lags;
    }

    private readonly record struct Commit(string Group, TopicImage Topic, int Index, long Offset)
    {
        public PartitionId Id => new(Topic.Id, Index);
    }
}
