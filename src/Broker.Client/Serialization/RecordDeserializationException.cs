namespace Broker.Client;

/// <summary>
/// A record's key or value can't be deserialized. The consumer stays before the record until the application calls
/// <see cref="IConsumerControl.Skip"/> or seeks.
/// </summary>
public sealed class RecordDeserializationException(ConsumedRecord record, Exception cause)
    : BrokerException(
        $"{record.Partition}: can't deserialize the record at offset {record.Offset}: {cause.Message}", cause)
{
    /// <summary>The record's position and raw bytes.</summary>
    public ConsumedRecord Record { get; } = record;
}
