using Broker.Client;
using Broker.Model;

namespace Broker.Chaos.Clients;

/// <summary>How a history's value is stored in a record.</summary>
internal interface IRecordFormat
{
    ProducerRecord Write(TopicPartition partition, long value);

    /// <exception cref="InDoubtException">The record is not in this format.</exception>
    long Read(ConsumedRecord record);
}
