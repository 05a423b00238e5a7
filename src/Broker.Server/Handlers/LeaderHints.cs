using Broker.Metadata;
using Broker.Model;
using Broker.Protocol;
using Broker.Server.Handlers.Dispatch;
using Broker.Server.Partitions;
using Broker.Server.Services;

namespace Broker.Server.Handlers;

/// <summary>
/// Chooses the leader that a Produce or Fetch response names (KIP-951). <see cref="MisroutedPartitions"/> explains the
/// exception for librdkafka.
/// </summary>
internal sealed class LeaderHints(PartitionFinder finder, BrokerId self, TimeProvider time)
{
    /// <param name="followsHints">False if the client learns leaders only from Metadata responses.</param>
    public (LeaderView Leader, NodeAddress Node)? Find(
        ErrorCode error, TopicImage? topic, int index, bool followsHints, in RequestContext context)
    {
        if (!finder.TryFindHint(error, topic, index, context.Listener, out LeaderView leader, out NodeAddress node))
            return null;
        if (error != ErrorCode.NotLeaderOrFollower || !UnlistedBrokers.IsLibrdkafka(context.Session.Software ?? ""))
            return (leader, node);

        PartitionId partition = new(topic!.Id, index);
        context.Session.Misrouted.OnRefusal(partition, time);
        if (followsHints)
            leader = context.Session.Misrouted.Announce(partition, leader, self, time);
        return finder.TryFindAddress(leader.Leader, context.Listener, out node) ? (leader, node) : null;
    }
}
