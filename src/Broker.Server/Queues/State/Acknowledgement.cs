namespace Broker.Server.Queues.State;

/// <summary>The numbers are those of the Kafka protocol.</summary>
internal enum AcknowledgeType : sbyte
{
    Gap = 0,
    Accept = 1,
    Release = 2,
    Reject = 3,
    Renew = 4,

    /// <summary>Only in routed calls: unlocks records as possible repeats, without counting the delivery.</summary>
    Interrupt = 100,
}

/// <param name="Last">Inclusive.</param>
internal readonly record struct Acknowledgement(long First, long Last, AcknowledgeType Type)
{
    /// <summary>With a release: the application never saw the records, so the delivery is not counted.</summary>
    public bool IsUnread { get; init; }

    /// <summary>The worker's error, for the dead letter.</summary>
    public string? Error { get; init; }

    /// <summary>False if it changes only locks, which are not replicated.</summary>
    public bool IsDurable => Type is not (AcknowledgeType.Renew or AcknowledgeType.Interrupt)
        && !(Type == AcknowledgeType.Release && IsUnread);
}
