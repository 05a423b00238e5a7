namespace Broker.Server.Groups.Log;

/// <param name="Stored">Null in a tombstone, which deletes the group's metadata but not its offsets.</param>
internal sealed record GroupMetadataRecord(string Group, StoredGroup? Stored) : GroupRecord(Group);
