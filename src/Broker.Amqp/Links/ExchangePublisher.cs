using Broker.Amqp.Connections;
using Broker.Amqp.Messages;
using Broker.Metadata;
using Broker.Metadata.Exchanges;
using Broker.Model.Quotas;
using Broker.Server.Exchanges.Messaging;
using Broker.Server.Exchanges.Messaging.Messages;
using Broker.Server.Exchanges.Services;

namespace Broker.Amqp.Links;

/// <summary>A client's message for an exchange, or for a queue of its virtual host.</summary>
/// <param name="Size">Its memory in bytes.</param>
internal readonly record struct RoutedArrival(IncomingLink Link, Arrival Arrival, RabbitAddress Address, int Size);

/// <summary>
/// Publishes a session's messages in the order of their arrival, as an AMQP 0-9-1 channel with confirms does, and
/// reports each one to its link exactly once. Not thread-safe.
/// </summary>
internal sealed class ExchangePublisher(Connection connection) : IConfirmSink
{
    private readonly Queue<(RoutedArrival Sent, MessageRecord Record)> _waiting = [];
    private readonly Dictionary<ulong, (RoutedArrival Sent, int Copies)> _unconfirmed = [];
    private ChannelPublisher? _channel;
    private ulong _sequence;

    /// <summary>No message up to this sequence number is unconfirmed.</summary>
    private ulong _confirmed;
    private bool _isRunning;

    /// <summary>The message of the next confirm has no copy.</summary>
    private bool _isReturned;

    /// <summary>The caller limits the messages that are not reported yet.</summary>
    public void Publish(RoutedArrival sent, MessageRecord record)
    {
        _waiting.Enqueue((sent, record));
        if (!_isRunning)
            connection.Client.Guard(RunAsync());
    }

    /// <summary>Call it once every message is reported.</summary>
    public void Close()
    {
        if (_channel is not null)
            connection.Client.Guard(_channel.CloseAsync(awaitsBlocked: false));
    }

    void IConfirmSink.Confirm(ulong sequence, bool multiple, bool isAccepted)
    {
        (bool isReturned, _isReturned) = (_isReturned, false);
        for (ulong each = multiple ? _confirmed + 1 : sequence; each <= sequence; each++)
        {
            if (!_unconfirmed.Remove(each, out (RoutedArrival Sent, int Copies) message))
                continue;
            (RoutedArrival sent, int copies) = message;
            if (!isAccepted)
                sent.Link.OnRefused(sent, RefusalOf(copies));
            else if (isReturned)
                sent.Link.OnUnroutable(sent);
            else
                sent.Link.OnStored(sent);
        }

        if (multiple || sequence == _confirmed + 1)
            _confirmed = sequence;
    }

    void IConfirmSink.Return(BasicMessage message) => _isReturned = true;

    void IConfirmSink.OnFailed(ReplyException error)
    {
        // The message's negative confirm follows, and rejects only that message.
    }

    private AmqpFault RefusalOf(int copies)
    {
        var cause = AmqpFault.Of(_channel!.LastRefusal!);
        return copies == 1 ? cause : new(cause.Condition, $"{cause.Message} Its other queues may have stored it.");
    }

    private async Task RunAsync()
    {
        _isRunning = true;
        try
        {
            // The other messages of the same read share one wait for the quota.
            await Task.Yield();
            while (_waiting.Count > 0)
            {
                CancellationToken stopping = _waiting.Peek().Sent.Link.Stopping;
                await SendAsync(_waiting.Count);
                if (_channel is { Writer.Session: var session })
                    await connection.Client.ThrottleAsync(session, ClientQuota.ProducerByteRate, stopping);
            }
        }
        finally
        {
            // After an internal error the client gets no outcome, and sends them again.
            while (_waiting.TryDequeue(out var left))
                left.Sent.Link.Forget(left.Sent);
            _isRunning = false;
        }
    }

    /// <summary>Takes that many messages from the front of the queue.</summary>
    private async Task SendAsync(int count)
    {
        for (; count > 0; count--)
        {
            MessageConnection messages;
            try
            {
                while ((messages = await connection.VirtualHost.OpenAsync()).Window.IsFull)
                    await connection.VirtualHost.WindowChanged.WaitAsync();
            }
            catch (ReplyException failure)
            {
                // A broker that is cut off would take a whole timeout for each of them.
                while (_waiting.TryDequeue(out var next))
                    next.Sent.Link.OnRefused(next.Sent, AmqpFault.Of(failure));
                return;
            }

            (RoutedArrival sent, MessageRecord record) = _waiting.Peek();
            AmqpFault? refusal = TrySend(messages, sent, record);
            _waiting.Dequeue();
            if (refusal is not null)
                sent.Link.OnRefused(sent, refusal);
        }
    }

    /// <returns>Null if a confirm reports the message.</returns>
    private AmqpFault? TrySend(MessageConnection messages, RoutedArrival sent, MessageRecord record)
    {
        _channel ??= new(messages, this) { Confirms = true };
        try
        {
            RoutedMessage message = new(record, sent.Address, connection.VirtualHost.IsDefault);
            RouteTarget[] targets = _channel.Route(message.Pending);
            bool isDelayed = Array.Exists(targets, static each => each.Kind.RoutesWhenDue);
            PendingMessage pending = isDelayed ? message.Delayed() : message.Pending;
            _unconfirmed[++_sequence] = (sent, targets.Length);
            _channel.Send(pending, targets);
            return null;
        }
        catch (ReplyException refusal)
        {
            return AmqpFault.Of(refusal);
        }
        catch (AmqpFault refusal)
        {
            return refusal;
        }
    }
}
