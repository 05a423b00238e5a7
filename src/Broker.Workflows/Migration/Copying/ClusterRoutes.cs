using System.Collections.Concurrent;
using Broker.Client;
using Broker.Client.Administration;
using Broker.Client.Metadata;
using Broker.Model;
using Broker.Protocol;
using Broker.Protocol.Admin.Copying;
using Broker.Protocol.Messages;

namespace Broker.Workflows.Migration.Copying;

/// <summary>
/// One reading of a cluster's metadata, with single attempts at its leaders. Unlike the SDK's calls, these never wait
/// for one partition while the others could continue. Thread-safe.
/// </summary>
internal sealed class ClusterRoutes(
    BrokerClient client, MetadataResponse metadata, string role, CancellationToken token)
{
    public const long Latest = -1;
    public const long Earliest = -2;

    private readonly ConcurrentDictionary<BrokerId, UnreachableException> _unreachable = new();
    private readonly Dictionary<BrokerId, BrokerDescription> _brokers = metadata.Brokers.ToDictionary(
        each => each.NodeId, each => new BrokerDescription(each.NodeId, new(each.Host, each.Port), each.Rack));

    private readonly Dictionary<TopicPartition, OffsetGaps> _gaps = metadata.Topics
        .SelectMany(TopicSnapshot.GapsIn, (topic, each) => (new TopicPartition(topic.Name!, each.Key), each.Value))
        .ToDictionary();

    public string ClusterId => metadata.ClusterId ?? "";

    public int BrokerCount => _brokers.Count;

    /// <summary>The partitions of a topic are in the order of their indexes.</summary>
    public Dictionary<string, (TopicId Id, MetadataResponse.MetadataResponsePartition[] Partitions)> Topics { get; } =
        metadata.Topics.Where(each => !each.IsInternal).ToDictionary(
            each => each.Name!, each => (each.TopicId, each.Partitions.OrderBy(at => at.PartitionIndex).ToArray()));

    public static async Task<ClusterRoutes> ReadAsync(BrokerClient client, string role, CancellationToken token)
    {
        MetadataRequest request = new() { Topics = null, IncludeLineage = true };
        return new(client, await client.SendToControllerAsync(request, token), role, token);
    }

    /// <summary>The highest leader epoch of a topic; 0 if it is not listed.</summary>
    public int EpochOf(string topic) =>
        (Topics.GetValueOrDefault(topic).Partitions ?? []).Select(each => each.LeaderEpoch).Append(0).Max();

    public SourceGap[] GapsOf(string topic) =>
    [
        .. from each in Topics.GetValueOrDefault(topic).Partitions ?? []
           from gap in GapsOf(new TopicPartition(topic, each.PartitionIndex)).All
           select new SourceGap(each.PartitionIndex, gap.First, gap.End),
    ];

    public Route Find(TopicPartition partition) =>
        Topics.TryGetValue(partition.Topic, out var topic)
        && topic.Partitions.ElementAtOrDefault(partition.Partition) is { } found
        && _brokers.TryGetValue(found.LeaderId, out BrokerDescription? leader)
            ? new(partition, topic.Id, leader, found.LeaderEpoch) { Gaps = GapsOf(partition) }
            : throw new RequestException(ErrorCode.LeaderNotAvailable, $"the {role} is not ready");

    /// <param name="position"><see cref="Latest"/> or <see cref="Earliest"/>.</param>
    public async Task<long> OffsetAsync(Route route, long position, Isolation isolation = Isolation.ReadUncommitted)
    {
        ListOffsetsRequest request = new() { IsolationLevel = (sbyte)(isolation == Isolation.ReadCommitted ? 1 : 0) };
        request.Topics.Add().Name = route.Partition.Topic;
        request.Topics[0].Partitions.Add(new()
        {
            PartitionIndex = route.Partition.Partition,
            CurrentLeaderEpoch = route.Epoch,
            Timestamp = position,
        });
        var found = (await SendAsync(route, request)).Topics[0].Partitions[0];
        return found.ErrorCode == ErrorCode.None ? found.Offset : throw Failure(found.ErrorCode);
    }

    /// <summary>Fetches the batch that has the offset, or the next one. Null if the offset is out of range.</summary>
    public async Task<FetchResponse.PartitionData?> FetchOneAsync(Route route, long offset)
    {
        FetchRequest request = Route.NewFetch(maxBytes: 1, maxWaitMs: 5000);
        route.AddTo(request, offset, maxBytes: 1);
        FetchResponse response = await SendAsync(route, request);

        // Kafka omits the partition while it throttles the client.
        return response.Responses is not [{ Partitions: [var data] }] ? throw Failure(ErrorCode.ThrottlingQuotaExceeded)
            : data.ErrorCode == ErrorCode.OffsetOutOfRange ? null
            : data.ErrorCode == ErrorCode.None ? data
            : throw Failure(data.ErrorCode);
    }

    private OffsetGaps GapsOf(TopicPartition partition) => _gaps.GetValueOrDefault(partition, OffsetGaps.None);

    private RequestException Failure(ErrorCode code) => new(code, $"cannot read the {role}");

    private async Task<TResponse> SendAsync<TResponse>(Route route, IRequestFor<TResponse> request)
        where TResponse : class, IResponse, new()
    {
        if (_unreachable.TryGetValue(route.Leader.Id, out UnreachableException? known))
            throw new UnreachableException(known.Message, known);
        try
        {
            return await client.SendToBrokerAsync(route.Leader, request, token);
        }
        catch (UnreachableException e)
        {
            _unreachable[route.Leader.Id] = e;
            throw;
        }
    }
}
