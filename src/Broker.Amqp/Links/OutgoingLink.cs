using Broker.Amqp.Connections;
using Broker.Amqp.Messages;
using Broker.Amqp.Subscriptions;
using Broker.Amqp.Wire;
using Broker.Model.Acls;
using Broker.Model.Quotas;
using Broker.Replication;
using Broker.Server.Queues.State;
using Broker.Server.Routing;
using Microsoft.Azure.Amqp;
using Microsoft.Azure.Amqp.Framing;
using Microsoft.Azure.Amqp.Transaction;

namespace Broker.Amqp.Links;

/// <summary>Delivers a feed's records within the client's credit, and passes the outcomes back to the feed.</summary>
internal sealed class OutgoingLink(Session session, Attach request) : Link(session, request)
{
    public const int MaxUnsettled = 10_000;

    private const int MaxPageRecords = 1000;
    private const int MaxPageBytes = 512 << 10;
    private const int MaxOutputBytes = 256 << 10;
    private const int MaxSettlementRounds = 4;

    private static readonly TimeSpan LongPoll = TimeSpan.FromSeconds(20);
    private static readonly TimeSpan Pause = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan MaxDrain = TimeSpan.FromSeconds(5);

    /// <summary>The latest delivery of each record that the client or a transaction holds.</summary>
    private readonly Dictionary<(int Partition, long Offset), Delivery> _latest = [];
    private readonly HashSet<Delivery> _held = [];
    private readonly WireBuffer _message = new();
    private readonly Lease _page = new(session.Connection.Services.Transit);
    private readonly Lease _tables = session.Connection.State.NewPart();
    private readonly bool _presettles = request.SndSettleMode == (byte)SenderSettleMode.Settled;
    private List<Delivery> _settling = [];
    private Feed? _feed;
    private Subscription? _subscription;
    private MessageFilter? _filter;
    private CancellationTokenSource? _polling;
    private uint _deliveryCount;
    private long _credit;
    private long? _drainingSince;
    private int _rounds;
    private bool _isRoundScheduled;
    private bool _skipsMost;
    private bool _wasDrained;
    private bool _hasDeadLetters;

    /// <summary>The share group that locks the records, if there is one.</summary>
    public string? Group => (_feed as GroupFeed)?.Group;

    private bool CanWrite => Session.HasWindow && Connection.Stream.Backlog < MaxOutputBytes;

    /// <summary>A fetch would overtake these records, because their leader still counts them as held.</summary>
    private bool HasUnsentReturns =>
        _settling.Exists(static each => each.Outcome is Settlement.Return or Settlement.Release);

    public override void OnFlow(Flow flow)
    {
        if (flow.Properties?["txn-id"] is not null)
            Stop(LinkEnd.Failed, new(AmqpFault.NotImplemented, "Transactional acquisition is not supported."));
        if (flow.LinkCredit is { } credit)
            _credit = Session.Remaining(credit, _deliveryCount, flow.DeliveryCount ?? 0);
        _wasDrained = flow.Drain == true;
        _drainingSince = _wasDrained ? _drainingSince ?? Services.Time.GetTimestamp() : null;
        if (flow.Echo == true && IsAttached)
            SendFlow();
        if (_drainingSince is not null || _credit == 0)
            Interrupt();
        Changed.Set();
    }

    public void OnDisposition(Delivery delivery, Disposition disposition)
    {
        delivery.IsSettled |= disposition.Settled == true;
        if (delivery.IsEnlisted)
            return;

        var transactional = disposition.State as TransactionalState;
        Outcome? outcome = transactional?.Outcome ?? disposition.State as Outcome;
        if (outcome is null && !delivery.IsSettled)
            return;

        Settlement settlement = (outcome ?? (Request.Source as Source)?.DefaultOutcome) switch
        {
            Accepted => Settlement.Accept,
            Rejected or Modified { UndeliverableHere: true } => Settlement.Reject,
            Released when IsListenerFailure(delivery) => Settlement.Release,
            Released or Modified { DeliveryFailed: not true } => Settlement.Return,
            _ => Settlement.Release,
        };
        delivery.Receipt = delivery.Receipt with { Error = ErrorOf(outcome) };
        if (transactional is null)
        {
            Settle(delivery, settlement);
            return;
        }

        try
        {
            Connection.Transactions.Find(transactional.TxnId).Add(delivery);
            (delivery.IsEnlisted, delivery.Outcome) = (true, settlement);
        }
        catch (AmqpFault fault)
        {
            Stop(LinkEnd.Failed, fault);
        }
    }

    /// <param name="wasSubmitted">The cluster has already finished the record, or released it.</param>
    public void Discharge(Delivery delivery, bool isCommitted, bool wasSubmitted)
    {
        delivery.IsEnlisted = false;
        if (wasSubmitted)
        {
            Forget(delivery);
            Confirm(delivery, isCommitted);
        }
        else if (isCommitted)
        {
            Settle(delivery, delivery.Outcome!.Value);
        }
        else if (delivery.IsSettled || End is not null)
        {
            // Otherwise the client still has the delivery, and may give it another outcome.
            Settle(delivery, Settlement.Release);
        }
    }

    protected override async Task OpenAsync(Attach response)
    {
        if (Request.Source is not Source source)
        {
            // This is how JMS clients unsubscribe: they attach the subscription's name, and close the link.
            bool isGlobal = Has(Request.DesiredCapabilities, "global");
            _subscription = new Subscription(this, Request.LinkName, isDurable: true, isGlobal);
            response.Source = DurableSource(await _subscription.FindTopicAsync());
            return;
        }

        _filter = new MessageFilter(source.FilterSet, Connection.Origin);
        string address = source.Address?.ToString() ?? "";
        var node = NodeAddress.Parse(address, WantsQueue(source.Capabilities));
        Destination destination = source.Dynamic == true ? await CreateTemporaryAsync(source.Capabilities)
            : address != "" ? await ResolveAsync(node, AclOperation.Read)
            : throw new AmqpFault(AmqpFault.InvalidField, "A receiver needs the address of a queue or topic.");
        bool isQueue = destination.IsQueue || (node.IsQueue ?? TakesDeadLetters(destination, source));
        _feed = isQueue ? OpenQueue(destination, source) : await OpenTopicAsync(destination, source);
        _hasDeadLetters = _subscription?.IsDurable ?? (_feed is GroupFeed && destination.IsQueue
            && !destination.Name.StartsWith(Destination.TemporaryPrefix, StringComparison.Ordinal));
        if (Group is { } group)
            Caller.ListAsConsumer(group, "amqp");

        Source result = _subscription is { IsDurable: true } ? DurableSource(destination.Name) : new();
        result.Address = source.Dynamic == true ? destination.Name : address;
        (result.Dynamic, result.FilterSet) = (source.Dynamic, source.FilterSet);
        (result.Capabilities, result.Outcomes) = (source.Capabilities, source.Outcomes);
        result.DistributionMode = isQueue && _feed is GroupFeed ? "move" : "copy";
        response.Source = result;
    }

    protected override async Task ServeAsync()
    {
        while (End is null)
        {
            _tables.Set(Delivery.Cost * (_held.Count + (long)(_feed?.Postponed ?? 0)));
            long allowed = Math.Min(_credit, (_tables.IsBudgetFull ? 1 : MaxUnsettled) - _held.Count);
            allowed = _settling.Count < MaxUnsettled ? allowed : 0;
            bool isDraining = _drainingSince is not null;
            if (isDraining && (allowed <= 0 || IsDrainOverdue()))
                CompleteDrain();
            else if (allowed <= 0 && _credit > 0 && _tables.IsBudgetFull)
                await DelayAsync(Pause, Stopping); // Nothing signals that another client has freed memory.
            else if (allowed <= 0 || (isDraining && _rounds > 0) || HasUnsentReturns)
                await Changed.WaitAsync();
            else if (!CanWrite)
                await Connection.Stream.Progress.WaitAsync();
            else if (await DeliverPageAsync((int)Math.Min(allowed, MaxPageRecords), isDraining) && isDraining)
                CompleteDrain();
        }
    }

    protected override async Task FinishAsync()
    {
        // The client may only have prefetched these. After a lost connection, the caller's disposal counts them.
        foreach (Delivery delivery in _held.Where(each => !each.IsEnlisted).ToArray())
        {
            delivery.IsSettled = true;
            if (End == LinkEnd.Lost)
                Forget(delivery);
            else if (End is LinkEnd.Failed or LinkEnd.Interrupted)
                Settle(delivery, Settlement.Interrupt); // The client may be processing it.
            else
                Settle(delivery, Settlement.Return);
        }

        while (_rounds > 0)
            await Changed.WaitAsync();
        if (_subscription is not null)
            await _subscription.LeaveAsync(deletes: End == LinkEnd.Closed && IsAttached);
    }

    protected override void OnReleased() => _tables.Set(0);

    private static string? ErrorOf(Outcome? outcome) => outcome is Rejected { Error: { } error }
        ? WorkerError.Truncate(error.Condition.Value + (error.Description is { } text ? $": {text}" : ""))
        : null;

    private static Source DurableSource(string topic) =>
        new() { Address = topic, Durable = (uint)TerminusDurability.UnsettledState, ExpiryPolicy = "never" };

    /// <summary>
    /// Qpid JMS releases a message whose listener threw. It releases prefetched ones only on a link without credit: in
    /// a transacted session, or when a consumer closes with an earlier message unacknowledged (decision 0066).
    /// </summary>
    private bool IsListenerFailure(Delivery released) =>
        Connection.IsQpidJms && _hasDeadLetters && !Session.IsTransacted && !_wasDrained && End is null
        && (_credit > 0 || !_held.Any(other => (int)(other.Id - released.Id) < 0));

    /// <summary>Read on a dead-letter topic alone is enough to subscribe to it.</summary>
    private bool TakesDeadLetters(Destination topic, Source source) => topic.IsDeadLetterTopic
        && source.Durable is null or 0 && !Has(source.Capabilities, "shared")
        && Caller.AuthorizeGroup(topic.Name) is null;

    private Feed OpenQueue(Destination queue, Source source)
    {
        AmqpFault.ThrowIf(Caller.AuthorizeGroup(queue.Name));
        if (source.DistributionMode.Value == "copy")
            return new BrowseFeed(Caller, queue, Services.Time);
        if (_filter!.IsNoLocal)
            throw new AmqpFault(AmqpFault.NotImplemented, "The no-local filter applies only to topics.");

        // The leader selects. The link's own filter would finish what it does not match.
        (string? selector, _filter) = (_filter.SelectorText, null);
        return new GroupFeed(Caller, queue, queue.Name, selector);
    }

    private async Task<Feed> OpenTopicAsync(Destination topic, Source source)
    {
        bool isDurable = source.Durable > 0, isShared = Has(source.Capabilities, "shared");
        if (!isDurable && !isShared)
            return await TopicFeed.OpenAsync(Caller, topic, Services.Time);

        _subscription = new Subscription(this, Request.LinkName, isDurable, Has(source.Capabilities, "global"));
        await _subscription.JoinAsync(topic, _filter!, isShared);
        return new GroupFeed(Caller, topic, _subscription.Group);
    }

    private bool IsDrainOverdue() => Services.Time.GetElapsedTime(_drainingSince!.Value) >= MaxDrain
        || Caller.Charge(ClientQuota.ConsumerByteRate, 0) > TimeSpan.Zero;

    private void CompleteDrain()
    {
        if (_drainingSince is null)
            return;
        (_deliveryCount, _credit) = (_deliveryCount + (uint)_credit, 0);
        SendFlow();
        _drainingSince = null;
    }

    private void SendFlow() => Session.SendFlow(new Flow
    {
        Handle = Handle,
        DeliveryCount = _deliveryCount,
        LinkCredit = (uint)_credit,
        Drain = _drainingSince is not null,
    });

    private void Interrupt()
    {
        if (_polling is { } polling)
            Serial.Outside(polling.Cancel);
    }

    /// <returns>Whether the feed has nothing more for now.</returns>
    private async Task<bool> DeliverPageAsync(int allowed, bool isDraining)
    {
        if (_feed is null)
            throw new AmqpFault(AmqpFault.InvalidField, "To receive from a subscription, attach it with its source.");

        Page page;
        using (var polling = CancellationTokenSource.CreateLinkedTokenSource(Stopping))
        {
            // A drain does not wait, and must see every partition.
            _polling = isDraining ? null : polling;
            await ThrottleAsync(ClientQuota.ConsumerByteRate, polling.Token);
            var options = new FetchOptions(_skipsMost ? MaxPageRecords : allowed, isDraining ? default : LongPoll)
            {
                MaxBytes = MaxPageBytes,
                Memory = Services.Transit,
                SkipsDeleted = true,
            };
            try
            {
                if (polling.IsCancellationRequested)
                    return false;
                page = await _feed.FetchAsync(options, polling.Token);
            }
            finally
            {
                _polling = null;
            }
        }

        try
        {
            _page.Set(page.Records.Sum(each => each.Size));
            bool isComplete = await SendAllAsync(page.Records);

            // The next fetch must follow the round that returns what was not sent.
            await Task.Yield();
            return isComplete && page.IsExhausted;
        }
        finally
        {
            _page.Set(0);
            _message.Release();
        }
    }

    private async Task<bool> SendAllAsync(IReadOnlyList<IncomingRecord> records)
    {
        (long bytes, bool isBlocked) = (0, false);
        foreach (IncomingRecord record in records)
        {
            var delivery = new Delivery(this, _feed!.ReceiptOf(record), _feed.FailuresOf(record)) { IsSettled = true };
            long origin = RecordMessage.Write(record, delivery.Failures, _message);
            if (_filter?.Passes(record, origin) == false)
            {
                Settle(delivery, Settlement.Accept);
            }
            else if (isBlocked || !(CanWrite || await WaitAsync(Pause)) || _credit == 0 || End is not null)
            {
                isBlocked = true;
                Settle(delivery, Settlement.Return);
            }
            else if (Request.MaxMessageSize is > 0 and var limit && (ulong)_message.Length > limit)
            {
                Settle(delivery, Settlement.Release);
                Stop(LinkEnd.Failed, new(
                    AmqpFault.MessageSizeExceeded, $"A message has {_message.Length} bytes; the link takes {limit}."));
            }
            else
            {
                bytes += _message.Length;
                await SendAsync(delivery);
            }
        }

        // With a selector that matches little, pages of the client's credit would take too long.
        _skipsMost = records.Count > 0 && bytes == 0 && !isBlocked;
        Caller.Charge(ClientQuota.ConsumerByteRate, bytes);
        return !isBlocked;
    }

    private async ValueTask SendAsync(Delivery delivery)
    {
        (delivery.IsSettled, _deliveryCount, _credit) = (_presettles, _deliveryCount + 1, _credit - 1);
        delivery.WasSent = true;
        Session.Number(delivery);
        (int, long) key = (delivery.Receipt.Partition, delivery.Receipt.Offset);
        if (_latest.GetValueOrDefault(key) is { } earlier)
            earlier.IsSuperseded = true;
        _latest[key] = delivery;
        _held.Add(delivery);

        for (int sent = 0; sent < _message.Length;)
        {
            if (!CanWrite && !await WaitAsync(Services.StallTimeout))
            {
                Stop(LinkEnd.Failed, new(AmqpFault.ResourceLimitExceeded, "The client stalled within a message."));
                return;
            }

            sent += Session.SendTransfer(Handle, delivery, _presettles, _message.Written.AsSpan(sent));
        }

        Interlocked.Increment(ref Services.Counts.Delivered);
        if (_presettles)
            Settle(delivery, Settlement.Accept);
    }

    /// <summary>False if the session's window or the socket stayed full, or the link has ended.</summary>
    private async Task<bool> WaitAsync(TimeSpan timeout)
    {
        long start = Services.Time.GetTimestamp();
        while (End is null && !CanWrite && timeout - Services.Time.GetElapsedTime(start) is { Ticks: > 0 } left)
            await Connection.Stream.Progress.WaitAsync().WithinAsync(left, Services.Time, CancellationToken.None);
        return End is null && CanWrite;
    }

    private void Forget(Delivery delivery)
    {
        if (!_held.Remove(delivery))
            return;
        Session.Forget(delivery);
        if (!delivery.IsSuperseded)
            _latest.Remove((delivery.Receipt.Partition, delivery.Receipt.Offset));
        Changed.Set();
    }

    private void Settle(Delivery delivery, Settlement settlement)
    {
        Forget(delivery);
        delivery.Outcome = settlement;

        // The lock now belongs to the later delivery. Only an accept holds for both.
        if (delivery.IsSuperseded && settlement != Settlement.Accept)
        {
            Confirm(delivery, isApplied: false);
            return;
        }

        _settling.Add(delivery);
        ScheduleRound();
    }

    private void ScheduleRound()
    {
        if (_isRoundScheduled || _settling.Count == 0 || _rounds == MaxSettlementRounds)
            return;
        (_isRoundScheduled, _rounds) = (true, _rounds + 1);
        Hold();
        _ = Connection.GuardAsync(SettleRoundAsync());
    }

    private async Task SettleRoundAsync()
    {
        try
        {
            // The other dispositions of the same read join this round.
            await Task.Yield();
            List<Delivery> round = _settling;
            (_settling, _isRoundScheduled) = ([], false);

            // Failures go before returns, so that a returned message cannot overtake an earlier one that failed.
            var calls = round.GroupBy(each => each.Outcome!.Value).OrderBy(same => same.Key)
                .Select(same => same.ToList())
                .Select(same => (same, _feed!.SettleAsync(same, same[0].Outcome!.Value))).ToArray();
            if (_feed is TopicFeed && round.Exists(each => each.Outcome is Settlement.Release or Settlement.Return))
                Interrupt();
            foreach ((List<Delivery> same, Task<RouteError?[]> call) in calls)
            {
                RouteError?[] errors = await call;
                for (int i = 0; i < same.Count; i++)
                    Confirm(same[i], errors[i] is null);
            }
        }
        finally
        {
            _rounds--;
            ScheduleRound();
            Changed.Set();
            Release();
        }
    }

    /// <summary>Settles a delivery whose client waits for that. It is released if its outcome did not apply.</summary>
    private void Confirm(Delivery delivery, bool isApplied)
    {
        if (delivery.IsSettled || IsDetached)
            return;
        Session.Settle(asReceiver: false, delivery.Id, delivery.Id, (isApplied ? delivery.Outcome : null) switch
        {
            Settlement.Accept => new Accepted(),
            Settlement.Reject => new Rejected(),
            Settlement.Release => new Modified { DeliveryFailed = true },
            _ => new Released(),
        });
    }
}
