using System.Text;
using Broker.Metadata;
using Broker.Metadata.Exchanges;
using Broker.Model.Acls;
using Broker.Model.Quotas;
using Broker.Protocol;
using Broker.Protocol.Admin.Replies;
using Broker.Protocol.Records;
using Broker.Server.Exchanges.Messaging;
using Broker.Server.Exchanges.Services;
using Broker.Server.Queues.Admin;
using Broker.Server.Queues.Messaging;
using Broker.Server.Routing;
using Broker.Server.Security;
using Broker.Server.Services;

namespace Broker.Server.Exchanges.Admin;

/// <summary>
/// Writes a reply to the address of a requester of any protocol. A Kafka producer could not reach a transient queue,
/// and would wait for, or create, the queue of a requester that has left. Thread-safe.
/// </summary>
internal sealed class ReplySender(Router router, TopologyService topology, QueueDirectory queues, TimeProvider time)
{
    public async Task<SendReplyResponse> SendAsync(CallContext call, SendReplyRequest reply)
    {
        Destination? target = reply.RequestTopic is { } topic
            ? await FindQueueAsync(call, HostOf(topic), reply.ReplyTo)
            : await FindTopicAsync(call, DestinationName.Parse(reply.ReplyTo, isQueue: null).Name);
        if (target is null || !queues.Exists(target))
            return new(Delivered: false);

        List<KeyValuePair<string, byte[]?>> headers = [];
        if (reply.CorrelationId is { } id)
            headers.Add(new(QueueHeaders.CorrelationId, id));
        if (reply.Error is { } failure)
            headers.Add(new(QueueHeaders.ReplyError, Encoding.UTF8.GetBytes(failure)));
        using ICallerSession session = router.Open(call with { IsAuthorized = true });

        // Before the write, because a client that times out during the pause sends the reply again.
        CallContext brief = call with { Timeout = call.Timeout / 4 };
        await ByteRates.AwaitAsync(brief, session, ClientQuota.ProducerByteRate, time);
        OutgoingRecord record = new(null, reply.Payload) { Headers = headers };
        RouteError? error = (await session.ProduceAsync(target, [record]))[0].Error;
        if (error is not null && !queues.IsGone(target, error))
            throw new AdminException(error);

        long bytes = (reply.Payload?.Length ?? 0) + headers.Sum(each => each.Value!.Length);
        session.Charge(ClientQuota.ProducerByteRate, bytes);
        return new(Delivered: error is null);
    }

    /// <summary>A queue that no AMQP 0-9-1 client has declared belongs to the virtual host of its prefix.</summary>
    private string HostOf(string topic)
    {
        ClusterImage image = router.Leaders.Cluster.Image;
        return image.FindQueue(topic)?.Declaration?.VirtualHost ?? image.Topology.HostOf(topic);
    }

    private async Task<Destination?> FindQueueAsync(CallContext call, string host, string name)
    {
        TopologySession session = await topology.OpenAsync(call, host);
        return ReplyAddress.Resolve(host, name) is { } reply ? queues.DestinationOf(reply)
            : session.Route("", name, default) is [var target] ? Destination.Of(target) : null;
    }

    private async Task<Destination?> FindTopicAsync(CallContext call, string name)
    {
        using ICallerSession session = router.Open(call);
        (Destination? found, RouteError? error) = await session.ResolveAsync(name, AclOperation.Write);
        return error is null or { Code: ErrorCode.UnknownTopicOrPartition }
            ? found
            : throw new AdminException(error);
    }
}
