namespace Broker.Client.Hosting;

/// <summary>Ends only after the earlier sends have passed their middleware, so that none joins the next one.</summary>
internal sealed class OrderedTransaction(IBrokerTransaction inner, SendOrder order) : IBrokerTransaction
{
    public void Acknowledge(IRecordLock recordLock, AckType type) => inner.Acknowledge(recordLock, type);

    public async Task CommitAsync(CancellationToken token = default)
    {
        await order.WhenPlaced().WaitAsync(token).ConfigureAwait(false);
        await inner.CommitAsync(token).ConfigureAwait(false);
    }

    public async Task AbortAsync()
    {
        await order.DrainAsync().ConfigureAwait(false);
        await inner.AbortAsync().ConfigureAwait(false);
    }

    public async ValueTask DisposeAsync()
    {
        await order.DrainAsync().ConfigureAwait(false);
        await inner.DisposeAsync().ConfigureAwait(false);
    }
}
