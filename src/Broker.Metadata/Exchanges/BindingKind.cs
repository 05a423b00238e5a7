namespace Broker.Metadata.Exchanges;

/// <summary>What a binding leads to. The numbers are stored.</summary>
internal enum BindingKind
{
    Queue = 0,
    Exchange = 1,

    /// <summary>A Kafka topic, by its full name.</summary>
    Topic = 2,
}
