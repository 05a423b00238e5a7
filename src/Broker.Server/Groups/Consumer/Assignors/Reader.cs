namespace Broker.Server.Groups.Consumer.Assignors;

/// <summary>A member, as an assignor sees it.</summary>
/// <param name="Name">The member id or, for a static member, the instance id, which survives restarts.</param>
/// <param name="Rack">Null if unknown.</param>
/// <param name="Topics">The subscribed topics. All of them exist.</param>
/// <param name="Had">The previous target assignment, which may include deleted topics.</param>
internal sealed record Reader(string Name, string? Rack, IReadOnlyCollection<string> Topics, PartitionSet Had);
