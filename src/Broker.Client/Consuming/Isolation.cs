namespace Broker.Client;

/// <summary>Which transactional records a consumer reads.</summary>
public enum Isolation
{
    /// <summary>All records, including those of open and aborted transactions.</summary>
    ReadUncommitted = 0,

    /// <summary>Skips aborted transactions, and stops before the first open one.</summary>
    ReadCommitted = 1,
}
