using Broker.Model;
using Broker.Protocol;
using Broker.Replication;
using Broker.Server.Transactions.Rules;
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
    public async Task<ErrorCode> AddAsync(
        string id,
        ProducerId producer,
        short epoch,
        IReadOnlyCollection<TopicPartition> partitions,
        TimeSpan? timeout = null)
    {
        long begun = _resources.Time.GetTimestamp();
        ErrorCode error;
        do
        {
            error = await DecideAsync(
                id, (state, now) => TransactionRules.Add(state, producer, epoch, partitions, now));
        }
        while (error == ErrorCode.ConcurrentTransactions && await SettlesAsync(id, begun, timeout));
        return error;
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
