using MessagePack;

namespace Broker.Metadata.Exchanges;

/// <summary>A virtual host other than <c>/</c>, which always exists.</summary>
[MessagePackObject]
internal sealed record VirtualHostDeclaration([property: Key(0)] string Name) : TopologyRecord;
