using Broker.Model;
using Broker.Protocol;
using Broker.Server.Configuration.Live;
using Broker.Server.Partitions.Transactions;
using Broker.Server.Queues.Routing;
using Broker.Server.Routing.Calls;

namespace Broker.Server.Routing.Writing;

/// <inheritdoc cref="ICallerTransaction"/>
/// <remarks>Each write or acknowledgement adds its partition to the transaction (KIP-890).</remarks>
internal sealed class CallerTransaction : ICallerTransaction, IProducerSource
{
    private static readonly RouteError Ended = new(ErrorCode.InvalidTxnState, "The transaction has ended.");

    private readonly TransactionalIds _ids;
    private readonly TransactionalIds.Lease _lease;
    private readonly CallerAccess _access;
    private readonly RecordWriter _writer;
    private readonly Acknowledger _acknowledger;
    private readonly ActiveCalls _calls = new();
    private readonly Dictionary<PartitionId, ProducerStream> _streams = [];
    private volatile RouteError? _failure;
    private volatile bool _isUsed;
    private int _isEnding;

    public CallerTransaction(
        TransactionalIds ids, TransactionalIds.Lease lease, LeaderCalls leaders, CallerAccess access,
        LiveOptions options, uint seed)
    {
        (_ids, _lease, _access) = (ids, lease, access);
        _writer = new RecordWriter(leaders, access, this, options, seed);
        _acknowledger = new Acknowledger(leaders, access, retriesSingly: false);
    }

    public bool IsEnding => Volatile.Read(ref _isEnding) == 1;

    TransactionClaim? IProducerSource.Transaction => _lease.Claim;

    /// <summary>
    /// For a write that the caller adds by other means, and completes before it ends the transaction.
    /// </summary>
    public TransactionClaim Enlist()
    {
        _isUsed = true;
        return _lease.Claim;
    }

    public async Task<ProduceResult[]> ProduceAsync(Destination topic, IReadOnlyList<OutgoingRecord> records)
    {
        if (_failure is not null || !_calls.TryEnter())
            return WriteRequest.Failed(records.Count, _failure ?? Ended);
        try
        {
            if (records.Count > 0)
                _isUsed = true;
            ProduceResult[] results = await _writer.WriteAsync(topic, records);
            Fail(Array.Find(results, static result => result.Error is not null).Error);
            return results;
        }
        finally
        {
            _calls.Leave();
        }
    }

    public async Task<RouteError?> SettleAsync(string group, IReadOnlyList<Receipt> receipts, Settlement outcome)
    {
        if (!_calls.TryEnter())
            return Ended;
        try
        {
            if (receipts.Count > 0)
                _isUsed = true;
            RouteError?[] errors = await _acknowledger.SendAsync(group, receipts, outcome, _lease.Claim);
            RouteError? first = Array.Find(errors, static error => error is not null);
            Fail(first);

            // Records that did not join the transaction may still be locked, and the abort would not free them.
            if (receipts.Where((_, i) => errors[i] is not null).ToArray() is { Length: > 0 } failed)
                await _acknowledger.SendAsync(group, failed, Settlement.Release);
            return first;
        }
        finally
        {
            _calls.Leave();
        }
    }

    public async Task<RouteError?> EndAsync(bool commit)
    {
        if (Interlocked.Exchange(ref _isEnding, 1) == 1)
            return Ended;

        await _calls.CloseAsync();
        if (!_isUsed)
        {
            _ids.Return(_lease);
            return null;
        }

        RouteError? error = await _ids.EndAsync(_access.Authorized, _lease, commit && _failure is null);
        return commit && _failure is { } cause
            ? new(cause.Code, $"The transaction was aborted: {cause.Message}") { Cause = cause.Cause }
            : error;
    }

    ValueTask<ProducerStream?> IProducerSource.RentAsync(PartitionId partition)
    {
        lock (_streams)
            return new(_streams.GetValueOrDefault(partition) ?? new(_lease.Claim.Producer, _lease.Claim.Epoch));
    }

    void IProducerSource.Return(PartitionId partition, ProducerStream stream)
    {
        lock (_streams)
            _streams[partition] = stream;
    }

    private void Fail(RouteError? error)
    {
        if (error is not null)
            _failure ??= error;
    }
}
