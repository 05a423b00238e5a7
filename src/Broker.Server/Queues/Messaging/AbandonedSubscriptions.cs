using Broker.Metadata;
using Broker.Server.Groups;
using Broker.Server.Routing;
using Broker.Server.Security;
using Broker.Server.Services;

namespace Broker.Server.Queues.Messaging;

/// <summary>
/// Deletes the shared non-durable subscriptions whose last consumer ended with its broker. Each broker checks those
/// that it coordinates. Not thread-safe.
/// </summary>
internal sealed class AbandonedSubscriptions(
    GroupCoordinators groups, ConsumerRegistry consumers, Router router, TimeProvider time)
{
    private static readonly TimeSpan Interval = TimeSpan.FromMinutes(1);

    private HashSet<string> _unused = [];
    private long _sweptAt = time.GetTimestamp();

    /// <summary>Deletes those that had no consumer in the previous sweep either.</summary>
    public async Task SweepAsync(CancellationToken stop)
    {
        if (time.GetElapsedTime(_sweptAt) < Interval)
            return;
        HashSet<string> before = _unused;
        (_unused, _sweptAt) = ([], time.GetTimestamp());
        string[] candidates =
        [
            .. from coordinator in groups.All()
               from share in coordinator.Look(view => view.ShareGroups()).Found ?? []
               where share.Id.StartsWith(SubscriptionConfigs.NonDurablePrefix, StringComparison.Ordinal)
               where share.Members.IsEmpty && !consumers.HasLocal(share.Id)
               select share.Id,
        ];
        var self = CallContext.OfBroker(router.Leaders.Cluster.Self, stop);
        try
        {
            foreach (string id in candidates.TakeWhile(_ => !stop.IsCancellationRequested))
            {
                await consumers.ChangeAsync(id, others => others is null && _unused.Add(id) && before.Contains(id)
                    ? router.Subscriptions.DeleteAsync(self, id)
                    : Task.CompletedTask);
            }
        }
        catch (AdminException)
        {
            // A broker did not respond, and may have consumers. A later sweep tries again.
        }
    }
}
