using Broker.Metadata.Exchanges;
using Broker.Metadata.Fields;
using Broker.Model;
using Broker.Model.Quotas;
using Broker.Replication;
using Broker.Server.Discarding;
using Broker.Server.Exchanges.Messaging.Messages;
using Broker.Server.Exchanges.Services;
using Broker.Server.Queues.Messaging;
using Broker.Server.Routing;

namespace Broker.Server.Exchanges.Messaging;

/// <summary>
/// Routes a channel's messages, writes a copy to each target, and confirms a message once all have it. Not thread-safe.
/// </summary>
internal sealed class ChannelPublisher(MessageConnection connection, IConfirmSink sink)
{
    private readonly Dictionary<TopicId, Outbox> _outboxes = [];
    private readonly LinkedList<ulong> _unconfirmed = [];
    private readonly Signal _emptied = new();
    private ulong _sequence;
    private bool _isClosing;
    private bool _isClosed;

    /// <summary>Nothing can report a failure to the client any more.</summary>
    private bool _hasLeft;
    private bool _hasFailed;
    private bool _hasFailedUnseen;

    public Publisher Writer { get; } = new(connection.Authorized);

    public bool Confirms { get; set; }

    /// <summary>The cause of the latest negative confirm, for which AMQP has no field.</summary>
    public RouteError? LastRefusal { get; set; }

    /// <summary>The messages of a client that has left are repeated only while they keep no others waiting.</summary>
    public bool MayRetry => !connection.Flow.Router.Leaders.Stopping.IsCancellationRequested
        && !(_isClosed && connection.Window.IsBudgetFull);

    private FlowMonitor Monitor => connection.Flow.Monitor;

    /// <summary>Validates a message, and charges the quota for it.</summary>
    /// <param name="replyAddress">Of the channel's direct reply-to consumer, if it has one.</param>
    public PendingMessage Prepare(BasicMessage message, bool isMandatory, string? replyAddress)
    {
        var sent = BasicProperties.Parse(message.Properties);
        (BasicProperties stored, FieldTable headers) = (sent, sent.Headers ?? default);
        if (sent.UserId is { } user && user != connection.UserName)
        {
            ReplyException.ThrowIfInvalid(
                $"user_id property set to '{user}' but authenticated user was '{connection.UserName}'");
        }

        if (sent.ReplyTo == TopologyNames.DirectReplyTo)
        {
            ReplyException.ThrowIfInvalid(replyAddress is null ? "fast reply consumer does not exist" : null);
            stored = stored with { ReplyTo = replyAddress };
        }

        if (!headers["BCC"].IsMissing)
            stored = stored with { Headers = headers.Without("BCC") };
        if (!ReferenceEquals(stored, sent))
            message = message with { Properties = stored.ToBytes(), HiddenKeys = headers["BCC"] };
        int bytes = message.Body.Length + message.Properties.Length;
        connection.Window.Throttle(Writer.Session.Charge(ClientQuota.ProducerByteRate, bytes));
        return new(message, headers, BasicRecord.Write(message, stored, connection.Topology.MessageKey), isMandatory);
    }

    /// <inheritdoc cref="MessageFlow.Route"/>
    public RouteTarget[] Route(PendingMessage pending) =>
        connection.Flow.Route(connection.Topology, pending.Message, pending.Headers);

    /// <param name="targets">Those that do not have the message yet.</param>
    /// <param name="written">The number of its other targets.</param>
    public void Send(PendingMessage message, RouteTarget[] targets, int written = 0)
    {
        int copies = targets.Length + written;
        bool isRouted = copies > 0;
        Monitor.Count(isRouted ? FlowEvent.Published : FlowEvent.Unroutable);
        Monitor.Traffic.Count(connection.Topology.VirtualHost, message.Message.Exchange, copies);
        if (targets.Length == 0)
        {
            if (!isRouted && message.IsMandatory && !_isClosing)
                sink.Return(message.Message);
            if (Confirms)
                sink.Confirm(++_sequence, multiple: false, isAccepted: true);
            return;
        }

        message.Targets = copies;
        (message.CopiesLeft, message.Confirm) = (targets.Length, Confirms ? _unconfirmed.AddLast(++_sequence) : null);
        connection.Window.Add(message.Size + (PendingMessage.CopyCost * (long)targets.Length));
        if (message.IsLarge)
            connection.LargeMessages.Add(message.Size);
        foreach (RouteTarget target in targets)
        {
            if (!_outboxes.TryGetValue(target.Id, out Outbox? outbox))
            {
                outbox = new(this, connection, Destination.Of(target));
                _outboxes.Add(target.Id, outbox);
                Writer.Hold();
            }

            outbox.Queue = target.Queue;
            outbox.Add(message);
        }
    }

    /// <summary>Notes that an outbox has finished with its copies of these messages.</summary>
    public void Complete(Outbox outbox, List<PendingMessage> messages)
    {
        // The oldest accepted messages share one confirm.
        (long bytes, ulong last, int oldest) = (PendingMessage.CopyCost * (long)messages.Count, 0, 0);
        foreach (PendingMessage message in messages)
        {
            if (--message.CopiesLeft > 0)
                continue;
            bytes += message.Size;
            if (message.IsLarge)
                connection.LargeMessages.Add(-message.Size);
            message.IsRefused |= message.Targets == 0 && _isClosing;
            if (message is { Targets: 0, IsRefused: false })
            {
                ConfirmOldest();
                sink.Return(message.Message);
            }

            if (message.IsRefused)
                Monitor.Count(_hasLeft ? FlowEvent.Abandoned : FlowEvent.Refused);
            if (message.Confirm is not { } confirm || _isClosed)
                continue;
            if (message is { IsRefused: false, Targets: > 0 } && confirm == _unconfirmed.First)
            {
                (last, oldest) = (confirm.Value, oldest + 1);
            }
            else
            {
                ConfirmOldest();
                sink.Confirm(confirm.Value, multiple: false, isAccepted: !message.IsRefused);
            }

            _unconfirmed.Remove(confirm);
        }

        ConfirmOldest();
        if (outbox.Count == 0 && _outboxes.Remove(outbox.Target.Id))
            Writer.Release();
        if (_outboxes.Count == 0)
            _emptied.Set();
        connection.Window.Add(-bytes);

        void ConfirmOldest()
        {
            if (oldest > 0)
                sink.Confirm(last, multiple: oldest > 1, isAccepted: true);
            oldest = 0;
        }
    }

    /// <summary>Confirms all open messages negatively. Those that are in flight may still be stored.</summary>
    /// <param name="received">The client's last sequence number, which may not have been routed yet.</param>
    public void RefuseUnconfirmed(ulong received)
    {
        if (Confirms && (received > _sequence ? received : _unconfirmed.Last?.Value) is { } last)
            sink.Confirm(last, multiple: true, isAccepted: false);
    }

    /// <summary>A message is lost, and no confirm can report that.</summary>
    public void Fail(ReplyException error, string queue)
    {
        (bool isFirst, _hasFailed) = (!_hasFailed, true);
        _hasFailedUnseen |= _isClosing && isFirst;
        if (_hasLeft)
            connection.Flow.Discards.AddLoss(queue, DiscardReason.Refused, 1, $"its publisher left; {error.Message}");
        else if (isFirst && !_isClosing)
            sink.OnFailed(error);
    }

    /// <summary>Null if nothing is in flight to the queue.</summary>
    public Task? Flush(TopicId queue) => _outboxes.GetValueOrDefault(queue)?.FlushAsync();

    public Task WhenEmpty() => _outboxes.Count == 0 ? Task.CompletedTask : _emptied.WaitAsync();

    /// <summary>Returns whether nothing is left or was lost. Blocked messages continue in the background.</summary>
    /// <param name="awaitsBlocked">Gives those the caller's timeout too.</param>
    public async Task<bool> CloseAsync(bool awaitsBlocked)
    {
        (_isClosing, _hasLeft) = (true, !awaitsBlocked);
        await Waiting.AllAsync(_outboxes.Values.Select(each => each.FlushAsync()));
        if (awaitsBlocked && _outboxes.Count > 0)
            await WhenEmpty().WithinAsync(connection.Client.Caller.Timeout, connection.Client.Time, default);
        _isClosed = _hasLeft = true;
        foreach (Outbox blocked in _outboxes.Values)
            Monitor.LogLeftBehind(blocked.Count, blocked.Target.Name);
        Writer.Release();
        return _outboxes.Count == 0 && !_hasFailedUnseen;
    }
}
