namespace Broker.Protocol.Admin.Restoring;

/// <summary>A topic or queue to restore. By default it comes from the latest backup point that has it.</summary>
/// <param name="Topic">Its name in the backup.</param>
public sealed record TopicRestoreRequest(string Topic)
{
    /// <summary>Considers only the points up to this time.</summary>
    public DateTimeOffset? Time { get; init; }

    /// <summary>The number of a point, instead of <see cref="Time"/>.</summary>
    public long? Point { get; init; }

    /// <summary>The name of the new topic; null for the original one. No topic may have it.</summary>
    public string? NewName { get; init; }

    /// <summary>Also restores the positions of consumer and share groups. A queue always gets its own.</summary>
    public bool WithGroups { get; init; }

    /// <summary>
    /// Leaves out the records of missing and corrupt objects, instead of waiting for them. The plan's notes list them.
    /// It also allows a point in which a partition of the topic had no leader, or that may split a transaction.
    /// </summary>
    public bool AcceptDataLoss { get; init; }

    /// <summary>Null for the original one.</summary>
    public int? ReplicationFactor { get; init; }

    /// <summary>Topic configs that override those in the backup.</summary>
    public IReadOnlyDictionary<string, string?>? Configs { get; init; }
}
