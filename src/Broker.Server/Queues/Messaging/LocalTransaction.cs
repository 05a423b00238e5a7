using Broker.Metadata;
using Broker.Model.Quotas;
using Broker.Protocol;
using Broker.Replication;
using Broker.Server.Routing;

namespace Broker.Server.Queues.Messaging;

/// <summary>
/// Sends and settlements that take effect together. They stay in memory until the commit, so an open transaction blocks
/// no consumer and needs no timeout. Commit it or roll it back once, in the connection's <see cref="Serial"/>.
/// </summary>
/// <param name="owner">Open until the transaction ends.</param>
internal sealed class LocalTransaction(ClientContext client, ICallerSession owner)
{
    private const int MaxBytes = 64 << 20;

    private static readonly TimeSpan CommitTimeout = TimeSpan.FromSeconds(60);
    private static readonly TimeSpan RejectionTimeout = TimeSpan.FromSeconds(2);

    private readonly List<Publication> _sends = [];
    private readonly List<(Destination Topic, OutgoingRecord Record)> _records = [];
    private readonly List<(Consumer Consumer, Delivery Delivery)> _receives = [];
    private readonly Lease _memory = client.State.NewPart();
    private Publisher? _publisher;
    private string? _failure;

    /// <summary>
    /// Rejections are atomic too, so one that fails rolls the transaction back. Otherwise they follow the commit, as
    /// AMQP 1.0 clients expect.
    /// </summary>
    public bool IncludesRejections { get; init; }

    public int SendCount => _records.Count;

    /// <summary>The sends go to the partition of their first publisher's other messages.</summary>
    private ICallerSession Session => _publisher?.Session ?? owner;

    /// <summary>Keeps it from committing. The commit reports the first reason.</summary>
    public void Fail(string reason) => _failure ??= reason;

    /// <returns>Null, or why the message does not fit.</returns>
    public RouteError? Publish(Publisher publisher, in Publication message)
    {
        if (Reserve(publisher, message.Size) is { } full)
            return full;
        _sends.Add(message);
        message.Sink.Hold();
        return null;
    }

    /// <summary>For a destination that is resolved already. If the message does not fit, the commit fails.</summary>
    public void Publish(Publisher publisher, Destination topic, OutgoingRecord record, int size)
    {
        if (Reserve(publisher, size) is { } full)
            Fail(full.Message);
        else
            _records.Add((topic, record));
    }

    /// <summary>Only for <see cref="Consumer.Settle"/>.</summary>
    public void Enlist(Consumer consumer, Delivery delivery) => _receives.Add((consumer, delivery));

    public void RollBack() => End(isCommitted: false);

    /// <returns>Null on success. After an error it has rolled back, unless the error says otherwise.</returns>
    public async Task<RouteError?> CommitAsync()
    {
        bool isCommitted = false;
        try
        {
            RouteError? error = _failure is null ? await WriteAsync() : new(ErrorCode.InvalidRequest, _failure);
            isCommitted = error is null;
            if (!isCommitted)
                return error;
        }
        finally
        {
            End(isCommitted);
        }

        // A rejection that follows the commit must not be lost if this broker fails right after confirming it.
        Consumer[] rejecting =
            [.. _receives.Where(at => at.Delivery.Outcome == Settlement.Reject).Select(at => at.Consumer).Distinct()];
        if (rejecting.Length > 0 && !IncludesRejections)
        {
            await Waiting.AllAsync(rejecting.Select(each => each.FlushAsync()))
                .WithinAsync(RejectionTimeout, client.Time, CancellationToken.None);
        }

        return null;
    }

    private static async Task<RouteError?> WriteAsync(
        ICallerTransaction transaction, Destination topic, OutgoingRecord[] records)
    {
        ProduceResult[] results = await Serial.Outside(() => transaction.ProduceAsync(topic, records));
        return Array.Find(results, result => result.Error is not null).Error;
    }

    private static async Task<RouteError?> SettleAsync(
        ICallerTransaction transaction, Consumer consumer, List<Delivery> deliveries)
    {
        RouteError? error = await Serial.Outside(() => transaction.SettleAsync(
            consumer.Spec.Group!, deliveries.ConvertAll(each => each.Receipt), deliveries[0].Outcome!.Value));
        if (error is null)
            deliveries.ForEach(consumer.OnSubmitted);
        return error;
    }

    private RouteError? Reserve(Publisher publisher, int size)
    {
        long limit = Math.Min(MaxBytes, _memory.BudgetCapacity / 4);
        if (_memory.Bytes > limit)
            return new(ErrorCode.PolicyViolation, $"A transaction sends at most {limit} bytes.");
        if (!_memory.TryTake(size))
            return new(ErrorCode.PolicyViolation, "The broker's memory is full. End unused transactions, or retry.");
        if (_publisher is null)
            (_publisher = publisher).Hold();
        return null;
    }

    private async Task<RouteError?> WriteAsync()
    {
        await client.ThrottleAsync(owner, ClientQuota.ProducerByteRate, CancellationToken.None);
        foreach (Publication message in _sends)
        {
            (Destination? destination, RouteError? error) = await message.Sink.ResolveAsync(message.Address);
            if (destination is null)
                return error! with { MayHaveSucceeded = false };
            _records.Add((destination, message.Record));
        }

        if (_receives.Find(each => each.Consumer.Eviction is not null).Consumer is { } evicted)
            return evicted.Eviction;

        // The copy that was delivered again holds the lock now, and must be the one that is processed.
        if (_receives.Exists(each => each.Delivery.IsSuperseded))
            return new(ErrorCode.InvalidRecordState, "A received message was delivered again after a leader change.");

        // Releases follow the commit. If a failure prevents that, their messages return all the same.
        var settled = _receives.FindAll(each => each.Consumer.Spec is { TakesLocks: true } spec
            && !spec.Destination.Kind.IsInMemory
            && (each.Delivery.Outcome, IncludesRejections) is (Settlement.Accept, _) or (Settlement.Reject, true));
        if (_records.Count + settled.Count > 1)
            return await WriteAtomicallyAsync(settled);

        // A single operation is atomic by itself.
        if (_records is [var (topic, record)])
            return (await Serial.Outside(() => Session.ProduceAsync(topic, [record])))[0].Error;
        return settled is [var (consumer, delivery)] ? await consumer.SettleAloneAsync(delivery) : null;
    }

    private async Task<RouteError?> WriteAtomicallyAsync(List<(Consumer Consumer, Delivery Delivery)> settled)
    {
        (ICallerTransaction? transaction, RouteError? error) =
            await Serial.Outside(() => Session.BeginTransactionAsync(CommitTimeout));
        if (transaction is null)
            return error! with { MayHaveSucceeded = false };

        Task<RouteError?>[] steps =
        [
            .. _records.GroupBy(each => each.Topic, each => each.Record)
                .Select(same => WriteAsync(transaction, same.Key, [.. same])),
            .. settled.GroupBy(each => (each.Consumer, each.Delivery.Receipt.Partition, each.Delivery.Outcome))
                .Select(same => SettleAsync(transaction, same.Key.Consumer, [.. same.Select(each => each.Delivery)])),
        ];
        await Waiting.AllAsync(steps);
        foreach (Task<RouteError?> step in steps)
            error ??= await step;

        RouteError? outcome = await Serial.Outside(() => transaction.EndAsync(commit: error is null));
        return error is null ? outcome : error with { MayHaveSucceeded = false };
    }

    private void End(bool isCommitted)
    {
        _receives.ForEach(each => each.Consumer.OnTransactionEnded(each.Delivery, isCommitted));
        _sends.ForEach(each => each.Sink.Release());
        _publisher?.Release();
        _memory.Set(0);
    }
}
