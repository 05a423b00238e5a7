using Broker.Protocol.Messages;

namespace Broker.Server.Handlers;

/// <summary>One partition's batch in a Produce request, paired with its entry in the response.</summary>
internal readonly record struct ProduceEntry(
    string Topic, ProduceRequest.PartitionProduceData Data, ProduceResponse.PartitionProduceResponse Answer)
{
    // The response lists the partitions in request order.
    public static IEnumerable<ProduceEntry> Of(ProduceRequest request, ProduceResponse response) => request.TopicData
        .SelectMany(topic => topic.PartitionData.Select(data => (topic.Name, Data: data)))
        .Zip(
            response.Responses.SelectMany(topic => topic.PartitionResponses),
            (asked, answer) => new ProduceEntry(asked.Name, asked.Data, answer));
}
