namespace Broker.Client;

/// <summary>An open transaction. Disposal aborts it unless it has ended.</summary>
public interface IBrokerTransaction : IAsyncDisposable
{
    /// <summary>Flushes and commits. The transaction has ended afterwards, even if this throws.</summary>
    /// <exception cref="RequestException">
    /// The transaction was aborted or, with <see cref="RequestException.MayHaveBeenWritten"/>, its result is unknown.
    /// </exception>
    /// <exception cref="OperationCanceledException">The result is unknown.</exception>
    Task CommitAsync(CancellationToken token = default);

    /// <summary>
    /// Discards the transaction's records and offsets. If the coordinator is unavailable, the abort is completed by the
    /// next transaction or by the transaction timeout.
    /// </summary>
    Task AbortAsync();
}
