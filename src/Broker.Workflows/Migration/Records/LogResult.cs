namespace Broker.Workflows.Migration.Records;

/// <summary>The result of comparing a partition, up to its first difference.</summary>
internal sealed record LogResult(long Matched, Mismatch? Mismatch = null)
{
    /// <summary>The source's records that retention or compaction has removed from the target.</summary>
    public long OnlyInSource { get; init; }

    /// <summary>The target's records that retention or compaction has removed from the source.</summary>
    public long OnlyInTarget { get; init; }
}

internal sealed record Mismatch(string Message, Fingerprint? Source = null, Fingerprint? Target = null)
{
    /// <summary>Whether the copy is correct so far, and only has to catch up.</summary>
    public bool IsLag { get; init; }

    /// <summary>For the next records of both logs, where null is the end of a log.</summary>
    public static Mismatch? Between(Fingerprint? source, Fingerprint? target) =>
        source is null ? (target is null ? null : Extra(target))
        : target is null
            ? new($"the records from source offset {source.Offset} on are not copied", source) { IsLag = true }
        : source.Matches(target) ? null
        : new(
            $"source offset {source.Offset} and target offset {target.Offset} differ in "
                + (source.Content == target.Content ? "their timestamps" : "key, value or headers"),
            source,
            target);

    public static Mismatch Missing(Fingerprint source) =>
        new($"the record at source offset {source.Offset} is missing from the target", source);

    public static Mismatch Extra(Fingerprint target) =>
        new($"the record at target offset {target.Offset} is not in the source", null, target);
}
