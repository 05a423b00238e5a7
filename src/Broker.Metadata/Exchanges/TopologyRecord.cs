namespace Broker.Metadata.Exchanges;

/// <summary>A record that changes the <see cref="ExchangeTopology"/>.</summary>
internal abstract record TopologyRecord : MetadataRecord;
