using Broker.Client.Tests.Threads;
using Broker.Model;
using Broker.Protocol;
using Broker.Protocol.Messages;

namespace Broker.Client.Tests;

/// <summary>The metadata of a cluster in a <see cref="ScriptedNetwork"/>, which has the topic "t".</summary>
internal sealed class ScriptedCluster(string id, params int[] hosts)
{
    public string Id => id;

    /// <summary>The hosts of its live brokers, from broker 1 on.</summary>
    public int[] Hosts { get; set; } = hosts;

    /// <summary>The leader of each partition, or -1.</summary>
    public int[] Leaders { get; set; } = [1];

    public int Epoch { get; init; }

    public TopicId Topic { get; init; } = MemoryCluster.IdOf(id.Sum(letter => letter));

    public long ProducerId { get; init; }

    public ErrorCode Login { get; set; }

    /// <summary>Null for Apache Kafka.</summary>
    public (string Lineage, string Origin, int Generation)? Ancestry { get; init; }

    public string? Site { get; init; }

    public MetadataResponse Metadata(MetadataRequest request)
    {
        MetadataResponse response = new() { ClusterId = id, ControllerId = new(1) };
        if (request.IncludeLineage && Ancestry is { } ancestry)
            ((response.Lineage, response.Origin, response.Generation), response.Site) = (ancestry, Site);
        foreach (var broker in Describe().Brokers)
            response.Brokers.Add(new() { NodeId = broker.BrokerId, Host = broker.Host, Port = broker.Port });
        if (request.Topics is { Count: 0 })
            return response;
        MetadataResponse.MetadataResponseTopic topic = response.Topics.Add();
        (topic.Name, topic.TopicId) = ("t", Topic);
        foreach ((int index, int leader) in Leaders.Index())
            topic.Partitions.Add(new() { PartitionIndex = index, LeaderId = new(leader), LeaderEpoch = Epoch });
        return response;
    }

    public DescribeClusterResponse Describe()
    {
        DescribeClusterResponse response = new() { ClusterId = id, ControllerId = new(1) };
        foreach ((int index, HostAndPort address) in Hosts.Select(ScriptedNetwork.At).Index())
            response.Brokers.Add(new() { BrokerId = new(index + 1), Host = address.Host, Port = address.Port });
        return response;
    }
}
