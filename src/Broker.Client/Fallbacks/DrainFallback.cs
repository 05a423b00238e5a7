using Broker.Client.Moving;
using Broker.Model;
using Broker.Protocol;

namespace Broker.Client.Fallbacks;

/// <summary>Drains a broker from the client, below feature level 10. It moves only the visible topics.</summary>
internal sealed class DrainFallback(BrokerClient client, BrokerId leaving)
{
    private const int MaxStalePlans = 10;

    private static readonly TimeSpan Pause = TimeSpan.FromSeconds(1);

    public async Task<DrainPreview> PreviewAsync(CancellationToken token)
    {
        IReadOnlyList<ReplicaMove> moves = await PlanAsync(token).ConfigureAwait(false);
        return await client.Balancer.CountReplicasAsync(leaving, token).ConfigureAwait(false) is { Hidden: > 0 } count
            ? new DrainPreview(moves, count.Hidden, HiddenReplicas(count))
            : new DrainPreview(moves, 0);
    }

    public async Task RunAsync(Action<int>? progress, CancellationToken token)
    {
        await client.Draining.WriteAsync(leaving, true, token).ConfigureAwait(false);

        // A move may be rejected or reverted, so each round plans again.
        int stale = 0;
        while (await CountAsync(token).ConfigureAwait(false) is > 0 and var left)
        {
            try
            {
                foreach (ReplicaMove move in await PlanAsync(token).ConfigureAwait(false))
                    await client.Balancer.MoveAsync(move, token).ConfigureAwait(false);
                stale = 0;
            }
            catch (RequestException e) when (e.Code == ErrorCode.InvalidReplicationFactor && ++stale < MaxStalePlans)
            {
                // The plan was made from stale metadata, so the next round makes another.
            }

            progress?.Invoke(left);
            await Task.Delay(Pause, client.Options.Clock, token).ConfigureAwait(false);
        }
    }

    private async Task<IReadOnlyList<ReplicaMove>> PlanAsync(CancellationToken token)
    {
        ClusterLayout layout = await ClusterLayout.ReadAsync(client, token).ConfigureAwait(false);
        bool isUnknown = layout.Brokers.All(broker => broker.Id != leaving) && Count(layout.Topics) == 0
            && await CountAsync(token).ConfigureAwait(false) == 0;
        return isUnknown ? throw DrainMarks.UnknownBroker(leaving) : DrainPlan.Make(leaving, layout);
    }

    // A topic listing can be stale, and omits the topics that the caller may not describe.
    private async Task<int> CountAsync(CancellationToken token) =>
        await client.Balancer.CountReplicasAsync(leaving, token).ConfigureAwait(false) switch
        {
            null => Count(await client.Admin.ListTopicsAsync(token).ConfigureAwait(false)),
            { Hidden: > 0 } count when count.Hidden == count.Total => throw HiddenReplicas(count),
            { } count => count.Total,
        };

    private RequestException HiddenReplicas(ReplicaCount count) => new(
        ErrorCode.TopicAuthorizationFailed,
        $"broker {leaving} can't be emptied",
        $"it has {CountText.Of(count.Hidden, "replica")} of topics that this user may not describe; allow Describe on "
        + "all topics, or wait for the balancer if it is enabled, and run the command again");

    private int Count(IReadOnlyList<TopicDescription> topics) =>
        topics.Sum(topic => topic.Partitions.Count(partition => partition.Replicas.Contains(leaving)));
}
