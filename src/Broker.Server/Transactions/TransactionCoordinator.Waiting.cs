using Broker.Model;
using Broker.Protocol;
using Broker.Replication;
using Broker.Server.Transactions.Rules;
using Broker.Server.Transactions.Verifying;
using Given = (Broker.Protocol.ErrorCode Error, Broker.Model.ProducerId Producer, short Epoch);

namespace Broker.Server.Transactions;

// A transaction is decided before its partitions have their markers, and clients begin the next one at once. Kafka
// tells them CONCURRENT_TRANSACTIONS, and they ask again after a pause: longer than the rest of the ending takes.
internal sealed partial class TransactionCoordinator
{
    /// <summary>
    /// For clients that add partitions themselves. If librdkafka aborts after CONCURRENT_TRANSACTIONS, no transaction
    /// is open, and the INVALID_TXN_STATE that follows is fatal. So the wait outlasts a failover or a slow disk.
    /// </summary>
    public static readonly TimeSpan ClientAddTimeout = TimeSpan.FromSeconds(10);

    private readonly Settlements _settlements = new();
    private readonly Dictionary<string, WaitingAdd> _waitingAdds = new(StringComparer.Ordinal);

    /// <summary>
    /// Gives a producer the id, and ends what another one had begun. Waits a little for what is being ended.
    /// </summary>
    /// <param name="expected">What it has been given before, if it has.</param>
    public async Task<Given> InitAsync(
        string id, int timeout, (ProducerId, short)? expected, CancellationToken cancellation)
    {
        long begun = _resources.Time.GetTimestamp();
        Given given;
        do
        {
            given = await GiveAsync(
                id,
                (state, fresh, now) => TransactionRules.Init(state, id, timeout, expected, fresh, now),
                cancellation);
        }
        while (given.Error == ErrorCode.ConcurrentTransactions && await SettlesAsync(id, begun));
        return given;
    }

    /// <summary>Adds partitions to a transaction, and begins it if need be. Waits a little for the last one.</summary>
    public Task<ErrorCode> AddAsync(
        string id,
        ProducerId producer,
        short epoch,
        IReadOnlyCollection<TopicPartition> partitions,
        TimeSpan? timeout = null)
    {
        lock (_gate)
        {
            if (Check() is var error && error != ErrorCode.None)
                return Task.FromResult(error);
            if (!_budget.AdmitsPartitions(id, partitions, out long growth))
                return Task.FromResult(ErrorCode.PolicyViolation);
            return _resources.Budgets.OpenTransactions.HoldAsync(
                growth, AddAdmittedAsync(id, producer, epoch, partitions, timeout));
        }
    }

    private async Task<ErrorCode> AddAdmittedAsync(
        string id, ProducerId producer, short epoch, IReadOnlyCollection<TopicPartition> partitions, TimeSpan? timeout)
    {
        long begun = _resources.Time.GetTimestamp();
        while (true)
        {
            ErrorCode error = await DecideAsync(
                id, (state, now) => TransactionRules.Add(state, producer, epoch, partitions, now));
            if (error != ErrorCode.ConcurrentTransactions)
                return error;

            var add = new WaitingAdd(producer, epoch, partitions);
            bool isFirst;
            lock (_gate)
                isFirst = _waitingAdds.TryAdd(id, add);
            bool isSettled = await SettlesAsync(id, begun, timeout);
            lock (_gate)
            {
                if (isFirst)
                    _waitingAdds.Remove(id);
            }

            if (add.Written is { } written)
                return await written;
            if (!isSettled)
                return error;
        }
    }

    // Under the lock, once all markers are written. A record holds the whole state of its id, so one record can
    // complete a transaction and begin the next, which saves the waiting requests a round of flushes.
    private Task<ErrorCode> CompleteAndBeginNextAsync(string id)
    {
        WaitingAdd? included = null;
        Task<ErrorCode> written = DecideAsync(id, (state, now) =>
        {
            TransactionState next = TransactionRules.Complete(state!, now);
            foreach (Admission asked in _admissions.Peek(id))
                next = TransactionRules.Add(next, asked.Producer, asked.Epoch, [asked.Partition], now).Next ?? next;
            if (_waitingAdds.TryGetValue(id, out WaitingAdd? add) && add.Written is null
                && TransactionRules.Add(next, add.Producer, add.Epoch, add.Partitions, now).Next is { } begun)
            {
                (next, included) = (begun, add);
            }

            return TransactionDecision.Write(next);
        });
        included?.Written = written;
        return written;
    }

    // False: it takes too long.
    private async Task<bool> SettlesAsync(string id, long begun, TimeSpan? timeout = null)
    {
        TimeSpan left = (timeout ?? TransactionCoordinators.Patience) - _resources.Time.GetElapsedTime(begun);
        if (left <= TimeSpan.Zero)
            return false;

        Task settled;
        lock (_gate)
        {
            if (Check() != ErrorCode.None || IsSettled(id))
                return true;
            settled = _settlements.Of(id);
        }

        return await settled.WithinAsync(left, _resources.Time, CancellationToken.None);
    }

    private bool IsSettled(string id) => !_underway.Contains(id) && _table.Find(id) is not { IsEnding: true };
}
