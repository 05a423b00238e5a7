using System.Collections.Immutable;
using Broker.Model;
using MessagePack;

namespace Broker.Metadata;

/// <summary>
/// These are the configs that are set on a broker now, all of them, or for all brokers together: whatever was set there
/// before is gone. They go before what the brokers' own configurations say, and outlive their processes.
/// </summary>
/// <param name="Broker"><see cref="BrokerId.None"/> for all brokers that have no value of their own.</param>
[MessagePackObject]
internal sealed record BrokerConfigsChanged(
    [property: Key(0)] BrokerId Broker,
    [property: Key(1)] ImmutableSortedDictionary<string, string> Configs) : MetadataRecord;
