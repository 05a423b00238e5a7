using Broker.Metadata;
using Broker.Metadata.Exchanges;
using Broker.Metadata.Fields;
using Broker.Protocol;
using Broker.Replication;
using Broker.Server.Exchanges.Messaging.Messages;
using Broker.Server.Exchanges.Services;
using Broker.Server.Queues.Messaging;
using Broker.Server.Queues.Services;
using Broker.Server.Routing;
using Broker.Server.Services;

namespace Broker.Server.Exchanges.Messaging;

/// <summary>
/// Connects a <see cref="Consumer"/> to a channel. It lives until it is stopped and its last delivery is settled. Not
/// thread-safe.
/// </summary>
/// <param name="tag">Null for one that serves <c>basic.get</c>.</param>
internal sealed class ChannelConsumer(
    MessageConnection connection, ChannelDeliveries deliveries, IChannelSink sink, QueueDeclaration queue, string? tag,
    bool noAck) : IDeliverySink
{
    /// <summary>Its approximate memory, including its session and waiting fetch.</summary>
    private const int Cost = 8 << 10;

    private const int MaxWithheld = 100;

    /// <summary>How long a message that fits into no frame is kept locked, so that later ones can pass it.</summary>
    private static readonly TimeSpan WithholdTime = TimeSpan.FromSeconds(5);

    /// <summary>A get fetches only if it has counted a message, but another consumer may take that first.</summary>
    private static readonly TimeSpan GetWait = TimeSpan.FromMilliseconds(50);

    private readonly DeclaredSource _source = new(connection, queue);
    private readonly Lease _memory = connection.Client.State.NewPart();
    private readonly CancellationTokenSource _stop = new();
    private readonly TaskCompletionSource _stopped = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly List<Delivery> _withheld = [];
    private Consumer _consumer = null!;
    private Task _running = Task.CompletedTask;
    private Task? _detaching;
    private Task? _finishing;
    private BasicMessage? _encoded;
    private GetResult? _got;
    private ReplyException? _oversized;
    private int _unacknowledged;
    private bool _isGetting;
    private bool _isMuted;

    public string? Tag => tag;

    public QueueDeclaration Queue => queue;

    public bool NoAck => noAck;

    public int Unacknowledged => _unacknowledged;

    public bool IsActive => !_stop.IsCancellationRequested;

    public bool IsForReplies => Kind.IsReplyAddress;

    bool IDeliverySink.IsWritable => tag is null || sink.IsWritable;

    private MessageFlow Flow => connection.Flow;

    private QueueKind Kind => _source.Destination.Kind;

    public async Task OpenAsync(bool isExclusive, int priority = 0)
    {
        if (!_memory.TryTake(Cost))
            throw new ReplyException(ReplyCode.ResourceError, "the broker's memory is full; cancel unused consumers");
        ConsumerSpec spec = new(_source.Destination, queue.Topic)
        {
            AutoAccepts = noAck,
            IsExclusive = isExclusive,
            Priority = IsForReplies ? 0 : priority,
            IsSequential = false,
            IsPassive = tag is null,
            DefaultTimeout = TimeSpan.FromMilliseconds(ShareConfigTable.DefaultConsumerTimeoutMs),
        };
        try
        {
            if (IsForReplies)
                Flow.Transient.AddUndeclared(queue.Id, connection.Topology.Charged);
            _consumer = await _source.OpenAsync(spec, this, _stop.Token);
        }
        catch (AdminException failure)
        {
            _memory.Set(0);
            if (IsForReplies)
                Flow.Transient.Remove(queue.Id);
            throw Translate(failure.Result);
        }

        deliveries.Consumers.Add(this);
        await _source.JoinAsync(_consumer, OnEnded);

        // A get fails by itself, and a consumer that has not started yet checks again when it does.
        void OnEnded(ReplyException end)
        {
            if (end.Code != ReplyCode.NotFound)
                Fail(end);
            else if (!_running.IsCompleted)
                OnQueueGone();
        }
    }

    public void Start()
    {
        UpdateCredit();
        connection.Client.Guard(_running = RunAsync());
        _source.Recheck();
    }

    public async Task<GetResult?> GetAsync()
    {
        try
        {
            _isGetting = true;
            for (int withheld = -1; _withheld.Count > withheld;)
            {
                withheld = _withheld.Count;
                await _consumer.TakeOneAsync(GetWait);
            }

            return _oversized is null ? _got : throw _oversized;
        }
        catch (AdminException failure)
        {
            throw Translate(failure.Result);
        }
        finally
        {
            (_isGetting, _got) = (false, null);
            FinishIfIdle();
        }
    }

    public void UpdateCredit()
    {
        if (tag is null)
            return;
        (long credit, SharedCredit sharing) = noAck ? (long.MaxValue, SharedCredit.None) : deliveries.CreditFor(this);
        _consumer.SetCredit(credit, drains: false, sharing);
    }

    /// <summary>Call <see cref="OnSettled"/> afterwards, or at the end of the transaction.</summary>
    public void Apply(Delivery delivery, Settlement outcome, LocalTransaction? transaction = null) =>
        _consumer.Settle(delivery, outcome, null, transaction is not null && _source.Exists ? transaction : null);

    public void OnSettled()
    {
        Count(-1);
        FailIfOversized();
        FinishIfIdle();
    }

    public Task FlushAsync() => _consumer.FlushAsync();

    /// <summary>No delivery follows the call. The client keeps those that it has.</summary>
    public async Task CancelAsync()
    {
        await (_detaching ??= DetachAsync(mayDelete: true));
        FinishIfIdle();
    }

    /// <summary>Stops the deliveries and the calls to the sink, before <see cref="CloseAsync"/>.</summary>
    public void Mute()
    {
        _isMuted = true;
        Stop();
    }

    /// <param name="held">Its unacknowledged deliveries, which are requeued.</param>
    public async Task CloseAsync(ConsumerEnd end, IEnumerable<Delivery> held, bool isError)
    {
        // A native queue has a low delivery limit and a backoff, which prefetched messages must not use up.
        await Waiting.FirstAsync(_running);
        bool counts = end == ConsumerEnd.Cancelled && Kind.IsDeclared;
        bool endsWithSession = !Kind.IsInMemory && (end == ConsumerEnd.Lost || _consumer.Eviction is not null);
        foreach (Delivery delivery in endsWithSession ? [] : held)
            _consumer.Settle(delivery, counts ? Settlement.Release : Settlement.Interrupt);

        // A client whose broker stops has time to return before a replicated queue deletes itself.
        await (_detaching ??= DetachAsync(mayDelete: isError || end != ConsumerEnd.Interrupted));
        await (_finishing ??= FinishAsync());
    }

    Task IDeliverySink.WhenProgress() => Waiting.FirstAsync(sink.WhenProgress(), _stopped.Task);

    int? IDeliverySink.Encode(IncomingRecord record, int failures)
    {
        _encoded = BasicRecord.Read(record, queue.Name, connection.Refine, connection.Topology.MessageKey);
        if (failures > 0 && Flow.RulesOf(queue).IsQuorum)
        {
            var properties = BasicProperties.Parse(_encoded.Properties);
            FieldTable headers =
                (properties.Headers ?? default).With("x-delivery-count", FieldValue.Of((long)failures));
            ReadOnlyMemory<byte> counted = (properties with { Headers = headers }).ToBytes();
            if (counted.Length <= connection.MaxPropertyBytes)
                _encoded = _encoded with { Properties = counted };
        }

        return _encoded.Properties.Length + _encoded.Body.Length;
    }

    ValueTask<SendResult> IDeliverySink.SendAsync(Delivery delivery)
    {
        if (_encoded!.Properties.Length > MessageConnection.LargestProperties && _withheld.Count < MaxWithheld)
            return new(Withhold(delivery));
        if (_encoded.Properties.Length > connection.MaxPropertyBytes)
            return new(RefuseOversized(delivery));

        ulong number = deliveries.NextTag();
        if (!noAck)
        {
            deliveries.Add(new(number, this, delivery));
            Count(1);
        }

        if (tag is null)
            _got = new(number, delivery.Failures > 0, _encoded, 0);
        else
            sink.Deliver(tag, number, delivery.Failures > 0, _encoded);
        return new(SendResult.Sent);
    }

    void IDeliverySink.OnPageEnd() => _encoded = null;

    void IDeliverySink.OnStarved() => deliveries.SetBusy(this, isBusy: true);

    void IDeliverySink.OnDrained(long unusedCredit) => deliveries.SetBusy(this, isBusy: false);

    void IDeliverySink.OnEvicted(RouteError reason) => Fail(Translate(reason));

    void IDeliverySink.OnClosed() => _memory.Set(0);

    private async Task RunAsync()
    {
        try
        {
            await Task.Yield();
            await _consumer.RunAsync();
        }
        catch (AdminException failure) when (Flow.Queues.IsGone(_source.Destination, failure.Result))
        {
            OnQueueGone();
        }
        catch (AdminException failure)
        {
            Fail(Translate(failure.Result));
        }
    }

    /// <summary>No frame_max would help, so the consumer goes on. Other protocols can take the message.</summary>
    private SendResult Withhold(Delivery delivery)
    {
        _withheld.Add(delivery);
        if (_withheld.Count == 1)
            connection.Client.Guard(ReleaseLaterAsync());
        return SendResult.Withheld;

        async Task ReleaseLaterAsync()
        {
            await connection.Client.DelayAsync(WithholdTime, _stop.Token);
            ReleaseWithheld();
        }
    }

    private void ReleaseWithheld()
    {
        _withheld.ForEach(SettleOversized);
        _withheld.Clear();
    }

    /// <summary>The attempt counts only if the delivery limit leads to a full copy of the message.</summary>
    private void SettleOversized(Delivery delivery) => _consumer.Settle(
        delivery,
        Flow.RulesOf(queue) is { DeadLetterTopic: not null, CopiesDeadLetters: true }
            ? Settlement.Release
            : Settlement.Return);

    /// <summary>Properties cannot span frames, so the message stays for a consumer that can take it whole.</summary>
    private SendResult RefuseOversized(Delivery delivery)
    {
        _oversized = new(
            ReplyCode.PreconditionFailed,
            $"a message's properties have {_encoded!.Properties.Length} bytes, and frame_max allows "
            + $"{connection.MaxPropertyBytes}; raise frame_max, or take it with 'broker queue consume' from {queue}");
        SettleOversized(delivery);
        Stop();
        if (tag is not null && _unacknowledged > 0)
            sink.OnCancelled(tag);
        FailIfOversized();
        return SendResult.Refused;
    }

    /// <summary>A closed channel would requeue the earlier deliveries, so the client settles them first.</summary>
    private void FailIfOversized()
    {
        if (_oversized is not null && tag is not null && _unacknowledged == 0)
            Fail(_oversized);
    }

    private void OnQueueGone()
    {
        if (!IsActive)
            return;
        connection.Client.Guard(CancelAsync());
        sink.OnCancelled(tag!);
    }

    private void Fail(ReplyException error)
    {
        if (_isMuted)
            return;
        Mute();
        sink.OnFailed(error);
    }

    private void Stop()
    {
        Serial.Outside(_stop.Cancel);
        _stopped.TrySetResult();
        ReleaseWithheld();
        deliveries.SetBusy(this, isBusy: false);
    }

    private void Count(int change)
    {
        _unacknowledged += change;
        if (tag is not null)
            deliveries.Count(this, change);
    }

    private async Task DetachAsync(bool mayDelete)
    {
        Stop();
        if (tag is null)
            return;
        await Waiting.FirstAsync(_running);
        await _source.LeaveAsync(_consumer, mayDelete);
        if (IsForReplies)
            Serial.Outside(() => Flow.Transient.Remove(queue.Id));
    }

    private void FinishIfIdle()
    {
        if (_unacknowledged == 0 && (tag is null ? !_isGetting : _detaching is { IsCompleted: true }))
            connection.Client.Guard(_finishing ??= FinishAsync());
    }

    private async Task FinishAsync()
    {
        Stop();
        await Task.Yield();
        _source.Close();
        await _consumer.FinishAsync(ConsumerEnd.Lost);
        _consumer.Dispose();
        deliveries.Consumers.Remove(this);
    }

    private ReplyException Translate(ChangeResult error) => error.Code switch
    {
        SoleConsumers.Refused => new(ReplyCode.AccessRefused, $"{queue} in exclusive use"),
        ErrorCode.UnknownTopicOrPartition => connection.NotFound(queue.Name),
        _ => ReplyException.Of(error, $"cannot consume from {queue}: {error.Message}"),
    };
}
