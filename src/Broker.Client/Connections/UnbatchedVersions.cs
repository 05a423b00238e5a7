using Broker.Protocol;
using Broker.Protocol.Messages;

namespace Broker.Client.Connections;

/// <summary>
/// Before Kafka 3.0, FindCoordinator and OffsetFetch name one group, in other fields than those of a batch. This
/// converts a batch of one for such a broker, so that callers know only one shape.
/// </summary>
internal static class UnbatchedVersions
{
    private const short FirstCoordinatorBatch = 4;
    private const short FirstOffsetBatch = 8;

    /// <summary>Returns the request itself if the version has its shape.</summary>
    public static IRequest Convert(IRequest request, short version) => request switch
    {
        FindCoordinatorRequest { CoordinatorKeys: [var key] } find when version < FirstCoordinatorBatch =>
            new FindCoordinatorRequest { Key = key, KeyType = find.KeyType },
        OffsetFetchRequest { Groups: [var group] } fetch when version < FirstOffsetBatch =>
            Convert(group, fetch.RequireStable),
        _ => request,
    };

    /// <summary>Gives the response to a converted request its batch of one.</summary>
    public static void AddBatch(IRequest converted, IResponse response)
    {
        if ((converted, response) is (FindCoordinatorRequest find, FindCoordinatorResponse found))
        {
            FindCoordinatorResponse.Coordinator entry = found.Coordinators.Add();
            (entry.Key, entry.NodeId, entry.Host, entry.Port) = (find.Key, found.NodeId, found.Host, found.Port);
            (entry.ErrorCode, entry.ErrorMessage) = (found.ErrorCode, found.ErrorMessage);
        }
        else if ((converted, response) is (OffsetFetchRequest fetch, OffsetFetchResponse fetched))
        {
            OffsetFetchResponse.OffsetFetchResponseGroup group = fetched.Groups.Add();
            (group.GroupId, group.ErrorCode) = (fetch.GroupId, fetched.ErrorCode);
            foreach (OffsetFetchResponse.OffsetFetchResponseTopic topic in fetched.Topics)
            {
                OffsetFetchResponse.OffsetFetchResponseTopics entry = group.Topics.Add();
                entry.Name = topic.Name;
                foreach (OffsetFetchResponse.OffsetFetchResponsePartition from in topic.Partitions)
                {
                    OffsetFetchResponse.OffsetFetchResponsePartitions to = entry.Partitions.Add();
                    (to.PartitionIndex, to.CommittedOffset) = (from.PartitionIndex, from.CommittedOffset);
                    (to.CommittedLeaderEpoch, to.Metadata) = (from.CommittedLeaderEpoch, from.Metadata);
                    to.ErrorCode = from.ErrorCode;
                }
            }
        }
    }

    private static OffsetFetchRequest Convert(OffsetFetchRequest.OffsetFetchRequestGroup group, bool requireStable)
    {
        OffsetFetchRequest request = new()
        {
            GroupId = group.GroupId,
            RequireStable = requireStable,
            Topics = group.Topics is null ? null : [],
        };
        foreach (OffsetFetchRequest.OffsetFetchRequestTopics topic in group.Topics ?? [])
        {
            OffsetFetchRequest.OffsetFetchRequestTopic entry = request.Topics!.Add();
            entry.Name = topic.Name;
            entry.PartitionIndexes.AddRange(topic.PartitionIndexes);
        }

        return request;
    }
}
