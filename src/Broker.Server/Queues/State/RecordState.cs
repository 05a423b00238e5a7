namespace Broker.Server.Queues.State;

/// <summary>The numbers are stored. The last three are pending dead letters.</summary>
internal enum RecordStatus
{
    Available = 0,
    Finished = 1,
    Rejected = 2,
    Exhausted = 3,
    Expired = 4,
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

    public bool IsDeadLetter => Status > RecordStatus.Finished;
}
