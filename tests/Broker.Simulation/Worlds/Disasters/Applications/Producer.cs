using Broker.Model;
using Broker.Protocol;
using Broker.Protocol.Messages;

namespace Broker.Simulation.Worlds.Disasters.Applications;

/// <summary>An idempotent producer, which keeps its id and its sequence numbers whichever cluster responds.</summary>
/// <param name="restartChance">That of a new producer id before a record.</param>
internal sealed class Producer(Router router, MessageLedger ledger, TopicPartition[] partitions, double restartChance)
{
    private readonly Dictionary<TopicPartition, int> _sequences = [];
    private ProducerId _id = ProducerId.None;
    private short _epoch;

    public async Task RunAsync()
    {
        while (true)
        {
            foreach (TopicPartition partition in partitions)
            {
                if (_id == ProducerId.None || router.Process.Queue.Chance(restartChance))
                    await InitAsync();
                await SendAsync(ledger.NewMessage(partition, null));
                await router.Process.PauseAsync(100);
            }
        }
    }

    private async Task InitAsync()
    {
        InitProducerIdResponse? response = null;
        ErrorCode error = await router.RetryAsync(
            async () => (response = await router.ToAnyAsync(new InitProducerIdRequest(), 4))?.ErrorCode);
        if (error != ErrorCode.None)
            router.Process.Complain($"InitProducerId fails with {error}");
        (_id, _epoch) = (response!.ProducerId, response.ProducerEpoch);
        _sequences.Clear();
        ledger.Issued(_id);
    }

    private async Task SendAsync(Message message)
    {
        while (true)
        {
            int sequence = _sequences.GetValueOrDefault(message.Partition);
            ErrorCode error = await ledger.ProduceAsync(router, message, _id, _epoch, sequence, version: 9);
            if (error == ErrorCode.None)
            {
                _sequences[message.Partition] = sequence + 1;
                return;
            }

            // Stock clients continue in the next epoch (KIP-360). For librdkafka, every other error is fatal.
            if (error != ErrorCode.UnknownProducerId)
                ledger.Violated($"ProducerFailed: {router.Name} gets {error} for sequence {sequence} of {message}");
            _epoch++;
            _sequences.Clear();
            await router.Process.PauseAsync(100);
        }
    }
}
