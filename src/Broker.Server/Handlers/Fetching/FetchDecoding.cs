using Broker.Model;
using Broker.Protocol.Messages;
using Broker.Server.Partitions;
using Broker.Server.Services.Fetching;

namespace Broker.Server.Handlers.Fetching;

/// <summary>Translates the partitions of a Fetch request for the fetch service.</summary>
internal static class FetchDecoding
{
    public static FetchKey KeyOf(FetchRequest.FetchTopic topic, FetchRequest.FetchPartition partition) =>
        new(topic.Topic, topic.TopicId, partition.Partition);

    public static FetchPosition PositionOf(FetchRequest.FetchPartition wanted, FetchRequest request) => new(
        new Offset(wanted.FetchOffset),
        new Term(wanted.CurrentLeaderEpoch),
        new Term(wanted.LastFetchedEpoch),
        request.IsolationLevel == 1);

    /// <summary>Returns false if the request exceeds the partition limit.</summary>
    public static bool TryAdd(FetchRound round, FetchRequest request, int most)
    {
        foreach (FetchRequest.FetchTopic topic in request.Topics)
        {
            foreach (FetchRequest.FetchPartition wanted in topic.Partitions)
            {
                if (round.Count == most)
                    return false;

                round.Add().Ask(
                    KeyOf(topic, wanted),
                    PositionOf(wanted, request),
                    Math.Max(0, wanted.PartitionMaxBytes));
            }
        }

        return true;
    }
}
