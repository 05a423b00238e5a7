using Broker.Metadata;
using Broker.Model.Acls;
using Broker.Model.Quotas;
using Broker.Protocol;
using Broker.Replication;
using Broker.Server.Queues.Messaging.Sources;
using Broker.Server.Queues.Services;
using Broker.Server.Queues.State;
using Broker.Server.Routing;
using Broker.Server.Routing.Operations;
using Broker.Server.Services;

namespace Broker.Server.Queues.Messaging;

/// <summary>Why a consumer stops, which decides what happens to the messages that its client has not settled.</summary>
internal enum ConsumerEnd
{
    /// <summary>The client left, and may only have prefetched them. They return uncounted.</summary>
    Cancelled,

    /// <summary>The broker cut the client off while it may be processing them. They are marked as repeats.</summary>
    Interrupted,

    /// <summary>The client may have crashed on one of them. Their delivery counts.</summary>
    Lost,
}

/// <summary>How a consumer uses credit that it shares with others.</summary>
internal enum SharedCredit
{
    None,

    /// <summary>Even without credit it waits for a message, which it then returns and reports as starved.</summary>
    Watches,

    /// <summary>It does not wait for messages, and reports that it is drained if there are none.</summary>
    Yields,
}

/// <summary>
/// Delivers a source's messages to a connected client within its credit, and applies the client's outcomes. Open, run,
/// finish and dispose it, all in the connection's <see cref="Serial"/>.
/// </summary>
internal sealed class Consumer : IDisposable
{
    private const int MaxSettling = 10_000;
    private const int MaxPageRecords = 1000;
    private const int MaxPageBytes = 512 << 10;
    private const int MinWindowPerPartition = 1000;

    private static readonly TimeSpan LongPoll = TimeSpan.FromSeconds(20);
    private static readonly TimeSpan Pause = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan MaxDrain = TimeSpan.FromSeconds(5);

    /// <summary>Well within the time for which a new leader waits for an exclusive consumer.</summary>
    private static readonly TimeSpan AttachInterval = TimeSpan.FromSeconds(2);

    private readonly ClientContext _client;
    private readonly IDeliverySink _sink;
    private readonly ICallerSession _session;
    private readonly MessageSource _source;
    private readonly UnsettledMessages _unsettled;
    private readonly SettlementRounds _rounds;
    private readonly StallWatch? _watch;
    private readonly Lease _pageMemory;
    private readonly Lease _tableMemory;
    private readonly CancellationToken _stop;
    private readonly Signal _changed = new();
    private IDisposable? _listing;
    private CancellationTokenSource? _polling;
    private long? _drainingSince;
    private long _sent;
    private long _largestCredit;

    /// <summary>The deliveries that are sent or enlisted.</summary>
    private int _outstanding;
    private int _enlisted;
    private SharedCredit _sharing;
    private bool _skipsMost;
    private bool _isClosing;
    private bool _hasLeft;

    private Consumer(
        ClientContext client, ConsumerSpec spec, IDeliverySink sink, ICallerSession session, MessageSource source,
        UnsettledMessages unsettled, CancellationToken stop)
    {
        (_client, Spec, _sink, _stop) = (client, spec, sink, stop);
        (_session, _source, _unsettled) = (session, source, unsettled);
        (_pageMemory, _tableMemory) = (new(client.Transit), client.State.NewPart());
        _rounds = new(source, client.Guard, OnSettled, OnWorkEnded);
        if (!spec.TakesLocks)
            return;
        if (!spec.IsPassive && !spec.Destination.Kind.IsInMemory)
            _listing = client.Consumers.List(spec.Group!, client.Protocol, client.Caller, lingers: false);
        _watch = new(
            client, spec, unsettled, () => _outstanding, why => Evict(new(ErrorCode.PolicyViolation, why)));
    }

    public ConsumerSpec Spec { get; }

    /// <summary>How many more messages it may send.</summary>
    public long Credit { get; private set; }

    /// <summary>Why the broker ended it, as for a stall, or null. Its transactions then cannot commit.</summary>
    public RouteError? Eviction { get; private set; }

    private bool IsStopped => _stop.IsCancellationRequested;

    /// <param name="stop">Ends the deliveries. Cancel it during a turn of the serial.</param>
    /// <exception cref="AdminException">
    /// The caller may not use the group, the topic is unavailable, or this or another consumer is exclusive.
    /// </exception>
    public static async Task<Consumer> OpenAsync(
        ClientContext client, ConsumerSpec spec, IDeliverySink sink, CancellationToken stop)
    {
        var unsettled = new UnsettledMessages();
        ICallerSession session = client.Router.Open(client.Caller, unsettled);
        try
        {
            (Destination topic, string? group) = spec;
            AdminException.ThrowIfFailed(group is null ? null : session.AuthorizeGroup(group));
            if (spec.TakesLocks)
            {
                session.Identify(TraitsOf(spec), priority: spec.Priority);
                if (!spec.IsPassive)
                    AdminException.ThrowIfFailed(await Serial.Outside(() => session.AttachAsync(topic, group!)));
            }

            MessageSource source = group is null ? await TailSource.OpenAsync(session, topic, client.Time)
                : spec.Browses ? new BrowseSource(session, topic, group, client.Time)
                : new QueueSource(session, topic, group, spec.Selector);
            return new(client, spec, sink, session, source, unsettled, stop);
        }
        catch
        {
            Serial.Outside(session.Dispose);
            throw;
        }
    }

    /// <param name="drains">Sends only what is available now, and then voids the rest of the credit.</param>
    public void SetCredit(long credit, bool drains, SharedCredit sharing = SharedCredit.None)
    {
        bool beginsTurn = sharing == SharedCredit.Yields && _sharing != sharing;
        _sharing = sharing;
        (Credit, _drainingSince) = (credit, drains ? _drainingSince ?? _client.Time.GetTimestamp() : null);
        _largestCredit = Math.Max(_largestCredit, credit);
        if (drains || beginsTurn || (credit == 0 && sharing != SharedCredit.Watches))
            InterruptFetch();
        _changed.Set();
    }

    /// <summary>Delivers until it is stopped.</summary>
    /// <exception cref="AdminException">The source has failed for good.</exception>
    public async Task RunAsync()
    {
        using CancellationTokenRegistration registration = _stop.Register(_changed.Set);
        _client.Guard(EvictWhenRevokedAsync());
        if (Spec is { IsExclusive: true, TakesLocks: true } or { StaysAttached: true })
            _client.Guard(StayAttachedAsync());
        while (!IsStopped)
        {
            _tableMemory.Set(Delivery.Cost * (_outstanding + (long)_source.Postponed));
            long affordable = Math.Max(_tableMemory.FairGrowth / Delivery.Cost, _outstanding == 0 ? 1 : 0);
            long wanted = Math.Max(Credit, _sharing == SharedCredit.Watches ? 1 : 0);
            long allowed = _rounds.Backlog < MaxSettling ? WithinWindow(Math.Min(wanted, affordable)) : 0;
            bool isDraining = _drainingSince is not null;
            if (isDraining && (allowed <= 0 || IsDrainOverdue()))
                CompleteDrain();
            else if (affordable == 0 && wanted > 0) // Nothing signals that another client has freed memory.
                await _changed.WaitAsync().WithinAsync(Pause, _client.Time, CancellationToken.None);
            else if (allowed <= 0 || (isDraining && !_rounds.IsIdle) || _rounds.HasUnsentReturns)
                await _changed.WaitAsync();
            else if (!_sink.IsWritable)
                await _sink.WhenProgress();
            else if (await DeliverPageAsync((int)Math.Min(allowed, MaxPageRecords), isDraining) && isDraining)
                CompleteDrain();
        }
    }

    /// <summary>Delivers at most one message, instead of <see cref="RunAsync"/>.</summary>
    /// <exception cref="AdminException">
    /// The source has failed or stayed unavailable for the caller's timeout, or the client holds too many messages.
    /// </exception>
    public async Task TakeOneAsync(TimeSpan wait)
    {
        _tableMemory.Set(Delivery.Cost * (long)_outstanding);
        if (_outstanding > 0 && !_tableMemory.TryTake(Delivery.Cost))
            throw new AdminException(ErrorCode.PolicyViolation, "The broker's memory is full. Settle messages.");
        await _client.ThrottleAsync(_session, ClientQuota.ConsumerByteRate, _stop);
        Credit = 1;
        long start = _client.Time.GetTimestamp();
        Page page;

        // The client takes a result without a message for an empty queue.
        while ((page = await _source.FetchAsync(new(1, wait) { Memory = _client.Transit }, _stop)).Obstacle is { } error
            && !IsStopped)
        {
            if (_client.Time.GetElapsedTime(start) >= _client.Caller.Timeout)
                throw new AdminException(error);
            await _client.DelayAsync(Pause, _stop);
        }

        await SendAllAsync(page.Records);
        _sink.OnPageEnd();
    }

    /// <inheritdoc cref="SettlementRounds.FlushAsync"/>
    public Task FlushAsync() => _rounds.FlushAsync();

    /// <summary>After the run, stops counting as a consumer. The client can still settle what it holds.</summary>
    public async Task DetachAsync()
    {
        await FlushAsync();
        _listing?.Dispose();
        _listing = null;
        await _source.DetachAsync();
    }

    /// <summary>False if the sink stayed full, or the consumer was stopped.</summary>
    public async Task<bool> WaitUntilWritableAsync(TimeSpan timeout)
    {
        long start = _client.Time.GetTimestamp();
        while (!IsStopped && !_sink.IsWritable && timeout - _client.Time.GetElapsedTime(start) is { Ticks: > 0 } left)
            await _sink.WhenProgress().WithinAsync(left, _client.Time, CancellationToken.None);
        return !IsStopped && _sink.IsWritable;
    }

    /// <summary>Whether a delivery that was sent before this one is still outstanding.</summary>
    public bool HoldsEarlierThan(Delivery delivery) =>
        _unsettled.Exists(each => each.IsOutstanding && each.Sequence < delivery.Sequence);

    /// <summary>Applies the client's outcome of a delivery. A second outcome is ignored.</summary>
    /// <param name="error">The worker's error, for the dead letter.</param>
    /// <param name="transaction">Defers the outcome until it commits.</param>
    public void Settle(
        Delivery delivery, Settlement outcome, string? error = null, LocalTransaction? transaction = null)
    {
        if (delivery.Stage != DeliveryStage.Sent)
            return;
        delivery.Receipt = delivery.Receipt with { Error = WorkerError.Truncate(error) };
        if (transaction is null)
        {
            Decide(delivery, outcome);
            return;
        }

        (delivery.Stage, delivery.Outcome, _enlisted) = (DeliveryStage.Enlisted, outcome, _enlisted + 1);
        transaction.Enlist(this, delivery);
        _changed.Set();
    }

    /// <summary>For a transaction that consists of this one acknowledgement.</summary>
    public async Task<RouteError?> SettleAloneAsync(Delivery enlisted)
    {
        RouteError? error = (await _source.SettleAsync([enlisted], enlisted.Outcome!.Value))[0];
        OnSubmitted(enlisted);
        return error;
    }

    /// <summary>The cluster has taken over an enlisted delivery's lock, and finishes or releases the record.</summary>
    public void OnSubmitted(Delivery enlisted)
    {
        Retire(enlisted);
        _unsettled.Remove(enlisted);
    }

    public void OnTransactionEnded(Delivery enlisted, bool isCommitted)
    {
        if (enlisted.Stage == DeliveryStage.Decided)
            OnSettled(enlisted, isCommitted);
        else if (isCommitted)
            Decide(enlisted, enlisted.Outcome!.Value);
        else if (!enlisted.NeedsConfirmation || IsStopped)
            Decide(enlisted, Settlement.Release);
        else
            enlisted.Stage = DeliveryStage.Sent; // The client still has it, and may give it another outcome.
        _enlisted--;
        OnWorkEnded();
    }

    /// <summary>After the run, gives back what the client holds, and waits for the settlements in flight.</summary>
    public async Task FinishAsync(ConsumerEnd end)
    {
        foreach (Delivery delivery in _unsettled.FindAll(static each => each.Stage == DeliveryStage.Sent))
        {
            delivery.NeedsConfirmation = false;
            if (end == ConsumerEnd.Lost || Eviction is not null)
                Retire(delivery); // The end of the session releases its lock.
            else
                Decide(delivery, end == ConsumerEnd.Interrupted ? Settlement.Interrupt : Settlement.Return);
        }

        while (!_rounds.IsIdle)
            await _changed.WaitAsync();
    }

    /// <summary>Ends its remaining locks, once no transaction needs them. Call it once.</summary>
    public void Dispose()
    {
        _isClosing = true;
        OnWorkEnded();
    }

    private static ConsumerTraits TraitsOf(ConsumerSpec spec) =>
        (spec.IsExclusive ? ConsumerTraits.Exclusive : ConsumerTraits.None)
        | (spec.IsPassive ? ConsumerTraits.Passive : ConsumerTraits.None)
        | (spec.IsSequential ? ConsumerTraits.None : ConsumerTraits.Concurrent);

    /// <summary>Without credit it makes no call that could be denied, and would keep its locks.</summary>
    private async Task EvictWhenRevokedAsync()
    {
        RouteError? denial = await Serial.Outside(
            () => _session.WhenRevokedAsync(AclOperation.Read, Spec.Destination.Name, Spec.Group));
        if (denial is not null && Eviction is null && !_hasLeft)
            Evict(denial);
    }

    /// <summary>Without credit it does not fetch, and a new leader would give its place to another consumer.</summary>
    private async Task StayAttachedAsync()
    {
        while (!IsStopped && !_isClosing)
        {
            await _client.DelayAsync(AttachInterval, _stop);
            if (IsStopped || _polling is not null)
                continue;
            RouteError? error = await _source.AttachAsync(_stop);
            if (error?.Code == SoleConsumers.Refused && !IsStopped)
                Evict(error);
        }
    }

    /// <summary>
    /// Some clients renew their credit on receipt, without settling. If only memory limits the locks, one of them
    /// would take the whole queue. So a consumer holds no more than the largest credit that it has granted.
    /// </summary>
    private long WithinWindow(long wanted)
    {
        long window = Math.Max(_largestCredit, (long)MinWindowPerPartition * Spec.Destination.Partitions);
        long room = window - (_outstanding - _enlisted);
        bool isLimited = room < wanted && Spec is { TakesLocks: true, IsSequential: true }
            && _client.Consumers.LocksByMemory(Spec.Group!);
        return isLimited ? room : wanted;
    }

    private bool IsDrainOverdue() => _client.Time.GetElapsedTime(_drainingSince!.Value) >= MaxDrain
        || _session.Charge(ClientQuota.ConsumerByteRate, 0) > TimeSpan.Zero;

    private void CompleteDrain()
    {
        if (_drainingSince is null)
            return;
        long unused = Credit;
        (Credit, _drainingSince) = (0, null);
        _sink.OnDrained(unused);
    }

    private void InterruptFetch()
    {
        if (_polling is { } polling)
            Serial.Outside(polling.Cancel);
    }

    /// <returns>Whether the source has nothing more for now.</returns>
    private async Task<bool> DeliverPageAsync(int allowed, bool isDraining)
    {
        bool yields = _sharing == SharedCredit.Yields;
        if (await FetchAsync(allowed, waits: !isDraining && !yields) is not { } page)
            return false;
        if (yields && page.IsExhausted)
            _sink.OnDrained(Credit);
        try
        {
            _pageMemory.Set(page.Records.Sum(each => each.Size));
            bool isComplete = await SendAllAsync(page.Records);

            // The next fetch must follow the round that returns what was not sent.
            await Task.Yield();
            return isComplete && page.IsExhausted;
        }
        finally
        {
            _pageMemory.Set(0);
            _sink.OnPageEnd();
        }
    }

    private async Task<Page?> FetchAsync(int allowed, bool waits)
    {
        using var polling = CancellationTokenSource.CreateLinkedTokenSource(_stop);
        try
        {
            // A drain does not wait, and must see every partition.
            _polling = waits ? polling : null;
            await _client.ThrottleAsync(_session, ClientQuota.ConsumerByteRate, polling.Token);
            var options = new FetchOptions(_skipsMost ? MaxPageRecords : allowed, waits ? LongPoll : default)
            {
                MaxBytes = MaxPageBytes,
                Memory = _client.Transit,
                SkipsDeleted = true,
            };
            return polling.IsCancellationRequested ? null : await _source.FetchAsync(options, polling.Token);
        }
        finally
        {
            _polling = null;
        }
    }

    private async Task<bool> SendAllAsync(IReadOnlyList<IncomingRecord> records)
    {
        (long bytes, bool isBlocked) = (0, false);
        foreach (IncomingRecord record in records)
        {
            Delivery delivery = _unsettled.GetOrAdd(record);
            delivery.Failures = _source.FailuresOf(record);
            if (_sink.Encode(record, delivery.Failures) is not { } size)
            {
                Decide(delivery, Settlement.Accept);
            }
            else if (isBlocked || !(_sink.IsWritable || await WaitUntilWritableAsync(Pause))
                || Credit == 0 || IsStopped)
            {
                if (!isBlocked && Credit == 0)
                    _sink.OnStarved();
                isBlocked = true;
                Decide(delivery, Settlement.Return);
            }
            else if (await SendAsync(delivery) != SendResult.Refused)
            {
                bytes += size;
            }
        }

        // With a selector that matches little, pages of the client's credit would take too long.
        _skipsMost = records.Count > 0 && bytes == 0 && !isBlocked;
        _session.Charge(ClientQuota.ConsumerByteRate, bytes);
        return !isBlocked;
    }

    private async ValueTask<SendResult> SendAsync(Delivery delivery)
    {
        (delivery.Stage, delivery.Sequence) = (DeliveryStage.Sent, ++_sent);
        (Credit, _outstanding) = (Credit - 1, _outstanding + 1);
        _watch?.OnSent();
        SendResult result = await _sink.SendAsync(delivery);
        if (result == SendResult.Refused)
            Settle(delivery, Settlement.Release);
        else if (result == SendResult.Withheld)
            Credit++;
        else if (result == SendResult.Sent && Spec.AutoAccepts)
            Settle(delivery, Settlement.Accept);
        return result;
    }

    private void Retire(Delivery delivery)
    {
        delivery.Stage = DeliveryStage.Decided;
        if (!delivery.WasSent)
            return;
        _outstanding--;
        _sink.Forget(delivery);
        _changed.Set();
    }

    private void Decide(Delivery delivery, Settlement outcome)
    {
        Retire(delivery);
        delivery.Outcome = outcome;

        // The lock now belongs to the later delivery. Only an accept holds for both.
        if (delivery.IsSuperseded && outcome != Settlement.Accept)
            OnSettled(delivery, isApplied: false);
        else
            _rounds.Add(delivery);
    }

    private void OnSettled(Delivery delivery, bool isApplied)
    {
        _unsettled.Remove(delivery);
        if (_source.RedeliversLocally && delivery.Outcome is Settlement.Release or Settlement.Return)
            InterruptFetch();
        if (delivery.NeedsConfirmation)
            _sink.Confirm(delivery, isApplied);
    }

    private void Evict(RouteError reason)
    {
        Eviction = reason;
        _sink.OnEvicted(Eviction);
        OnWorkEnded();
    }

    private void OnWorkEnded()
    {
        _changed.Set();
        if (!_isClosing || !_rounds.IsIdle)
            return;

        // A client that hangs may never end its transaction.
        if (!_hasLeft && (_enlisted == 0 || Eviction is not null))
        {
            _hasLeft = true;
            _listing?.Dispose();
            Serial.Outside(_session.Dispose);
        }

        if (_enlisted > 0)
            return;
        _tableMemory.Set(0);
        _sink.OnClosed();
    }
}
