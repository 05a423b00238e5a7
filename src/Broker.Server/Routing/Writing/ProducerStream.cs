using Broker.Metadata;
using Broker.Model;
using Broker.Server.Partitions.Transactions;

namespace Broker.Server.Routing.Writing;

/// <summary>A producer's sequence in one partition. One writer uses it at a time.</summary>
internal sealed class ProducerStream(ProducerId producer, short epoch)
{
    public ProducerId Producer => producer;

    public short Epoch { get; private set; } = epoch;

    public int NextSequence { get; set; }

    /// <summary>When the partition last stored a batch of this epoch, as a timestamp.</summary>
    public long? ConfirmedAt { get; set; }

    /// <summary>The topic's batch size, and the metadata from which it was derived.</summary>
    public (TopicImage? Topic, int Bytes, long? Records) BatchLimit { get; set; }

    /// <summary>Starts again in a new epoch, which fences unfinished attempts. False if there is none left.</summary>
    public bool TryRestart()
    {
        if (Epoch == short.MaxValue)
            return false;
        (Epoch, NextSequence, ConfirmedAt) = ((short)(Epoch + 1), 0, null);
        return true;
    }
}

/// <summary>Provides writers with a producer id and sequence. Thread-safe.</summary>
internal interface IProducerSource
{
    /// <summary>Null for idempotent writes.</summary>
    TransactionClaim? Transaction { get; }

    /// <summary>Null if no producer id is available now.</summary>
    ValueTask<ProducerStream?> RentAsync(PartitionId partition);

    void Return(PartitionId partition, ProducerStream stream);
}
