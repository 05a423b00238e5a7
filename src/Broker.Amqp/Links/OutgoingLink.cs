using Broker.Amqp.Connections;
using Broker.Amqp.Messages;
using Broker.Amqp.Selectors;
using Broker.Amqp.Wire;
using Broker.Metadata;
using Broker.Model.Acls;
using Broker.Server.Exchanges.Messaging;
using Broker.Server.Exchanges.Services;
using Broker.Server.Queues.Messaging;
using Broker.Server.Routing;
using Microsoft.Azure.Amqp;
using Microsoft.Azure.Amqp.Framing;
using Microsoft.Azure.Amqp.Transaction;
using Delivery = Broker.Server.Queues.Messaging.Delivery;

namespace Broker.Amqp.Links;

/// <summary>Translates between the frames of a client's receiver and a <see cref="Consumer"/>.</summary>
internal sealed class OutgoingLink(Session session, Attach request) : Link(session, request), IDeliverySink
{
    private const int MaxOutputBytes = 256 << 10;

    private readonly WireBuffer _message = new();
    private readonly bool _presettles = request.SndSettleMode == (byte)SenderSettleMode.Settled;
    private Consumer? _consumer;
    private Subscription? _subscription;
    private DeclaredSource? _declared;
    private MessageFilter? _filter;
    private uint _deliveryCount;

    /// <summary>The credit of the last flow, which may arrive before the consumer is open.</summary>
    private long _granted;
    private bool _isDraining;
    private bool _wasDrained;
    private bool _hasDeadLetters;

    public bool IsWritable => Session.HasWindow && Connection.Host.Stream.Backlog < MaxOutputBytes;

    private long Credit => _consumer?.Credit ?? _granted;

    public override void OnFlow(Flow flow)
    {
        if (flow.Properties?["txn-id"] is not null)
            Fail(new(AmqpFault.NotImplemented, "Transactional acquisition is not supported."));
        _granted = flow.LinkCredit is { } credit
            ? Session.Remaining(credit, _deliveryCount, flow.DeliveryCount ?? 0)
            : Credit;
        _isDraining = _wasDrained = flow.Drain == true;
        _consumer?.SetCredit(_granted, _isDraining);
        if (flow.Echo == true && IsAttached)
            SendFlow();
        Changed.Set();
    }

    public void OnDisposition(Delivery delivery, Disposition disposition)
    {
        delivery.NeedsConfirmation &= disposition.Settled != true;
        if (delivery.Stage == DeliveryStage.Enlisted)
            return;

        var transactional = disposition.State as TransactionalState;
        Outcome? outcome = transactional?.Outcome ?? disposition.State as Outcome;
        if (outcome is null && delivery.NeedsConfirmation)
            return;

        Settlement settlement = (outcome ?? (Request.Source as Source)?.DefaultOutcome) switch
        {
            Accepted => Settlement.Accept,
            Rejected or Modified { UndeliverableHere: true } => Settlement.Reject,
            Released when IsListenerFailure(delivery) => Settlement.Release,
            Released or Modified { DeliveryFailed: not true } => Settlement.Return,
            _ => Settlement.Release,
        };
        try
        {
            Transaction? transaction = transactional is null ? null : Connection.Transactions.Find(transactional.TxnId);
            _consumer!.Settle(delivery, settlement, ErrorOf(outcome), transaction?.Work);
        }
        catch (AmqpFault fault)
        {
            Fail(fault);
        }
    }

    public Task WhenProgress() => Connection.Host.Stream.Progress.WaitAsync();

    public int? Encode(IncomingRecord record, int failures)
    {
        long origin = RecordMessage.Write(record, failures, _message);
        return _filter?.Passes(record, origin) == false ? null : _message.Length;
    }

    public async ValueTask<SendResult> SendAsync(Delivery delivery)
    {
        if (Request.MaxMessageSize is > 0 and var limit && (ulong)_message.Length > limit)
        {
            Fail(new(AmqpFault.MessageSizeExceeded, $"A message has {_message.Length} bytes; the link takes {limit}."));
            return SendResult.Refused;
        }

        (delivery.NeedsConfirmation, _deliveryCount) = (!_presettles, _deliveryCount + 1);
        Session.Number(this, delivery);
        for (int sent = 0; sent < _message.Length;)
        {
            if (!IsWritable && !await _consumer!.WaitUntilWritableAsync(Services.StallTimeout))
            {
                Fail(new(AmqpFault.ResourceLimitExceeded, "The client stalled within a message."));
                return SendResult.Incomplete;
            }

            sent += Session.SendTransfer(Handle, (uint)delivery.Tag, _presettles, _message.Written.AsSpan(sent));
        }

        Interlocked.Increment(ref Services.Counts.Delivered);
        return SendResult.Sent;
    }

    public void OnPageEnd() => _message.Release();

    public void OnDrained(long unusedCredit)
    {
        _deliveryCount += (uint)unusedCredit;
        SendFlow();
        _isDraining = false;
    }

    public void Forget(Delivery delivery) => Session.Forget(delivery);

    public void Confirm(Delivery delivery, bool isApplied)
    {
        if (IsDetached)
            return;
        uint id = (uint)delivery.Tag;
        Session.Settle(asReceiver: false, id, id, (isApplied ? delivery.Outcome : null) switch
        {
            Settlement.Accept => new Accepted(),
            Settlement.Reject => new Rejected(),
            Settlement.Release => new Modified { DeliveryFailed = true },
            _ => new Released(),
        });
    }

    public void OnEvicted(RouteError reason) => Fail(AmqpFault.Of(reason));

    public void OnClosed() => Release();

    protected override async Task OpenAsync(Attach response)
    {
        if (Request.Source is not Source source)
        {
            // This is how JMS clients unsubscribe: they attach the subscription's name, and close the link.
            bool isGlobal = Has(Request.DesiredCapabilities, "global");
            _subscription = NamedSubscription(isDurable: true, isGlobal);
            response.Source = DurableSource(await _subscription.FindTopicAsync());
            return;
        }

        _filter = new MessageFilter(source.FilterSet, Connection.Origin);
        string address = source.Address?.ToString() ?? "";
        DestinationName node = DestinationName.Parse(address, WantsQueue(source.Capabilities));
        DeclaredSource? declared =
            source.Dynamic == true || address == "" ? null : await FindDeclaredAsync(address, node.IsQueue);
        Destination destination = source.Dynamic == true ? await CreateTemporaryAsync(source.Capabilities)
            : declared is not null ? declared.Destination
            : address != "" ? await ResolveAsync(node, AclOperation.Read)
            : throw new AmqpFault(AmqpFault.InvalidField, "A receiver needs the address of a queue or topic.");
        bool isQueue = destination.Kind.OwnsRecords || (node.IsQueue ?? TakesDeadLetters(destination, source));
        ConsumerSpec spec = isQueue ? QueueSpec(destination, source) : await SubscribeAsync(destination, source);
        spec = spec with { AutoAccepts = _presettles, IsExclusive = Has(source.Capabilities, "exclusive") };
        if (spec is { IsExclusive: true, TakesLocks: false })
            throw new AmqpFault(AmqpFault.InvalidField, "A browser or an unnamed subscriber cannot be exclusive.");
        _consumer = await (declared?.OpenAsync(spec, this, Stopping)
            ?? Consumer.OpenAsync(Connection.Client, spec, this, Stopping));
        Hold();
        _declared = spec.TakesLocks ? declared : null;
        await (_declared?.JoinAsync(_consumer, end => Fail(AmqpFault.Of(end))) ?? Task.CompletedTask);
        _declared?.Recheck();
        _consumer.SetCredit(_granted, _isDraining);
        _hasDeadLetters = _subscription?.IsDurable ?? (spec.TakesLocks && GivesUpOnFailures(destination.Kind));

        Source result = _subscription is { IsDurable: true } ? DurableSource(destination.Name) : new();
        result.Address = source.Dynamic == true ? destination.Name : address;
        (result.Dynamic, result.FilterSet) = (source.Dynamic, source.FilterSet);
        (result.Capabilities, result.Outcomes) = (source.Capabilities, source.Outcomes);
        result.DistributionMode = isQueue && spec.TakesLocks ? "move" : "copy";
        response.Source = result;
    }

    protected override async Task ServeAsync()
    {
        await (_consumer?.RunAsync() ?? Task.CompletedTask);
        while (End is null)
        {
            if (Credit > 0)
                throw new AmqpFault(AmqpFault.InvalidField, "To receive from a subscription, attach with its source.");
            if (_isDraining)
                OnDrained(0);
            await Changed.WaitAsync();
        }
    }

    protected override async Task FinishAsync()
    {
        using Consumer? consumer = _consumer;
        if (consumer is not null)
            await consumer.FinishAsync(End!.Value);
        _declared?.Close();
        if (_declared is not null)
            await _declared.LeaveAsync(consumer!, mayDelete: End != ConsumerEnd.Interrupted || Closes is not null);
        if (_subscription is not null)
            await _subscription.LeaveAsync(deletes: End == ConsumerEnd.Cancelled && Closes == true && IsAttached);
    }

    private static string? ErrorOf(Outcome? outcome) => outcome is Rejected { Error: { } error }
        ? error.Condition.Value + (error.Description is { } text ? $": {text}" : "")
        : null;

    /// <summary>Whether a failed delivery may count, because the queue's rules decide about the job.</summary>
    private static bool GivesUpOnFailures(QueueKind kind) => kind switch
    {
        QueueKind.Native or QueueKind.Declared or QueueKind.Transient => true,
        QueueKind.Temporary or QueueKind.Delay or QueueKind.DirectReply or QueueKind.DeadLetters
            or QueueKind.Subscription or QueueKind.ShareGroup => false,
    };

    private static Source DurableSource(string topic) =>
        new() { Address = topic, Durable = (uint)TerminusDurability.UnsettledState, ExpiryPolicy = "never" };

    /// <summary>
    /// Qpid JMS releases a message whose listener threw. It releases prefetched ones only on a link without credit: in
    /// a transacted session, or when a consumer closes with an earlier message unacknowledged
    /// (docs/design/other-protocols.md).
    /// </summary>
    private bool IsListenerFailure(Delivery released) =>
        Connection.IsQpidJms && _hasDeadLetters && !Session.IsTransacted && !_wasDrained && End is null
        && (Credit > 0 || !_consumer!.HoldsEarlierThan(released));

    /// <summary>Null if the address is the name of a topic or native queue.</summary>
    private async Task<DeclaredSource?> FindDeclaredAsync(string address, bool? wantsQueue)
    {
        if (Connection.VirtualHost.Locate(address, wantsQueue) is not { } located)
            return null;
        if (!located.IsQueue)
        {
            throw new AmqpFault(
                AmqpFault.InvalidField,
                $"An exchange is no source. Bind a queue to it, and receive from {RabbitAddress.QueuePrefix}NAME.");
        }

        MessageConnection messages = await Connection.VirtualHost.OpenAsync();
        return new(messages, await messages.FindAsync(located.Key, AclOperation.Read));
    }

    /// <summary>Read on a dead-letter topic alone is enough to subscribe to it.</summary>
    private bool TakesDeadLetters(Destination topic, Source source) => topic.Kind.HoldsDeadLetters
        && source.Durable is null or 0 && !Has(source.Capabilities, "shared")
        && Caller.AuthorizeGroup(topic.Name) is null;

    private ConsumerSpec QueueSpec(Destination queue, Source source)
    {
        if (source.DistributionMode.Value == "copy")
            return new(queue, queue.Name) { Browses = true };
        if (_filter!.IsNoLocal)
            throw new AmqpFault(AmqpFault.NotImplemented, "The no-local filter applies only to topics.");

        // The leader selects. The link's own filter would finish what it does not match.
        (string? selector, _filter) = (_filter.SelectorText, null);
        return new(queue, queue.Name) { Selector = selector };
    }

    private async Task<ConsumerSpec> SubscribeAsync(Destination topic, Source source)
    {
        bool isDurable = source.Durable > 0, isShared = Has(source.Capabilities, "shared");
        if (!isDurable && !isShared)
            return new(topic, Group: null);

        _subscription = NamedSubscription(isDurable, Has(source.Capabilities, "global"));
        await _subscription.JoinAsync(topic, new(_filter!.Text, _filter.SelectorText), isShared);
        return new(topic, _subscription.Group);
    }

    /// <summary>The subscription has the link's name, to which JMS clients append '|' and more.</summary>
    /// <param name="isGlobal">The name is not scoped by the container id.</param>
    private Subscription NamedSubscription(bool isDurable, bool isGlobal)
    {
        Connection.VirtualHost.RequireTopics();
        string name = Request.LinkName.Split('|')[0];
        if (name.Length is 0 or > Connection.MaxNameLength)
        {
            throw new AmqpFault(
                AmqpFault.InvalidField, $"A subscription's name has 1 to {Connection.MaxNameLength} characters.");
        }

        // A name cannot contain the separator, so different subscriptions never share a group.
        string group = (isDurable ? SubscriptionConfigs.DurablePrefix : SubscriptionConfigs.NonDurablePrefix)
            + (isGlobal ? name : $"{Connection.ContainerId}|{name}");
        AmqpFault.ThrowIf(Caller.AuthorizeGroup(group));
        return new(Caller, Services.Consumers, group, isDurable);
    }

    private void SendFlow() => Session.SendFlow(new Flow
    {
        Handle = Handle,
        DeliveryCount = _deliveryCount,
        LinkCredit = (uint)Credit,
        Drain = _isDraining,
    });
}
