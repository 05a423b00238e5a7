using MessagePack;

namespace Broker.Metadata.Exchanges;

/// <summary>
/// Removes a virtual host, an exchange, a transient queue or a binding. Its bindings go with it, and so does every
/// auto-delete exchange that loses its last one. A replicated queue is removed by deleting its topic.
/// </summary>
/// <param name="IfUnused">The planner refuses an exchange that is the source of a binding.</param>
[MessagePackObject]
internal sealed record DeclarationRemoved(
    [property: Key(0)] MetadataRecord Declaration, [property: Key(1)] bool IfUnused = false) : TopologyRecord;
