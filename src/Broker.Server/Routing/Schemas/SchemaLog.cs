using Broker.Metadata;
using Broker.Model;
using Broker.Protocol;
using Broker.Server.Coordination;
using Broker.Server.Partitions;
using Broker.Server.Routing.Calls;
using Broker.Server.Routing.Operations;
using Broker.Server.Security;
using Broker.Storage;

namespace Broker.Server.Routing.Schemas;

/// <inheritdoc cref="ISchemaLog"/>
internal sealed class SchemaLog(Router router, InternalTopic log) : ISchemaLog
{
    private static readonly FetchOptions Page = new(int.MaxValue, TimeSpan.FromSeconds(5)) { SkipsDeleted = true };

    private static readonly CallContext Self = new(new Principal("(schema registry)"), "", "", "", default)
    {
        IsAuthorized = true,
        Timeout = TimeSpan.FromSeconds(2),
    };

    public ClusterId Cluster => Image.ClusterId;

    public int Recoveries => ProducerIdEra.Of(Image);

    private ClusterImage Image => router.Leaders.Cluster.Image;

    private TopicImage? Topic => Image.FindTopic(InternalTopics.Schemas);

    public async Task<(long End, RouteError? Error)> FindEndAsync()
    {
        if (Topic is null && !await router.Leaders.Cluster.BarrierAsync(Self.Timeout, CancellationToken.None))
            return (0, new(ErrorCode.LeaderNotAvailable, "The metadata quorum has no reachable leader."));
        if (Topic is not { } topic)
            return (0, null);

        var call = new ListOffsetsCall(Self, topic.Id, [new(0, ReadPosition.Latest)], ReadCommitted: false);
        var end = (OffsetResult)(await router.Leaders.CallAsync(call)).Parts[0];
        return (end.Offset, end.Failure);
    }

    public async Task<(FetchResult Page, long Next)> ReadAsync(long offset, CancellationToken stop)
    {
        ReadPosition[] position = [new(0, offset)];
        using ICallerSession session = router.Open(Self);
        var topic = new Destination(InternalTopics.Schemas, Topic?.Id ?? TopicId.Empty, 1, QueueKind.ShareGroup);
        return (await session.ReadAsync(topic, position, Page, stop), position[0].Offset);
    }

    public async Task<RouteError?> AppendAsync(long expectedEnd, IReadOnlyList<(byte[] Key, byte[]? Value)> records)
    {
        (TopicImage? topic, string? reason) = await log.EnsureAsync();
        if (topic is null)
            return new(ErrorCode.LeaderNotAvailable, reason!);

        byte[] batch = CoordinatorBatch.Of(records, router.Leaders.Deadlines.Time.GetUtcNow().ToUnixTimeMilliseconds());
        SharedBuffer buffer = SharedBuffer.Rent(batch.Length);
        batch.CopyTo(buffer.Memory);
        var call = new AppendSchemasCall(
            Self, topic.Id, [new(0, expectedEnd)], new ProduceBatch(buffer, 0, batch.Length, Exclusive: false));
        PartResult result = (await router.Leaders.CallAsync(call)).Parts[0];
        buffer.Release();
        return result.Failure;
    }
}
