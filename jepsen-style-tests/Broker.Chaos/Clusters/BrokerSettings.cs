using System.Text.Json.Nodes;

namespace Broker.Chaos.Clusters;

/// <summary>The configuration that brokers have here.</summary>
public static class BrokerSettings
{
    private const int Voters = 3;
    private const int SmallestSegment = 1 << 20;

    public static JsonObject Of(Node node, IReadOnlyList<Node> all, int replicas)
    {
        return new JsonObject
        {
            ["broker.id"] = node.Id,
            ["data.dir"] = node.Data,
            ["listeners.client.bind"] = $"{node.Addresses.ClientBind}",
            ["listeners.client.advertised"] = $"{node.Addresses.ClientAdvertised}",
            ["peer.bind"] = $"{node.Addresses.PeerBind}",
            ["peer.advertised"] = $"{node.Addresses.PeerAdvertised}",
            ["http.bind"] = $"{node.Addresses.Http}",
            ["start.rehearsal.enable"] = false,
            ["metadata.voters"] = new JsonArray(
                [.. all.Take(Voters).Select(voter => (JsonNode)$"{voter.Id}@{voter.Addresses.PeerAdvertised}")]),
            ["default.replication.factor"] = replicas,
            ["min.insync.replicas"] = (replicas / 2) + 1,

            // Few, so that faults meet the ones in use; small, so that they roll while somebody looks.
            ["offsets.topic.num.partitions"] = 1,
            ["transaction.state.log.num.partitions"] = 3,
            ["log.segment.bytes"] = SmallestSegment,
            ["log.scrub.interval.ms"] = 1000,
            ["group.initial.rebalance.delay.ms"] = 500,
            ["group.consumer.session.timeout.ms"] = 6000,
            ["group.consumer.heartbeat.interval.ms"] = 1000,
            ["leader.rebalance.delay.ms"] = 10_000,
        };
    }
}
