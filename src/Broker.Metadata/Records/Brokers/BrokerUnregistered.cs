using Broker.Model;
using MessagePack;

namespace Broker.Metadata;

/// <summary>A decommissioned broker is forgotten, together with its dynamic configs and its draining mark.</summary>
[MessagePackObject]
internal sealed record BrokerUnregistered([property: Key(0)] BrokerId Broker) : MetadataRecord;
