namespace Broker.Protocol.Admin;

/// <summary>Null selects the broker's default.</summary>
/// <param name="MaxBytes">The backlog limit per partition; -1 for none.</param>
/// <param name="Configs">Group and topic configs.</param>
/// <param name="ConvertTopic">Turns an existing topic into the queue.</param>
/// <param name="IsTemporary">Creates no dead-letter topic, and leaves the share group to the first consumer.</param>
internal sealed record CreateQueueRequest(
    string Name,
    int? Partitions = null,
    short? ReplicationFactor = null,
    long? MaxBytes = null,
    IReadOnlyDictionary<string, string?>? Configs = null,
    bool ConvertTopic = false,
    bool IsTemporary = false);
