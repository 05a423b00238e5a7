namespace Broker.Client.Serialization;

/// <summary>A serde that may write keys differently from values. See <see cref="Serdes.ForKeys"/>.</summary>
internal interface IHasKeySerde<T>
{
    ISerde<T>? Keys { get; }
}
