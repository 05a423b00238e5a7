using Broker.Metadata;
using Broker.Metadata.Exchanges;
using Broker.Model;
using Broker.Model.Acls;
using Broker.Replication;
using Broker.Server.Exchanges.Messaging.Messages;
using Broker.Server.Exchanges.Services;
using Broker.Server.Queues.Messaging;
using Broker.Server.Routing;
using Broker.Server.Routing.Operations;

namespace Broker.Server.Exchanges.Messaging;

/// <param name="Messages">Those that are ready, without the unacknowledged ones.</param>
internal readonly record struct QueueStatus(string Name, long Messages, int Consumers);

/// <summary>
/// One client's channels, and its operations on whole queues. These see the client's earlier publishes and
/// acknowledgements. Use it in the connection's <see cref="Serial"/>. Methods fail with a <see cref="ReplyException"/>.
/// </summary>
/// <param name="changed">Called when its <see cref="Window"/> may have become or ceased to be full or blocked.</param>
internal sealed class MessageConnection(
    MessageFlow flow, ClientContext client, TopologySession topology, Action changed)
{
    /// <summary>The largest property list that fits into a frame of any client.</summary>
    public const int LargestProperties = (128 << 10) - 20;

    private const int MaxDeclarations = 5;

    private readonly HashSet<MessageChannel> _channels = [];

    public MessageFlow Flow => flow;

    public ClientContext Client => client;

    /// <summary>For the calls that the topology has authorized.</summary>
    public ClientContext Authorized { get; } = client with { Caller = client.Caller with { IsAuthorized = true } };

    public TopologySession Topology => topology;

    public PublishWindow Window { get; } = new(client, flow.Unwritten, flow.Monitor, changed);

    public CopyGate Copies { get; } = new(flow.Unwritten);

    /// <summary>The adapter must take a part of it before it receives a large message.</summary>
    public Lease LargeMessages { get; } = new(flow.LargeMessages);

    /// <summary>The largest property list that fits into one of the client's frames.</summary>
    public int MaxPropertyBytes { get; set; } = LargestProperties;

    /// <summary>The only <c>user-id</c> that its messages may have.</summary>
    public string UserName { get; set; } = client.Caller.Principal.Name;

    /// <summary>Improves the properties of a record that another protocol wrote.</summary>
    public Func<IncomingRecord, BasicProperties, BasicProperties>? Refine { get; set; }

    public MessageChannel OpenChannel(IChannelSink sink)
    {
        var channel = new MessageChannel(this, sink);
        _channels.Add(channel);
        return channel;
    }

    public void Forget(MessageChannel closed) => _channels.Remove(closed);

    public async Task<QueueStatus> DeclareQueueAsync(QueueSpec spec)
    {
        if (spec.Name == TopologyNames.DirectReplyTo || ReplyAddress.Resolve("", spec.Name) is not null)
            return await InspectQueueAsync(spec.Name);

        // A queue may delete itself just as it is declared again. Counting starts the expiry of a new transient one.
        for (int attempt = 0; attempt < MaxDeclarations; attempt++)
        {
            (QueueDeclaration queue, bool isNew) = await Serial.Outside(() => topology.DeclareQueueAsync(spec));
            QueueCounts? counts = isNew && !queue.Kind.IsInMemory ? default(QueueCounts) : await CountAsync(queue);
            if (counts is not null || isNew)
                return new(queue.Name, counts?.Messages ?? 0, counts?.Consumers ?? 0);
            await Serial.Outside(async () =>
                await flow.Router.Leaders.Cluster.BarrierAsync(client.Caller.Timeout, CancellationToken.None));
        }

        throw new ReplyException(ReplyCode.InternalError, $"queue '{spec.Name}' keeps being deleted; try again");
    }

    /// <summary>A passive declaration.</summary>
    public async Task<QueueStatus> InspectQueueAsync(string name)
    {
        if (name == TopologyNames.DirectReplyTo)
            return new(name, 0, 1);
        QueueDeclaration queue =
            ReplyAddress.Resolve(topology.VirtualHost, name) ?? await FindAsync(name, AclOperation.Describe);
        QueueCounts counts = await CountAsync(queue) ?? throw NotFound(name);
        return new(name, counts.Messages, counts.Consumers);
    }

    /// <returns>The number of ready messages that it had. A missing queue is no error.</returns>
    public async Task<long> DeleteQueueAsync(string name, bool ifUnused, bool ifEmpty)
    {
        QueueDeclaration? queue =
            await Serial.Outside(async () => await topology.TryFindQueueAsync(name, AclOperation.Delete));
        if (queue is null)
            return 0;

        // The first check keeps a refused deletion from pausing the publishers, and writes the due dead letters.
        if (await CountAsync(queue, awaitsPending: true) is not { } counts)
            return 0;

        Check(counts);
        await Serial.Outside(DeleteAsync);
        return counts.Messages;

        async Task DeleteAsync()
        {
            if (queue.Kind.IsInMemory)
            {
                counts = await QueueDirectory.EndAsync(flow.Router.Leaders, Authorized.Caller, queue, ifUnused, ifEmpty)
                    ?? counts;
            }

            await topology.DeleteQueueAsync(queue, ifEmpty, RecountAsync);
        }

        async Task RecountAsync() =>
            Check(counts = await flow.Queues.CountAsync(Authorized.Caller, flow.Queues.DestinationOf(queue))
                ?? default);

        void Check(QueueCounts current)
        {
            ReplyException.ThrowIfInvalid(ifEmpty && current.Messages > 0 ? $"{queue} not empty" : null);
            ReplyException.ThrowIfInvalid(ifUnused && current.Consumers > 0 ? $"{queue} in use" : null);
        }
    }

    public async Task<long> PurgeAsync(string name)
    {
        QueueDeclaration queue = await FindAsync(name, AclOperation.Read);
        _ = await CountAsync(queue) ?? throw NotFound(name);
        return await Serial.Outside(() => flow.Queues.PurgeAsync(Authorized.Caller, flow.Queues.DestinationOf(queue)));
    }

    /// <inheritdoc cref="TopologyLog.RefreshAsync"/>
    public Task RefreshAsync() => Serial.Outside(async () => await topology.RefreshAsync());

    public Task<QueueDeclaration> FindAsync(string name, AclOperation operation) =>
        Serial.Outside(async () => await topology.FindQueueAsync(name, operation));

    /// <summary>Also applies the queue's limits and expiry. Null if it is deleted.</summary>
    public async Task<QueueCounts?> CountAsync(QueueDeclaration queue, bool awaitsPending = false)
    {
        await FlushAsync(queue.Id);
        Destination destination = flow.Queues.DestinationOf(queue);
        return await Serial.Outside(() => flow.Queues.CountAsync(Authorized.Caller, destination, awaitsPending));
    }

    /// <summary>Waits for the publishes and outcomes so far, unless the queue blocks them.</summary>
    public Task FlushAsync(TopicId queue) => Waiting.AllAsync(_channels.SelectMany(each => each.Flush(queue)));

    public ReplyException NotFound(string name) =>
        new(ReplyCode.NotFound, $"no {TopologyNames.OfQueue(topology.VirtualHost, name)}");
}
