using Broker.Model;
using Broker.Protocol;
using Broker.Protocol.Messages;

namespace Broker.Simulation.Worlds.Disasters.Applications;

/// <summary>
/// A transactional producer. It keeps its id, epoch and sequence numbers until a request fails. Then it aborts, and
/// the application replaces it if that fails too.
/// </summary>
/// <param name="isVersion2">It uses version 2 of the transaction protocol (KIP-890).</param>
internal sealed class Transactor(Router router, MessageLedger ledger, TopicPartition[] partitions, bool isVersion2)
{
    private const int TimeoutMs = 20_000;

    private readonly Dictionary<TopicPartition, int> _sequences = [];
    private ProducerId _id = ProducerId.None;
    private short _epoch;

    public async Task RunAsync()
    {
        while (true)
        {
            if (_id == ProducerId.None)
                await InitAsync();

            Transaction transaction = ledger.NewTransaction(router.Name);
            bool isWhole = await WriteAsync(transaction) && await AddOffsetAsync(transaction);
            transaction.MayBeCommitted = isWhole && router.Process.Queue.Chance(0.8);
            if (!await EndAsync(transaction.MayBeCommitted))
                _id = ProducerId.None;
            else if (transaction.MayBeCommitted)
                ledger.Committed(transaction, router);
            else if (!isWhole && !isVersion2)
                await InitAsync();
            await router.Process.PauseAsync(50);
        }
    }

    /// <summary>With a producer id, it only bumps the epoch (KIP-360).</summary>
    private async Task InitAsync()
    {
        InitProducerIdResponse? response = null;
        while (!await SucceedsAsync("InitProducerId", async () =>
            (response = await router.ToTransactionAsync(Request(), 4))?.ErrorCode))
        {
            _id = ProducerId.None;
            await router.Process.PauseAsync(100);
        }

        Continue(response!.ProducerId, response.ProducerEpoch);
        if (await CommittedOffset.FetchAsync(router, partitions[0]) is { } committed)
            ledger.OffsetSeen(router, committed.Offset);

        InitProducerIdRequest Request() => new()
        {
            TransactionalId = router.Name,
            TransactionTimeoutMs = TimeoutMs,
            ProducerId = _id,
            ProducerEpoch = _id == ProducerId.None ? (short)-1 : _epoch,
        };
    }

    private async Task<bool> WriteAsync(Transaction transaction)
    {
        transaction.Messages.AddRange(partitions.Select(partition => ledger.NewMessage(partition, transaction)));
        foreach (Message message in transaction.Messages)
        {
            if (!isVersion2 && !await AddAsync(message.Partition))
                return false;

            int sequence = _sequences.GetValueOrDefault(message.Partition);
            if (await ledger.ProduceAsync(router, message, _id, _epoch, sequence, (short)(isVersion2 ? 12 : 9))
                != ErrorCode.None)
            {
                return false;
            }

            _sequences[message.Partition] = sequence + 1;
            await router.Process.PauseAsync(100);
        }

        return true;
    }

    private Task<bool> AddAsync(TopicPartition partition)
    {
        var request = new AddPartitionsToTxnRequest
        {
            TransactionalId = router.Name,
            ProducerId = _id,
            ProducerEpoch = _epoch,
            Topics = { new() { Name = partition.Topic, Partitions = { partition.Partition } } },
        };
        return SucceedsAsync("AddPartitionsToTxn", async () =>
            (await router.ToTransactionAsync(request, 3))?.Results[0].Results[0].PartitionErrorCode);
    }

    private async Task<bool> AddOffsetAsync(Transaction transaction)
    {
        var add = new AddOffsetsToTxnRequest
        {
            TransactionalId = router.Name,
            ProducerId = _id,
            ProducerEpoch = _epoch,
            GroupId = router.Name,
        };
        if (!isVersion2 && !await SucceedsAsync(
            "AddOffsetsToTxn", async () => (await router.ToTransactionAsync(add, 3))?.ErrorCode))
        {
            return false;
        }

        var commit = new TxnOffsetCommitRequest
        {
            TransactionalId = router.Name,
            ProducerId = _id,
            ProducerEpoch = _epoch,
            GroupId = router.Name,
            Topics =
            {
                new() { Name = partitions[0].Topic, Partitions = { new() { CommittedOffset = transaction.Number } } },
            },
        };
        return await SucceedsAsync("TxnOffsetCommit", async () =>
            (await router.ToGroupAsync(commit, (short)(isVersion2 ? 5 : 3)))?.Topics[0].Partitions[0].ErrorCode);
    }

    private async Task<bool> EndAsync(bool commits)
    {
        var request = new EndTxnRequest
        {
            TransactionalId = router.Name,
            ProducerId = _id,
            ProducerEpoch = _epoch,
            Committed = commits,
        };
        EndTxnResponse? response = null;
        bool isEnded = await SucceedsAsync(commits ? "the commit" : "the abort", async () =>
            (response = await router.ToTransactionAsync(request, (short)(isVersion2 ? 5 : 3)))?.ErrorCode);
        if (isEnded && isVersion2)
            Continue(response!.ProducerId, response.ProducerEpoch);
        return isEnded;
    }

    private void Continue(ProducerId id, short epoch)
    {
        (_id, _epoch) = (id, epoch);
        _sequences.Clear();
    }

    private async Task<bool> SucceedsAsync(string what, Func<Task<ErrorCode?>> attempt)
    {
        ErrorCode error = await router.RetryAsync(attempt);
        router.Process.Note($"{what} as producer {_id} in epoch {_epoch}: {error}");
        return error == ErrorCode.None;
    }
}
