using Broker.Server.Groups.Share;
using Broker.Server.Queues.Messaging;
using Broker.Server.Routing;

namespace Broker.Server.Node;

/// <summary>Composes the periodic work for the share groups that this broker coordinates.</summary>
internal static class NodeSweeps
{
    public static void Start(NodeServices services, Router router, ConsumerRegistry consumers) => router.Sweeps =
    [
        new AddedPartitions(services.Cluster, services.Groups, services.ShareStates!, services.Options.Groups.Share)
            .SweepAsync,
        new AbandonedSubscriptions(services.Groups, consumers, router, services.Time).SweepAsync,
    ];
}
