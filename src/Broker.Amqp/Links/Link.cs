using Broker.Amqp.Connections;
using Broker.Metadata;
using Broker.Model.Acls;
using Broker.Protocol;
using Broker.Replication;
using Broker.Server.Exchanges.Services;
using Broker.Server.Queues.Messaging;
using Broker.Server.Routing;
using Broker.Server.Services;
using Microsoft.Azure.Amqp.Encoding;
using Microsoft.Azure.Amqp.Framing;

namespace Broker.Amqp.Links;

/// <summary>The life of a link: open, attach, serve, finish the work in flight, detach.</summary>
internal abstract class Link(Session session, Attach request)
{
    private readonly CancellationTokenSource _stopping = new();
    private AmqpFault? _fault;
    private int _holds = 1;
    private bool _ownsQueue;
    private Task _completion = Task.CompletedTask;

    public Session Session => session;

    public Connection Connection => session.Connection;

    public uint Handle { get; private set; }

    public uint RemoteHandle => request.Handle!.Value;

    /// <summary>Null while the link is in use.</summary>
    public ConsumerEnd? End { get; private set; }

    /// <summary>Owns the temporary queue that the link created.</summary>
    public ICallerSession Caller { get; } = session.Connection.Client.Router.Open(session.Connection.Client.Caller);

    public CancellationToken Stopping => _stopping.Token;

    protected Attach Request => request;

    protected AmqpServices Services => Connection.Host.Services;

    /// <summary>Set when <see cref="End"/> or a subclass's state changes.</summary>
    protected Signal Changed { get; } = new();

    /// <summary>
    /// Whether its detach frame closes it, which from the client deletes a durable subscription. Null while it is in
    /// use, and if it ends with its session or connection.
    /// </summary>
    protected bool? Closes { get; private set; }

    protected bool IsAttached { get; private set; }

    protected bool IsDetached { get; private set; }

    private Lease Memory { get; } = session.Connection.Host.State.NewPart();

    public static Task StopAllAsync(List<Link> links, ConsumerEnd end)
    {
        links.ForEach(link => link.Stop(end));
        return Waiting.AllAsync(links.Select(link => link._completion));
    }

    /// <param name="bytes">The size of the attach frame, which the link keeps in decoded form.</param>
    public void Start(uint handle, int bytes)
    {
        Handle = handle;
        _completion = Connection.Host.GuardAsync(RunAsync(4096 + (16L * bytes)));
    }

    /// <summary>Detaches it with an error, unless it has ended.</summary>
    public void Fail(AmqpFault fault) => Stop(ConsumerEnd.Interrupted, closes: true, fault);

    public void Stop(ConsumerEnd end, bool? closes = null, AmqpFault? fault = null)
    {
        if (End is not null)
            return;
        (End, Closes, _fault) = (end, closes, fault);
        Serial.Outside(_stopping.Cancel);
        Changed.Set();
        Connection.Host.Stream.Progress.Set();
    }

    public abstract void OnFlow(Flow flow);

    public virtual void OnTransfer(Transfer transfer, ArraySegment<byte> payload) =>
        throw new AmqpFault(AmqpFault.IllegalState, "A receiver sent a transfer.");

    /// <summary>Keeps <see cref="Caller"/> until <see cref="Release"/>: a transaction can outlive a link.</summary>
    public void Hold() => _holds++;

    public void Release()
    {
        if (--_holds > 0)
            return;
        Serial.Outside(Caller.Dispose);
        Connection.OwnedQueues -= _ownsQueue ? 1 : 0;
        Memory.Set(0);
    }

    protected static bool Has(Multiple<AmqpSymbol>? capabilities, string name) => capabilities?.Contains(name) == true;

    protected static bool? WantsQueue(Multiple<AmqpSymbol>? capabilities) =>
        Has(capabilities, "queue") ? true : Has(capabilities, "topic") ? false : null;

    /// <summary>Fails if the address is unknown, denied or of the other kind.</summary>
    protected async Task<Routed<Destination>> FindAsync(DestinationName node, AclOperation operation)
    {
        // Only a declared kind is created: as a topic, a mistyped queue would take messages that nobody receives.
        (string address, bool? wantsQueue) = node;
        (Destination? found, RouteError? error) = await Serial.Outside(() => wantsQueue == true
            ? Caller.ResolveQueueAsync(address, operation).AsTask()
            : Caller.ResolveAsync(address, operation, autoCreate: wantsQueue == false).AsTask());
        if (found is null)
        {
            return AmqpFault.Of(error!).Condition != AmqpFault.NotFound
                ? error!
                : new RouteError(error!.Code, $"No queue or topic is named '{address}'. Create it with "
                    + "'broker queue create' or 'broker topic create'.");
        }

        if (found.Kind.RoutesWhenDue)
        {
            return new RouteError(
                ErrorCode.UnknownTopicOrPartition,
                $"'{address}' holds the waiting messages of a delayed exchange, and is not an address.");
        }

        bool isQueue = found.Kind.OwnsRecords;
        return wantsQueue != !isQueue || (found.Kind.HoldsDeadLetters && operation == AclOperation.Read)
            ? new Routed<Destination>(found, null)
            : new RouteError(
                ErrorCode.InconsistentTopicId,
                isQueue ? $"'{address}' is a queue, not a topic." : $"'{address}' is a topic, not a queue.");
    }

    /// <exception cref="AmqpFault">The address is unusable.</exception>
    protected async Task<Destination> ResolveAsync(DestinationName node, AclOperation operation)
    {
        (Destination? found, RouteError? error) = await FindAsync(node, operation);
        return found ?? throw AmqpFault.Of(error!);
    }

    protected async Task<Destination> CreateTemporaryAsync(Multiple<AmqpSymbol>? capabilities)
    {
        (Destination? queue, RouteError? error) = await Serial.Outside(
            () => Has(capabilities, "temporary-topic")
                ? Caller.CreateTemporaryTopicAsync()
                : Caller.CreateTemporaryQueueAsync());
        _ownsQueue = queue is not null;
        Connection.OwnedQueues += _ownsQueue ? 1 : 0;
        return queue ?? throw AmqpFault.Of(error!);
    }

    /// <summary>Completes the response with the broker's terminus, which stays null if the link is refused.</summary>
    /// <exception cref="AmqpFault">The link is refused.</exception>
    protected abstract Task OpenAsync(Attach response);

    /// <summary>Returns once <see cref="End"/> is set.</summary>
    protected abstract Task ServeAsync();

    /// <summary>Completes the work in flight, also of a link that was refused.</summary>
    protected abstract Task FinishAsync();

    private async Task RunAsync(long cost)
    {
        Attach response = CreateResponse();

        // A client may attach a name again without waiting for its detach.
        Link? predecessor =
            Connection.Links.FindLast(link => link.End is not null && link.Request.LinkName == request.LinkName);
        Connection.Links.Add(this);
        Interlocked.Increment(ref Services.Counts.Links);
        try
        {
            await TryAsync(async () =>
            {
                Admit(cost);
                await (predecessor?._completion ?? Task.CompletedTask);
                await OpenAsync(response);
                IsAttached = true;
            });
            session.Send(response);
            if (IsAttached)
                await TryAsync(ServeAsync);
        }
        finally
        {
            Stop(ConsumerEnd.Lost);
            await Connection.Host.GuardAsync(TryAsync(FinishAsync));
            Detach();
        }
    }

    private Attach CreateResponse() => new()
    {
        LinkName = request.LinkName,
        Handle = Handle,
        Role = !request.Role,
        SndSettleMode = request.SndSettleMode,
        RcvSettleMode = request.Role == true ? request.RcvSettleMode : null,
        Source = request is { Role: false, Source: Source source } ? new Source { Address = source.Address } : null,
        Target = request is { Role: true, Target: Target target } ? new Target { Address = target.Address } : null,
        InitialDeliveryCount = request.Role == true ? 0 : null,
    };

    private void Admit(long cost)
    {
        const int Max = Connection.MaxLinks;
        if (Connection.Links.Count > Max)
            throw new AmqpFault(AmqpFault.ResourceLimitExceeded, $"A connection has at most {Max} links.");
        if (!Memory.TryTake(cost))
            throw AmqpFault.OutOfMemory();
    }

    private async Task TryAsync(Func<Task> step)
    {
        try
        {
            await step();
        }
        catch (Exception failure) when (failure is AmqpFault or AdminException or ReplyException)
        {
            AmqpFault fault = failure switch
            {
                AdminException refusal => AmqpFault.Of(RouteError.Of(refusal.Result)!),
                ReplyException refusal => AmqpFault.Of(refusal),
                _ => (AmqpFault)failure,
            };
            Fail(fault);
            _fault ??= fault;
        }
    }

    private void Detach()
    {
        Error? error = _fault?.ToError();
        if (error is not null)
        {
            Interlocked.Increment(ref Services.Counts.Faults);
            AmqpLog.Detached(Services.Logger, Connection.Host.Address, error.Description);
        }

        if (Closes is not null)
            session.Send(new Detach { Handle = Handle, Closed = Closes, Error = error });
        IsDetached = true;
        session.Forget(this);
        Connection.Links.Remove(this);
        Interlocked.Decrement(ref Services.Counts.Links);
        Release();
    }
}
