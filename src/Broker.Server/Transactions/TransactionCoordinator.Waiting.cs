using Broker.Model;
using Broker.Protocol;
using Broker.Replication;
using Broker.Server.Budgets;
using Broker.Server.Transactions.Rules;
using Given = (Broker.Protocol.ErrorCode Error, Broker.Model.ProducerId Producer, short Epoch);

namespace Broker.Server.Transactions;

// EndTxn returns before the partitions have their markers, and clients begin the next transaction at once. Kafka
// returns CONCURRENT_TRANSACTIONS, but the clients' retry backoff is longer than the markers take, so requests wait
// here.
internal sealed partial class TransactionCoordinator
{
    /// <summary>
    /// For clients that add partitions themselves. If librdkafka aborts after CONCURRENT_TRANSACTIONS, no transaction
    /// is open, and the INVALID_TXN_STATE that follows is fatal. So the wait outlasts a failover or a slow disk.
    /// </summary>
    public static readonly TimeSpan ClientAddTimeout = TimeSpan.FromSeconds(10);

    private readonly Settlements _settlements = new();

    /// <summary>
    /// Handles InitProducerId, and aborts the open transaction, if any. Waits briefly for a transaction that is ending.
    /// </summary>
    /// <param name="expected">The producer's current id and epoch, if it has any.</param>
    public async Task<Given> InitAsync(
        string id,
        int timeout,
        (ProducerId, short)? expected,
        CancellationToken cancellation,
        BudgetClient client = default)
    {
        long begun = _resources.Time.GetTimestamp();
        Given given;
        do
        {
            given = await GiveAsync(
                id,
                (state, fresh, now) => IsRetired(state)
                    ? RetiredIdRules.Init(state, timeout, expected, fresh, now)
                    : TransactionRules.Init(state, id, timeout, expected, fresh, now),
                cancellation,
                client);
        }
        while (given.Error == ErrorCode.ConcurrentTransactions && await WaitAsync(id, begun, IsSettled));
        return given;

        bool IsSettled() => !_underway.Contains(id) && Current(id)?.FindEnding() is null;
    }

    /// <summary>
    /// Adds partitions to a transaction, and begins one if necessary. Waits briefly for the previous one's markers.
    /// </summary>
    public Task<ErrorCode> AddAsync(
        string id,
        ProducerId producer,
        short epoch,
        IReadOnlyCollection<TopicPartition> partitions,
        TimeSpan? timeout = null)
    {
        lock (_gate)
        {
            if (CheckWriter(id, producer, epoch) is var error && error != ErrorCode.None)
                return Task.FromResult(error);
            return _budget.AddPartitions(_table.Find(id), IsSingleUse(id), partitions, StartAsync)
                ?? Task.FromResult(ErrorCode.PolicyViolation);
        }

        Task<ErrorCode> StartAsync() => AddAdmittedAsync(id, producer, epoch, partitions, timeout);
    }

    private async Task<ErrorCode> AddAdmittedAsync(
        string id, ProducerId producer, short epoch, IReadOnlyCollection<TopicPartition> partitions, TimeSpan? timeout)
    {
        long begun = _resources.Time.GetTimestamp();
        bool overlaps = MayOverlap(id);
        ErrorCode error;
        do
        {
            error = await DecideAsync(
                id, (state, now) => TransactionRules.Add(state, producer, epoch, partitions, now, overlaps));
        }
        while (error == ErrorCode.ConcurrentTransactions && await WaitAsync(id, begun, MayAdd, timeout));
        if (error != ErrorCode.None)
            return error;

        // This client keeps its epoch, so a leader without the marker would add its next batch to the prior
        // transaction.
        await WaitAsync(id, begun, HasNoPrior, timeout);
        lock (_gate)
        {
            error = Check();
            return error == ErrorCode.None && !HasNoPrior() ? ErrorCode.ConcurrentTransactions : error;
        }

        bool MayAdd() => !_underway.Contains(id) && TransactionRules.MayAdd(Current(id), overlaps);

        bool HasNoPrior() => Current(id)?.Prior is null;
    }

    /// <summary>Waits briefly for the prior transaction's markers, or for the write of a deferred state.</summary>
    private async Task<T> WhenItMayEndAsync<T>(string id, Func<Task<T>> end)
    {
        long begun = _resources.Time.GetTimestamp();
        Task<T>? ending = null;
        while (ending is null && await WaitAsync(id, begun, MayEnd))
        {
            if (_resources.Pause.Pending is { } paused)
            {
                await paused;
                begun = _resources.Time.GetTimestamp();
                continue;
            }

            // Under the lock, so that no deferred write starts first: some clients do not retry EndTxn.
            lock (_gate)
                ending = Check() != ErrorCode.None || MayEnd() ? end() : null;
        }

        return await (ending ?? end());

        bool MayEnd() => Current(id)?.Prior is null && !_writingDeferred.Contains(id);
    }

    /// <summary>Waits until a condition holds or the leadership ends. Returns false at the timeout.</summary>
    /// <param name="condition">Evaluated under the lock.</param>
    private async Task<bool> WaitAsync(string id, long begun, Func<bool> condition, TimeSpan? timeout = null)
    {
        while (true)
        {
            TimeSpan left = (timeout ?? TransactionCoordinators.Patience) - _resources.Time.GetElapsedTime(begun);
            if (left <= TimeSpan.Zero)
                return false;

            Task changed;
            lock (_gate)
            {
                if (Check() != ErrorCode.None || condition())
                    return true;
                changed = _settlements.Of(id);
            }

            if (!await changed.WithinAsync(left, _resources.Time, CancellationToken.None))
                return false;
        }
    }
}
