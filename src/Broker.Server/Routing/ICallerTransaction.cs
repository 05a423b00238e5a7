namespace Broker.Server.Routing;

/// <summary>
/// Writes and acknowledgements that take effect together or not at all. After any of them fails, it can only abort.
/// Calls may overlap. Thread-safe.
/// </summary>
internal interface ICallerTransaction
{
    /// <summary>As <see cref="ICallerSession.ProduceAsync"/>, to any topics.</summary>
    Task<ProduceResult[]> ProduceAsync(Destination topic, IReadOnlyList<OutgoingRecord> records);

    /// <summary>Accepts or rejects the records on commit. After an abort they are delivered again.</summary>
    /// <param name="receipts">From any session of the same caller.</param>
    Task<RouteError?> SettleAsync(string group, IReadOnlyList<Receipt> receipts, Settlement outcome);

    /// <summary>Waits for the earlier calls, and then commits or aborts. Call it once.</summary>
    /// <returns>
    /// Null on success. A failed commit has aborted, unless <see cref="RouteError.MayHaveSucceeded"/> is set.
    /// </returns>
    Task<RouteError?> EndAsync(bool commit);
}
