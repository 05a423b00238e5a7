namespace Broker.Chaos.Programs.Inputs;

/// <summary>Sends one numbered record at a time. It never retries in a way that could duplicate one.</summary>
internal interface IRecordSender : IAsyncDisposable
{
    /// <returns>Whether the record was acknowledged. Otherwise, it may or may not have been stored.</returns>
    Task<bool> SendAsync(int partition, long id, CancellationToken token);
}
