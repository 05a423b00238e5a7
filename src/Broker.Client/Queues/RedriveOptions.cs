namespace Broker.Client.Queues;

/// <summary>Which dead letters to redrive, and where to. Immutable.</summary>
public sealed record RedriveOptions
{
    /// <summary>Stop after this many records. Default: no limit.</summary>
    public long? MaxRecords { get; init; }

    /// <summary>The topic to read. Default: the group's <c>errors.deadletterqueue.topic.name</c>.</summary>
    public string? DeadLetterTopic { get; init; }

    /// <summary>
    /// The topic to write. Default: each record's original topic, whose other groups then receive it again too.
    /// </summary>
    public string? TargetTopic { get; init; }

    /// <summary>Only count the records.</summary>
    public bool DryRun { get; init; }
}
