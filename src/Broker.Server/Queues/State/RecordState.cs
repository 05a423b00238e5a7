namespace Broker.Server.Queues.State;

/// <summary>The numbers are stored. Rejected, Exhausted, Expired and Dropped are pending dead letters.</summary>
internal enum RecordStatus
{
    Available = 0,
    Finished = 1,
    Rejected = 2,
    Exhausted = 3,
    Expired = 4,

    /// <summary>Acknowledged in an open transaction.</summary>
    Held = 5,

    /// <summary>A dead letter that its topic's own group does not receive again.</summary>
    Parked = 6,

    /// <summary>Displaced by the queue's length limit.</summary>
    Dropped = 7,
}

/// <summary>The durable state of a record, packed as it is stored. The default is a record never delivered.</summary>
internal readonly record struct RecordState(long Bits)
{
    public RecordState(RecordStatus status, int deliveries, long notBefore = 0)
        : this((notBefore << 18) + (deliveries << 3) + (int)status)
    {
    }

    public static RecordState Finished => new(RecordStatus.Finished, 0);

    public RecordStatus Status => (RecordStatus)(Bits & 7);

    public int Deliveries => (int)(Bits >> 3) & short.MaxValue;

    /// <summary>The end of the retry backoff in Unix milliseconds, or 0.</summary>
    public long NotBefore => Bits >> 18;

    public bool IsDeadLetter =>
        Status is RecordStatus.Rejected or RecordStatus.Exhausted or RecordStatus.Expired or RecordStatus.Dropped;
}

/// <summary>
/// The states that a held record takes when its transaction ends. The leader decides both in advance, so that every
/// replica can apply the marker without a config or a clock.
/// </summary>
/// <param name="Discards">The group has no dead-letter topic, so a dead letter is finished instead.</param>
internal readonly record struct Hold(RecordState OnCommit, RecordState OnAbort, bool Discards)
{
    public RecordState Outcome(bool isCommit) => isCommit ? OnCommit : OnAbort;

    public RecordState Stored(bool isCommit) =>
        Discards && Outcome(isCommit).IsDeadLetter ? RecordState.Finished : Outcome(isCommit);
}
