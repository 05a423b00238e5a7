using Broker.Amqp.Connections;
using Broker.Amqp.Messages;
using Broker.Model.Quotas;
using Broker.Protocol;
using Broker.Server.Routing;

namespace Broker.Amqp.Links;

/// <summary>
/// A local transaction. Its work stays in memory until the commit, so an open transaction blocks no consumer and needs
/// no timeout.
/// </summary>
internal sealed class Transaction(CoordinatorLink coordinator, byte[] id)
{
    public const int MaxBytes = 64 << 20;

    private static readonly TimeSpan CommitTimeout = TimeSpan.FromSeconds(60);

    private readonly List<(IncomingLink Link, MessageRecord Message)> _sends = [];
    private readonly List<Delivery> _receives = [];
    private readonly Lease _memory = coordinator.Connection.State.NewPart();

    /// <summary>The accepted deliveries whose locks the cluster's transaction has taken over.</summary>
    private readonly HashSet<Delivery> _submitted = [];

    public CoordinatorLink Coordinator => coordinator;

    public byte[] Id => id;

    /// <summary>Once set, the transaction cannot commit.</summary>
    public AmqpFault? Failure { get; set; }

    /// <summary>The sends go to the partition of their session's other messages.</summary>
    private ICallerSession Caller => _sends is [var first, ..] ? first.Link.Session.Writer.Caller : coordinator.Caller;

    /// <exception cref="AmqpFault">The transaction is too large.</exception>
    public void Add(IncomingLink link, MessageRecord message)
    {
        long limit = Math.Min(MaxBytes, coordinator.Connection.Services.State.Capacity / 4);
        if (_memory.Bytes > limit)
            throw new AmqpFault(AmqpFault.ResourceLimitExceeded, $"A transaction sends at most {limit} bytes.");
        _memory.Take(message.Size);
        _sends.Add((link, message));
        link.Hold();
        link.Session.Writer.Hold();
    }

    public void Add(Delivery delivery)
    {
        _receives.Add(delivery);
        delivery.Link.Hold();
    }

    public void RollBack() => End(isCommitted: false);

    /// <returns>Null on success.</returns>
    public async Task<RouteError?> CommitAsync()
    {
        bool isCommitted = false;
        try
        {
            RouteError? error = Failure is null ? await WriteAsync() : new(ErrorCode.InvalidRequest, Failure.Message);
            isCommitted = error is null;
            return error;
        }
        catch (AmqpFault unresolved)
        {
            return new(ErrorCode.InvalidRequest, unresolved.Message);
        }
        finally
        {
            End(isCommitted);
        }
    }

    private async Task<RouteError?> WriteAsync()
    {
        await coordinator.ThrottleAsync(ClientQuota.ProducerByteRate, CancellationToken.None);
        List<(Destination Topic, OutgoingRecord Record)> records = [];
        foreach ((IncomingLink link, MessageRecord message) in _sends)
            records.Add((await link.DestinationOfAsync(message), message.Record));

        // The copy that was delivered again holds the lock now, and must be the one that is processed.
        if (_receives.Exists(delivery => delivery.IsSuperseded))
            return new(ErrorCode.InvalidRecordState, "A received message was delivered again after a leader change.");

        List<Delivery> accepted =
            _receives.FindAll(each => each is { Outcome: Settlement.Accept, Link.Group: not null });
        if (records.Count + accepted.Count > 1)
            return await WriteAtomicallyAsync(records, accepted);

        // A single operation is atomic by itself.
        if (records is [var (topic, record)])
            return (await Serial.Outside(() => Caller.ProduceAsync(topic, [record])))[0].Error;
        if (accepted is not [var only])
            return null;
        _submitted.Add(only);
        return (await Serial.Outside(
            () => only.Link.Caller.AcknowledgeAsync(only.Link.Group!, [only.Receipt], Settlement.Accept)))[0];
    }

    private async Task<RouteError?> WriteAtomicallyAsync(
        List<(Destination Topic, OutgoingRecord Record)> records, List<Delivery> accepted)
    {
        (ICallerTransaction? transaction, RouteError? error) =
            await Serial.Outside(() => Caller.BeginTransactionAsync(CommitTimeout));
        if (transaction is null)
            return error! with { MayHaveSucceeded = false };

        Task<ProduceResult[]>[] writes = [.. records.GroupBy(each => each.Topic, each => each.Record)
            .Select(same => Serial.Outside(() => transaction.ProduceAsync(same.Key, [.. same])))];
        var accepts = accepted.GroupBy(each => each.Link).Select(same => (Deliveries: same, Result: Serial.Outside(
            () => transaction.AcceptAsync(same.Key.Group!, [.. same.Select(each => each.Receipt)])))).ToArray();
        foreach (Task<ProduceResult[]> write in writes)
        {
            ProduceResult[] results = await write;
            error ??= Array.Find(results, result => result.Error is not null).Error;
        }

        foreach ((IEnumerable<Delivery> deliveries, Task<RouteError?> result) in accepts)
        {
            if (await result is { } refusal)
                error ??= refusal;
            else
                _submitted.UnionWith(deliveries);
        }

        RouteError? outcome = await Serial.Outside(() => transaction.EndAsync(commit: error is null));
        return error is null ? outcome : error with { MayHaveSucceeded = false };
    }

    private void End(bool isCommitted)
    {
        foreach (Delivery delivery in _receives)
        {
            delivery.Link.Discharge(delivery, isCommitted, _submitted.Contains(delivery));
            delivery.Link.Release();
        }

        if (isCommitted)
            Interlocked.Add(ref coordinator.Connection.Services.Counts.Accepted, _sends.Count);
        foreach ((IncomingLink link, _) in _sends)
        {
            link.Release();
            link.Session.Writer.Release();
        }

        _memory.Set(0);
    }
}
