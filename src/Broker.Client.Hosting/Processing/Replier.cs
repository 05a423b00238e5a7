using System.Buffers;
using System.Globalization;
using System.Text;
using Broker.Client.Administration;
using Broker.Client.Replies;
using Broker.Protocol;
using Broker.Protocol.Admin.Replies;
using Broker.Protocol.Records;

namespace Broker.Client.Hosting.Processing;

/// <summary>What a queue handler service does in addition if its jobs are requests. Thread-safe.</summary>
internal interface IReplier<TKey, TValue> : IAsyncDisposable
{
    bool HasReplyAddress(QueueRecord<TKey, TValue> request);

    /// <summary>At most how long the requester still waits; negative if it has stopped, and null if unknown.</summary>
    TimeSpan? TimeLeft(QueueRecord<TKey, TValue> request);

    Task CallAsync(object handler, QueueRecord<TKey, TValue> request, CancellationToken token);

    /// <param name="call">A completed result of <see cref="CallAsync"/>.</param>
    /// <exception cref="ReplyNotSentException">The cluster is unavailable.</exception>
    Task ReplyAsync(QueueRecord<TKey, TValue> request, Task call, CancellationToken token);

    /// <summary>Sends an error as the reply to a request that has a reply address.</summary>
    /// <exception cref="ReplyNotSentException">The cluster is unavailable.</exception>
    Task ReportAsync(QueueRecord<TKey, TValue> request, Exception error, CancellationToken token);
}

/// <summary>The request must be delivered again.</summary>
internal sealed class ReplyNotSentException(Exception cause) : Exception(cause.Message, cause);

internal sealed class Replier<TRequest, TReply>(BrokerClient client, ISerde<TReply> serde) : IReplier<string, TRequest>
{
    private const int MaxErrorLength = 1000;

    /// <summary>The broker adds this header to every message of an AMQP 0-9-1 client.</summary>
    private const string RabbitEnvelope = "amqp.basic";

    // A broker that hangs must not use up the requester's timeout.
    private readonly SeparateConnections _connections =
        new(client.Options, client.MetadataCache, client.AdminClient.Operations)
        {
            FirstTimeout = TimeSpan.FromSeconds(4),
        };

    public bool HasReplyAddress(QueueRecord<string, TRequest> request) => ReplyTo(request) is not null;

    // The requester's timestamp is the cluster's time too, so the clocks of the two hosts may differ.
    public TimeSpan? TimeLeft(QueueRecord<string, TRequest> request)
    {
        if (!int.TryParse(request.Headers.Find(QueueHeaders.ReplyTimeout), CultureInfo.InvariantCulture, out int ms))
            return null;
        TimeSpan advanced = client.Options.HandlerClock?.GetUtcNow() - client.Options.Clock.GetUtcNow() ?? default;
        return TimeSpan.FromMilliseconds(ms) - (client.MetadataCache.Time.Earliest + advanced - request.Timestamp);
    }

    public Task CallAsync(object handler, QueueRecord<string, TRequest> request, CancellationToken token) =>
        ((IReplyHandler<TRequest, TReply>)handler).HandleAsync(request.Record, token);

    public async Task ReplyAsync(QueueRecord<string, TRequest> request, Task call, CancellationToken token)
    {
        TReply value = await ((Task<TReply>)call).ConfigureAwait(false);
        if (ReplyTo(request) is not { } reply)
            return;
        if (value is not null && !serde.IsNull(value))
        {
            // A schema registry's subject must not be named after a temporary queue.
            SerdeContext context = new($"{request.Partition.Topic}.reply", IsKey: false);
            ArrayBufferWriter<byte> bytes = new();
            if (serde is IAsyncSerde<TReply> waiting)
                await waiting.SerializeAsync(value, bytes, context, token).ConfigureAwait(false);
            else
                serde.Serialize(value, bytes);
            reply.Payload = bytes.WrittenMemory;
        }

        await SendAsync(reply, token).ConfigureAwait(false);
    }

    public Task ReportAsync(QueueRecord<string, TRequest> request, Exception error, CancellationToken token)
    {
        string text = $"{error.GetType().FullName}: {error.Message}";
        return SendAsync(ReplyTo(request)! with { Error = text[..Math.Min(text.Length, MaxErrorLength)] }, token);
    }

    public ValueTask DisposeAsync() => _connections.DisposeAsync();

    private static SendReplyRequest? ReplyTo(QueueRecord<string, TRequest> request)
    {
        if (request.Headers.Find(QueueHeaders.ReplyTo) is not [_, ..] address)
            return null;
        byte[]? id = request.Headers.Find(QueueHeaders.CorrelationId) ?? request.Headers.Find(QueueHeaders.MessageId);
        string? topic = request.Headers.Find(RabbitEnvelope) is null ? null : request.Partition.Topic;
        return new(Encoding.UTF8.GetString(address), id, RequestTopic: topic);
    }

    private async Task SendAsync(SendReplyRequest reply, CancellationToken token)
    {
        string failed = $"the reply to '{reply.ReplyTo}' can't be sent";
        try
        {
            await _connections.RunAsync(ReplyOperations.Send, reply, failed, token).ConfigureAwait(false);
        }
        catch (Exception e) when (SeparateConnections.IsTransient(e)
            || e is RequestException { Code: ErrorCode.UnsupportedVersion or ErrorCode.UnknownTopicOrPartition })
        {
            throw new ReplyNotSentException(e);
        }
    }
}
