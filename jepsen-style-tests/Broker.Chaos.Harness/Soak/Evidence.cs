using Broker.Chaos.Clusters;
using Broker.Client;

namespace Broker.Chaos.Harness.Soak;

/// <summary>Counts how often each feature was used. A run in which a count stays at zero proves nothing.</summary>
internal sealed class Evidence(
    NodeCluster cluster,
    SoakWorkloads workloads,
    IEnumerable<Guard> guards,
    IEnumerable<ISoakActivity> activities,
    Drains drains,
    BrokerCounters counters)
{
    private static readonly TimeSpan PollInterval = TimeSpan.FromSeconds(3);
    private static readonly TimeSpan Limit = TimeSpan.FromMinutes(2);

    private long _evicted;

    public IReadOnlyList<(string Meaning, long Count)> Counts() =>
    [
        .. workloads.All.Select(each => (each.Proof.Meaning, (long)each.CountSuccesses())),
        .. guards.Select(guard => (guard.Meaning, (long)guard.Refused)),
        .. activities.SelectMany(activity => activity.Evidence),
        ("offsets evicted on the leaders", _evicted),
        .. BrokerCounters.Meanings.Select(metric => (metric.Value, counters[metric.Key])),
        ("replica moves observed", drains.Moves),
    ];

    /// <summary>Waits a while for the missing features, because the faults can take up most of a short run.</summary>
    public async Task CollectAsync(CancellationToken token)
    {
        await using BrokerClient client = BrokerClient.Create(cluster.Connection);
        for (TimeSpan waited = TimeSpan.Zero; waited < Limit; waited += PollInterval)
        {
            try
            {
                var partitions = workloads.Keys.All.Select(key => workloads.Keys[key]);
                var offsets = await client.Partitions.ListTieredOffsetsAsync(partitions, token);
                _evicted = offsets.Values.Sum(each => each.EarliestLocal.Value);
            }
            catch (Exception failure) when (failure is RequestException or UnreachableException)
            {
                // The cluster is still recovering from the last fault.
            }

            if (Counts().All(each => each.Count > 0))
                return;
            await Task.Delay(PollInterval, token);
        }
    }
}
