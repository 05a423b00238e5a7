namespace Broker.Server.Groups.Classic;

/// <summary>
/// Group metadata to persist. A group's writes must be appended in the order in which they were taken.
/// </summary>
/// <param name="Ticket">Identifies the write to <see cref="ClassicGroup.Persisted"/>.</param>
/// <param name="Metadata">The metadata to write.</param>
internal readonly record struct GroupWrite(long Ticket, GroupMetadata Metadata);
