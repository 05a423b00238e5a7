using Broker.Amqp.Connections;
using Broker.Server.Exchanges.Messaging;
using Broker.Server.Exchanges.Services;
using Broker.Server.Queues.Messaging;

namespace Broker.Amqp.Rabbit;

/// <summary>
/// Opens and closes one channel number, and runs its frames in order. Frames that arrive during a slow method wait
/// here, so that the connection's other channels continue.
/// </summary>
internal sealed class RabbitChannel(RabbitConnection connection, ushort number)
{
    private const int Cost = IncomingContent.PrepaidBytes + 2048;

    private readonly ConnectionHost _host = connection.Host;

    /// <summary>Null unless the channel is open.</summary>
    private BasicMethods? _methods;
    private (ReplyException Error, Method Cause)? _failure;
    private List<string>? _cancelled;
    private Method _current;
    private bool _isBusy;

    /// <summary>The broker has closed the channel, and discards frames until the client confirms that.</summary>
    private bool _awaitsCloseOk;

    /// <summary>Null unless the client considers the channel open, which it does while the connection stops.</summary>
    private MessageChannel? _messages;

    /// <summary>The publishes that have arrived since confirm.select, handled or not.</summary>
    private ulong? _published;

    public RabbitConnection Connection => connection;

    public WaitingFrames Waiting { get; } = new(connection.Host);

    public bool HasFailed => _failure is not null;

    public FrameWriter Write(Method method) => new(_host.Stream, number, method);

    public void Reply(Method method, bool noWait = false)
    {
        if (!noWait)
            Write(method).Send();
    }

    /// <summary>As in RabbitMQ, it follows the channel's own delete-ok: clients close at a cancellation.</summary>
    public void NotifyCancelled(string consumerTag)
    {
        if (_isBusy && _current == Method.QueueDelete)
            (_cancelled ??= []).Add(consumerTag);
        else
            WriteCancel(consumerTag);
    }

    /// <summary>Follows the client's sequence numbers for confirms.</summary>
    public void Count(in RabbitFrame frame) => _published = frame.Method switch
    {
        Method.BasicPublish => _published + 1,
        Method.ConfirmSelect => _published ?? 0,
        Method.ChannelOpen => null,
        _ => _published,
    };

    /// <summary>Only the connection's close frame may follow.</summary>
    public void RefuseUnconfirmed()
    {
        _messages?.RefuseUnconfirmed(_published ?? 0);
        _messages = null;
    }

    public void Receive(in RabbitFrame frame)
    {
        Count(frame);
        if (_isBusy)
        {
            Waiting.Add(frame);
            return;
        }

        _isBusy = true;
        Task step = Start(frame);
        if (step.IsCompletedSuccessfully && _failure is null && _cancelled is null && _methods is not null)
            _isBusy = false;
        else
            _ = _host.GuardAsync(ContinueAsync(step));
    }

    /// <summary>Closes the channel after the method in progress.</summary>
    public void Fail(ReplyException error, Method cause)
    {
        _failure ??= (error, cause);
        _host.Stream.Progress.Set();
        if (!_isBusy)
            _ = _host.GuardAsync(ContinueAsync(Task.CompletedTask));
    }

    /// <summary>Finishes the frames that have arrived: a client need not wait for its last messages.</summary>
    public async Task StopAsync(ConsumerEnd end)
    {
        while (_isBusy)
            await _host.Stream.Progress.WaitAsync();
        await CloseAsync(end);
    }

    private void WriteCancel(string consumerTag) => Write(Method.BasicCancel).ShortString(consumerTag).Bit(true).Send();

    private async Task ContinueAsync(Task step)
    {
        _isBusy = true;
        try
        {
            await FinishAsync(step);
            while (Waiting.TryTake(out RabbitFrame frame))
                await FinishAsync(Start(frame));
        }
        finally
        {
            Waiting.Clear();
            _isBusy = false;
            _host.Stream.Progress.Set();
            if (_methods is null && !_awaitsCloseOk)
                connection.Forget(number);
        }
    }

    private Task Start(in RabbitFrame frame)
    {
        try
        {
            _current = frame.Kind == FrameKind.Method ? frame.Method : Method.BasicPublish;
            return _current switch
            {
                Method.ChannelClose => ConfirmCloseAsync(),
                _ when _methods is null => HandleWhileClosed(),
                Method.ChannelOpen => throw new ReplyException(ReplyCode.ChannelError, "second 'channel.open' seen"),
                _ => _methods.HandleAsync(frame),
            };
        }
        catch (Exception failure)
        {
            return Task.FromException(failure);
        }
    }

    private async Task FinishAsync(Task step)
    {
        try
        {
            await step;
        }
        catch (ReplyException refusal)
        {
            _failure ??= (refusal, _current);
        }

        _cancelled?.ForEach(WriteCancel);
        (_cancelled, _current) = (null, Method.None);
        if (_failure is not var (error, cause))
            return;
        bool endsConnection = error.Code is ReplyCode.ConnectionForced or >= ReplyCode.FrameError;
        if (endsConnection)
            connection.Fail(error, cause);

        // The code that reported the failure may still be on the stack.
        await Task.Yield();
        await CloseAsync(ConsumerEnd.Interrupted, isError: error.Code != ReplyCode.InternalError);
        (_failure, _messages, _awaitsCloseOk) = (null, null, true);
        if (cause == Method.BasicPublish)
            Interlocked.Increment(ref _host.Services.Counts.Rejected);
        if (endsConnection)
            return;
        Interlocked.Increment(ref _host.Services.Counts.Faults);
        string reason = AmqpFault.Printable(error.Message);
        AmqpLog.ChannelClosed(_host.Services.Logger, _host.Address, reason);
        Write(Method.ChannelClose).Error(error, cause).Send();
    }

    private Task HandleWhileClosed()
    {
        if (_current == Method.ChannelCloseOk)
            _awaitsCloseOk = false;
        else if (!_awaitsCloseOk)
            Open();
        return Task.CompletedTask;
    }

    private void Open()
    {
        if (_current != Method.ChannelOpen)
            throw new ReplyException(ReplyCode.ChannelError, "expected 'channel.open'");
        if (!_host.Memory.TryTake(Cost))
        {
            throw new ReplyException(
                ReplyCode.ResourceError, "the broker's memory for AMQP is full; close unused channels, or retry");
        }

        _methods = new BasicMethods(this);
        _messages = _methods.Messages;
        Interlocked.Increment(ref _host.Services.Counts.Channels);
        Write(Method.ChannelOpenOk).LongString([]).Send();
    }

    private async Task ConfirmCloseAsync()
    {
        _messages = null;
        if (await CloseAsync(ConsumerEnd.Cancelled))
            Reply(Method.ChannelCloseOk);
    }

    /// <returns>False if the client must not take its messages for stored.</returns>
    private async Task<bool> CloseAsync(ConsumerEnd end, bool isError = false)
    {
        if (_methods is not { } methods)
            return true;
        _methods = null;
        Interlocked.Decrement(ref _host.Services.Counts.Channels);
        Task<bool> closed = methods.CloseAsync(end, isError);
        _host.Stream.Progress.Set();
        bool isStored = await closed;
        _host.Memory.Add(-Cost);
        if (!isStored && end == ConsumerEnd.Cancelled)
            connection.ReportUnstored();
        return isStored;
    }
}
