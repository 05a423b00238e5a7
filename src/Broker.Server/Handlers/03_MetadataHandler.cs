using Broker.Metadata;
using Broker.Model;
using Broker.Protocol;
using Broker.Protocol.Messages;
using Broker.Server.Controller;
using Broker.Server.Handlers.Dispatch;
using Broker.Server.Network;
using Broker.Server.Security;
using Broker.Server.Services;
using Broker.Server.Services.Listings;
using Broker.Server.Timing;

namespace Broker.Server.Handlers;

/// <summary>
/// Metadata, versions 0 to 13. Served from this broker's image, overlaid with the newer leaders that its own replicas
/// know. Brokers are listed while they are alive, and for a few seconds more. A partition whose leader is dead or
/// unknown has leader -1 and LEADER_NOT_AVAILABLE. If too few replicas are alive to elect a leader, one of them is
/// shown instead and serves reads, and a client that keeps retrying is sent to the other replicas
/// (docs/design/client-failover.md). Right after a leader is lost, the request waits for the election
/// (docs/design/client-failover.md). Topics can be looked up by id from version 10 on. <see cref="UnlistedBrokers"/>
/// and <see cref="MisroutedPartitions"/> explain the exceptions for librdkafka.
/// </summary>
internal sealed class MetadataHandler(
    MetadataService metadata, IClusterView cluster, Authorizer authorizer, TimeProvider time)
    : MessageHandler<MetadataRequest, MetadataResponse>(ApiKey.Metadata)
{
    private const short FirstWithNullNames = 12;

    private readonly RetainedBrokers _retained = new(cluster);

    /// <summary>Null unless the broker has a <c>site.name</c>.</summary>
    public string? Site { get; init; }

    public ClientAccess? Access { get; init; }

    // A wait for a leader must not delay the connection's other requests.
    public override bool Overlaps => true;

    protected override async ValueTask<bool> AnswerAsync(
        Exchange<MetadataRequest, MetadataResponse> exchange, RequestContext context)
    {
        (MetadataRequest request, MetadataResponse response) = (exchange.Request, exchange.Response);
        CallContext call = context.Call;
        TopicRef[]? wanted = request.Topics is null || (context.Version == 0 && request.Topics.Count == 0)
            ? null
            : [.. request.Topics.Select(topic => TopicRef.Of(topic.Name, topic.TopicId, IsById(topic))).Distinct()];
        await exchange.Listing!.AddAsync(
            0, expected: wanted is null ? context.Buffers.Sizes.Of(Listed.Partitions) : SizeOf(wanted));
        BrokerId[] unlisted = UnlistedBrokers.Find(cluster, context.Session.Software, context.Version);
        HashSet<BrokerId> named = [.. _retained.Of(unlisted, context.Session.DroppedBrokers)];
        if (wanted is [] && unlisted.Length > named.Count)
            await Task.Delay(UnlistedBrokers.Delay, time);

        IReadOnlyList<DescribedTopic> topics =
            await metadata.DescribeAsync(call, wanted, request.AllowAutoTopicCreation);

        LeaderSearch? search = request.ElectedLeadersOnly ? null : context.Session.LeaderSearch;

        // The SDK asks the other side itself. If that is gone, it must stay here to read what is left.
        if (request.IncludeBeyondSplit && cluster.BeyondSplit.Count > 0)
            search = null;
        response.ClusterId = cluster.Image.ClusterId.IsEmpty ? null : cluster.Image.ClusterId.ToString();
        response.ControllerId = cluster.Controller;
        if (request.IncludeLineage && cluster.Image is { ClusterId.IsEmpty: false } image)
        {
            (response.Lineage, response.Origin) = ($"{image.Lineage}", $"{image.Origin}");
            (response.Generation, response.Site) = (image.Generation, Site);
            response.ClusterTimeMs = ((time as ClusterClock)?.Unskipped ?? time.GetUtcNow()).ToUnixTimeMilliseconds();
        }

        if (request.IncludeClusterAuthorizedOperations)
            response.ClusterAuthorizedOperations = authorizer.OperationsOn(call, Resource.Cluster);
        foreach (DescribedTopic described in topics)
        {
            MetadataResponse.MetadataResponseTopic entry = response.Topics.Add();
            entry.Name = described.Name ?? (context.Version >= FirstWithNullNames ? null : "");
            (entry.TopicId, entry.ErrorCode) = (described.Id, described.Error);
            if (described.Topic is not { } topic)
                continue;

            FillTopic(entry, topic, request.ElectedLeadersOnly, search, context.Session.Misrouted, named);
            if (request.IncludeLineage)
                FillGaps(entry, topic);
            if (request.IncludeTopicAuthorizedOperations)
                entry.TopicAuthorizedOperations = authorizer.OperationsOn(call, Resource.Topic(topic.Name));
        }

        // The topic may be newer than this broker's metadata. A closed connection makes the client ask another broker.
        if (cluster.MayMissChanges && topics.Any(IsUnknown) && search?.Continue(time) > 0)
        {
            named.UnionWith(cluster.Image.Brokers.Keys.Where(cluster.Image.IsAlive));

            // An admin client reconnects to the controller, and any broker can act as one.
            if (named.Where(broker => !cluster.IsAlive(broker)).Order().ToArray() is [_, ..] beyond)
                response.ControllerId = AnyOf(beyond);
            context.Session.End();
        }

        if (Access?.Announced is { } closure)
        {
            await closure;
            context.Session.End();
            return false;
        }

        if (cluster.BeyondSplit is [_, ..] unreachable)
            PointBeyondSplit(request, response, unreachable, named);
        FillBrokers(response, context.Listener, named);
        context.Session.DroppedBrokers.OnResponse(unlisted, named, cluster.Image);
        return true;
    }

    private static bool IsById(MetadataRequest.MetadataRequestTopic wish) =>
        wish.Name is null || !wish.TopicId.IsEmpty;

    private long SizeOf(TopicRef[] topics)
    {
        long partitions = 0;
        foreach (TopicRef topic in topics)
            partitions += topic.In(cluster.Image)?.Partitions.Count ?? 0;
        return partitions * ListingSizes.PartitionBytes;
    }

    private static bool IsUnknown(DescribedTopic topic) =>
        topic.Error is ErrorCode.UnknownTopicOrPartition or ErrorCode.UnknownTopicId;

    // Stock admin clients send changes to the controller, and librdkafka does not retry them elsewhere. Any broker of
    // the majority forwards them. The SDK searches for the majority itself.
    private void PointBeyondSplit(
        MetadataRequest request, MetadataResponse response, IReadOnlyList<BrokerId> beyond, HashSet<BrokerId> named)
    {
        named.UnionWith(beyond);
        if (request.IncludeBeyondSplit)
        {
            response.BeyondSplit.AddRange(beyond);
            response.ControllerId = BrokerId.None;
            return;
        }

        BrokerId[] unfenced = [.. beyond.Where(cluster.Image.IsAlive)];
        response.ControllerId = AnyOf(unfenced.Length > 0 ? unfenced : beyond);
    }

    // Some may really be down, so the choice varies.
    private BrokerId AnyOf(IReadOnlyList<BrokerId> brokers) =>
        brokers[(int)(time.GetUtcNow().ToUnixTimeMilliseconds() % brokers.Count)];

    private void FillBrokers(MetadataResponse response, string listener, HashSet<BrokerId> named)
    {
        foreach ((BrokerRegistration broker, HostAndPort address) in
            BrokerAddresses.AliveLately(cluster, listener, named))
        {
            MetadataResponse.MetadataResponseBroker entry = response.Brokers.Add();
            entry.NodeId = broker.Id;
            entry.Host = address.Host;
            entry.Port = address.Port;
            entry.Rack = broker.Rack;
        }
    }

    private void FillGaps(MetadataResponse.MetadataResponseTopic entry, TopicImage topic)
    {
        ClusterImage image = cluster.Image;
        for (int i = 0; i < topic.Partitions.Count && !image.OffsetGaps.IsEmpty; i++)
        {
            foreach (OffsetGap gap in image.GapsOf(new PartitionId(topic.Id, i)).All)
            {
                MetadataResponse.SkippedOffsets skipped = entry.OffsetGaps.Add();
                (skipped.PartitionIndex, skipped.FirstOffset, skipped.EndOffset) = (i, gap.First, gap.End);
            }
        }
    }

    /// <param name="search">Null if the client is not sent to other replicas on trial.</param>
    private void FillTopic(
        MetadataResponse.MetadataResponseTopic entry, TopicImage topic, bool electedLeadersOnly, LeaderSearch? search,
        MisroutedPartitions misrouted, HashSet<BrokerId> named)
    {
        entry.IsInternal = InternalTopics.IsInternal(topic.Name);
        if (OrderedPartitions.Of(topic) is var ordered && ordered < topic.Partitions.Count)
        {
            entry.OrderedPartitions = ordered;
            entry.OrderedKeys = (sbyte)OrderedPartitions.KeysOf(cluster.Image.FindQueue(topic));
        }

        for (int i = 0; i < topic.Partitions.Count; i++)
        {
            PartitionListing shown = search is null
                ? PartitionListing.Of(cluster, topic, i, electedLeadersOnly)
                : PartitionListing.Of(cluster, topic, i, search, time);
            BrokerId leader = misrouted.Announce(new(topic.Id, i), shown.Leader, cluster.Self, time).Leader;
            named.Add(shown.Leader.Leader);
            named.Add(leader);
            MetadataResponse.MetadataResponsePartition partition = entry.Partitions.Add();
            partition.PartitionIndex = i;
            partition.ErrorCode = shown.Error;
            partition.LeaderId = leader;
            partition.LeaderEpoch = shown.Leader.Epoch.Value;
            shown.FillReplicas(partition.ReplicaNodes, partition.IsrNodes, partition.OfflineReplicas);
        }
    }
}
