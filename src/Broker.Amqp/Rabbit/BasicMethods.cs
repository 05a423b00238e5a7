using Broker.Amqp.Connections;
using Broker.Server.Exchanges.Messaging;
using Broker.Server.Exchanges.Messaging.Messages;
using Broker.Server.Exchanges.Services;
using Broker.Server.Queues.Messaging;
using Broker.Storage;

namespace Broker.Amqp.Rabbit;

/// <summary>Translates the classes basic, confirm and tx of an open channel.</summary>
internal sealed class BasicMethods
{
    private const int MemoryAttempts = 600;

    private static readonly TimeSpan MemoryPause = TimeSpan.FromMilliseconds(50);

    private readonly RabbitChannel _channel;
    private readonly ConnectionHost _host;
    private readonly ChannelSink _sink;
    private readonly MessageChannel _messages;
    private readonly DeclareMethods _declarations;
    private readonly IncomingContent _content;
    private bool _hasConfirms;
    private bool _isTransactional;

    public BasicMethods(RabbitChannel channel)
    {
        (_channel, _host, _sink) = (channel, channel.Connection.Host, new ChannelSink(channel));
        _messages = channel.Connection.Messages.OpenChannel(_sink);
        _declarations = new DeclareMethods(channel);
        _content = new IncomingContent(
            _host.State.NewPart(), channel.Connection.Messages.LargeMessages.NewPart(), _host.Services.MaxBodyBytes);
    }

    public MessageChannel Messages => _messages;

    /// <summary>The frame's payload is not used after this call returns its task.</summary>
    /// <exception cref="ReplyException">The frame is refused.</exception>
    public Task HandleAsync(in RabbitFrame frame)
    {
        if (frame.Kind != _content.Expected)
        {
            throw new ReplyException(
                ReplyCode.UnexpectedFrame,
                $"expected a {_content.Expected} frame, got a {frame.Kind} frame; use a channel on one thread only");
        }

        if (frame.Kind == FrameKind.Method)
            return HandleAsync(frame.Method, frame.Fields);
        return frame.Kind == FrameKind.Header && !_content.TryAllocate(frame)
            ? WaitForMemoryAsync(frame with { Payload = frame.Payload.ToArray() })
            : AddContentAsync(frame);
    }

    /// <inheritdoc cref="MessageChannel.CloseAsync"/>
    public Task<bool> CloseAsync(ConsumerEnd end, bool isError)
    {
        _content.Clear();
        return _messages.CloseAsync(end, isError);
    }

    private static void Require(bool isSupported, string text)
    {
        if (!isSupported)
            throw new ReplyException(ReplyCode.NotImplemented, text);
    }

    private Task HandleAsync(Method method, FieldReader fields)
    {
        switch (method)
        {
            case Method.BasicPublish:
                _content.Begin(fields);
                return WaitForWritesAsync();
            case Method.BasicAck:
                _messages.Ack(fields.UInt64(), fields.Bits()[0]);
                break;
            case Method.BasicReject:
                _messages.Nack(fields.UInt64(), multiple: false, requeue: fields.Bits()[0]);
                break;
            case Method.BasicNack:
                (ulong tag, Bits bits) = (fields.UInt64(), fields.Bits());
                _messages.Nack(tag, multiple: bits[0], requeue: bits[1]);
                break;
            case Method.BasicGet:
                return GetAsync(_declarations.OrLastQueue(fields.Subject()), noAck: fields.Bits()[0]);
            case Method.BasicConsume:
                return ConsumeAsync(fields);
            case Method.BasicCancel:
                return CancelAsync(fields.ShortString(), noWait: fields.Bits()[0]);
            case Method.BasicQos:
                Require(fields.UInt32() == 0, "prefetch_size!=0");
                _messages.SetPrefetch(fields.UInt16(), fields.Bits()[0]);
                _channel.Reply(Method.BasicQosOk);
                break;
            case Method.BasicRecover or Method.BasicRecoverAsync:
                Require(fields.Bits()[0], "requeue=false");
                _messages.Recover();
                _channel.Reply(Method.BasicRecoverOk, noWait: method == Method.BasicRecoverAsync);
                break;
            case Method.ConfirmSelect:
                _messages.SelectConfirms();
                _hasConfirms = true;
                _channel.Reply(Method.ConfirmSelectOk, noWait: fields.Bits()[0]);
                break;
            case Method.TxSelect:
                _messages.SelectTransactions();
                _isTransactional = true;
                _channel.Reply(Method.TxSelectOk);
                break;
            case Method.TxCommit:
                return CommitAsync();
            case Method.TxRollback:
                _messages.RollBack();
                _channel.Reply(Method.TxRollbackOk);
                break;
            case Method.ChannelFlow:
                Require(fields.Bits()[0], "active=false");
                _channel.Write(Method.ChannelFlowOk).Bit(true).Send();
                break;
            case Method.AccessRequest:
                _channel.Write(Method.AccessRequestOk).UInt16(1).Send();
                break;
            case Method.BasicCancelOk:
                break;
            default:
                return _declarations.HandleAsync(method, fields);
        }

        return Task.CompletedTask;
    }

    private async Task WaitForWritesAsync()
    {
        while (_channel.Connection.Messages.Window.IsFull && !_host.IsClosing && !_channel.HasFailed)
        {
            Task progress = _sink.WhenProgress();
            await SettleIfBlockedAsync();
            await progress;
        }
    }

    // The client's own acknowledgements may be all that can drain the queue that blocks it.
    private async Task SettleIfBlockedAsync()
    {
        if (_channel.Connection.Messages.Window.BlockedReason is null || _isTransactional)
            return;
        foreach (RabbitFrame settlement in _channel.Waiting.TakeSettlements())
            await HandleAsync(settlement.Method, settlement.Fields);
    }

    // Other connections hold the memory until their messages are written, and do not signal its release.
    private async Task WaitForMemoryAsync(RabbitFrame header)
    {
        bool isAllocated = false;
        _host.Inbound.Add(header.Payload.Count);
        for (int i = 0; i < MemoryAttempts && !isAllocated && !(_host.IsClosing && _channel.Waiting.IsEmpty);)
        {
            // Without confirms a refusal loses the message, so it waits as long as the blocked ones before it.
            bool isDelayed = _host.Services.Flow.Monitor.HasBlocked || HeapPressure.OfProcess.Level > 0;
            if (_hasConfirms || _host.IsClosing || !isDelayed)
                i++;
            await SettleIfBlockedAsync();
            await Task.Delay(MemoryPause, _host.Services.Time);
            isAllocated = _content.TryAllocate(header);
        }

        _host.Inbound.Add(-header.Payload.Count);
        if (!isAllocated)
            throw new ReplyException(ReplyCode.ContentTooLarge, "the broker has no memory for this message now; retry");
        await AddContentAsync(header);
    }

    private Task AddContentAsync(in RabbitFrame frame) =>
        _content.Add(frame) is { } message ? PublishAsync(message) : Task.CompletedTask;

    private async Task PublishAsync(BasicMessage message)
    {
        _channel.Connection.PublishesUnconfirmed |= !_hasConfirms && !_isTransactional;
        await _messages.PublishAsync(message, _content.IsMandatory);
        _content.Clear();
        Interlocked.Increment(ref _host.Services.Counts.Accepted);
    }

    private async Task GetAsync(string queue, bool noAck)
    {
        // Pipelined gets must not fill the memory of a connection whose client does not read.
        while (!_sink.IsWritable && !_host.IsClosing)
            await _sink.WhenProgress();
        if (_host.IsClosing)
            return;
        if (await _messages.GetAsync(queue, noAck) is { } result)
            _sink.Deliver(result);
        else
            _channel.Write(Method.BasicGetEmpty).ShortString("").Send();
    }

    // RabbitMQ ignores no-local, the first bit, and EasyNetQ relies on that.
    private Task ConsumeAsync(FieldReader fields)
    {
        (string queue, string tag, Bits bits) = (fields.Subject(), fields.ShortString(), fields.Bits());
        (bool noAck, bool isExclusive, bool noWait) = (bits[1], bits[2], bits[3]);
        return _messages.ConsumeAsync(_declarations.OrLastQueue(queue), tag, noAck, isExclusive, fields.Table(), name =>
        {
            if (!noWait)
                _channel.Write(Method.BasicConsumeOk).ShortString(name).Send();
        });
    }

    private async Task CancelAsync(string tag, bool noWait)
    {
        await _messages.CancelAsync(tag);
        if (!noWait)
            _channel.Write(Method.BasicCancelOk).ShortString(tag).Send();
    }

    private async Task CommitAsync()
    {
        await _messages.CommitAsync();
        _channel.Reply(Method.TxCommitOk);
    }
}
