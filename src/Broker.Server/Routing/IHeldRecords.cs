namespace Broker.Server.Routing;

/// <summary>The routing layer's view of the records that a consumer has not settled. Thread-safe.</summary>
internal interface IHeldRecords
{
    bool IsEmpty { get; }

    Task WhenEmpty();

    /// <summary>Called before the receive returns, so that a claim during that receive lists them too.</summary>
    void Add(ReadOnlySpan<IncomingRecord> records);

    /// <summary>In ascending order.</summary>
    long[] OffsetsIn(int partition);
}
