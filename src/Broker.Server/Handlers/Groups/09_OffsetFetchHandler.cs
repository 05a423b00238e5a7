using System.Text;
using Broker.Metadata;
using Broker.Model;
using Broker.Protocol;
using Broker.Protocol.Messages;
using Broker.Server.Controller;
using Broker.Server.Groups.Classic;
using Broker.Server.Handlers.Dispatch;
using Broker.Server.Services;
using Broker.Server.Services.Listings;
using Answers = Broker.Server.Handlers.Dispatch.Exchange<
    Broker.Protocol.Messages.OffsetFetchRequest, Broker.Protocol.Messages.OffsetFetchResponse>;

namespace Broker.Server.Handlers.Groups;

/// <summary>
/// OffsetFetch, versions 1 to 10, with several groups from 8 on. Linearizable. A partition without an offset gets -1.
/// If the request requires stable offsets, one with a pending transactional commit gets UNSTABLE_OFFSET_COMMIT
/// (KIP-447). From version 9 on, the member id and epoch of a consumer protocol member are validated. Version 10
/// identifies topics by id.
/// </summary>
internal sealed class OffsetFetchHandler(OffsetService service, IClusterView cluster)
    : MessageHandler<OffsetFetchRequest, OffsetFetchResponse>(ApiKey.OffsetFetch)
{
    private const short FirstById = 10;

    /// <summary>An estimate for one offset in the response, without its metadata.</summary>
    private const int OffsetBytes = 128;

    protected override async ValueTask<bool> AnswerAsync(Answers exchange, RequestContext context)
    {
        OffsetFetchRequest request = exchange.Request;
        if (context.Version < 8)
        {
            await FillAsync(
                exchange, Named(request.Topics?.Select(topic => (topic.Name, topic.PartitionIndexes))), context);
            return true;
        }

        HashSet<string> listedWhole = [];
        foreach (OffsetFetchRequest.OffsetFetchRequestGroup group in request.Groups)
        {
            if (group.Topics is not null || listedWhole.Add(group.GroupId))
                await FillAsync(exchange, group, context);
        }


        return true;
    }

    private static MemberClaim? ClaimOf(OffsetFetchRequest.OffsetFetchRequestGroup group) =>
        group.MemberId is null && group.MemberEpoch < 0
            ? null
            : new MemberClaim(group.MemberId ?? "", null, group.MemberEpoch);

    private static TopicPartition[]? Named(IEnumerable<(string Topic, List<int> Indexes)>? topics) => topics is null
        ? null
        : [.. topics.SelectMany(topic => topic.Indexes.Select(index => new TopicPartition(topic.Topic, index)))];

    private async ValueTask<(ErrorCode Error, IReadOnlyList<GroupOffset> Offsets)> FetchAsync(
        Answers exchange, string group, TopicPartition[]? wanted, MemberClaim? member, RequestContext context)
    {
        ListingSizes sizes = context.Buffers.Sizes;
        if (wanted is null)
            await exchange.Listing!.AddAsync(0, Math.Min(sizes.Of(Listed.Groups), sizes.Of(Listed.Partitions)));
        (ErrorCode error, IReadOnlyList<GroupOffset> offsets) =
            await service.FetchAsync(context.Call, group, wanted, exchange.Request.RequireStable, member);
        await exchange.Listing!.AddAsync(
            offsets.Sum(each => (long)OffsetBytes + Encoding.UTF8.GetByteCount(each.Metadata ?? "")));
        return (error, offsets);
    }

    private async ValueTask FillAsync(Answers exchange, TopicPartition[]? wanted, RequestContext context)
    {
        OffsetFetchResponse response = exchange.Response;
        (ErrorCode error, IReadOnlyList<GroupOffset> offsets) =
            await FetchAsync(exchange, exchange.Request.GroupId, wanted, member: null, context);
        response.ErrorCode = error;
        if (context.Version < 2 && error != ErrorCode.None)
            offsets = [.. (wanted ?? []).Select(one => new GroupOffset(one, error))];
        foreach (IGrouping<string, GroupOffset> topic in offsets.GroupBy(found => found.Partition.Topic))
        {
            OffsetFetchResponse.OffsetFetchResponseTopic told = response.Topics.Add();
            told.Name = topic.Key;
            foreach (GroupOffset found in topic)
            {
                OffsetFetchResponse.OffsetFetchResponsePartition entry = told.Partitions.Add();
                entry.PartitionIndex = found.Partition.Partition;
                (_, entry.ErrorCode, entry.CommittedOffset, entry.CommittedLeaderEpoch, entry.Metadata) = found;
            }
        }
    }

    private async ValueTask FillAsync(
        Answers exchange, OffsetFetchRequest.OffsetFetchRequestGroup group, RequestContext context)
    {
        OffsetFetchResponse.OffsetFetchResponseGroup entry = exchange.Response.Groups.Add();
        bool byId = context.Version >= FirstById;
        ClusterImage image = cluster.Image;
        TopicPartition[]? wanted = group.Topics is null ? null : Named(
            from topic in @group.Topics
            let name = byId ? image.FindTopic(topic.TopicId)?.Name : topic.Name
            where name is not null
            select (name, topic.PartitionIndexes));
        (entry.ErrorCode, IReadOnlyList<GroupOffset> offsets) =
            await FetchAsync(exchange, group.GroupId, wanted, ClaimOf(group), context);
        entry.GroupId = group.GroupId;
        if (byId && entry.ErrorCode == ErrorCode.None)
            AddUnknownIds(entry, group, image);
        foreach (IGrouping<string, GroupOffset> topic in offsets.GroupBy(found => found.Partition.Topic))
        {
            TopicId id = image.FindTopic(topic.Key)?.Id ?? TopicId.Empty;
            if (byId && id.IsEmpty)
                continue;

            OffsetFetchResponse.OffsetFetchResponseTopics told = entry.Topics.Add();
            (told.Name, told.TopicId) = (topic.Key, id);
            foreach (GroupOffset found in topic)
            {
                OffsetFetchResponse.OffsetFetchResponsePartitions part = told.Partitions.Add();
                part.PartitionIndex = found.Partition.Partition;
                (_, part.ErrorCode, part.CommittedOffset, part.CommittedLeaderEpoch, part.Metadata) = found;
            }
        }
    }

    private static void AddUnknownIds(
        OffsetFetchResponse.OffsetFetchResponseGroup entry,
        OffsetFetchRequest.OffsetFetchRequestGroup group,
        ClusterImage image)
    {
        foreach (OffsetFetchRequest.OffsetFetchRequestTopics topic in group.Topics ?? [])
        {
            if (image.FindTopic(topic.TopicId) is not null)
                continue;

            OffsetFetchResponse.OffsetFetchResponseTopics result = entry.Topics.Add();
            result.TopicId = topic.TopicId;
            foreach (int index in topic.PartitionIndexes)
            {
                OffsetFetchResponse.OffsetFetchResponsePartitions part = result.Partitions.Add();
                (part.PartitionIndex, part.CommittedOffset, part.Metadata) = (index, -1, "");
                part.ErrorCode = ErrorCode.UnknownTopicId;
            }
        }
    }
}
