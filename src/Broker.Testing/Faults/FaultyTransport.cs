using System.Runtime.CompilerServices;
using Broker.Server.Network;

namespace Broker.Testing.Faults;

/// <summary>
/// A client connection that stays open but carries nothing while its broker is paused or cut off from clients. The
/// bytes arrive afterwards, as TCP would retransmit them.
/// </summary>
/// <param name="delays">Whether latency applies to the first send after each receive, so once per round trip.</param>
internal sealed class FaultyTransport(IClientTransport inner, ActiveFaults faults, bool delays) : IClientTransport
{
    private const FaultKinds Silence = FaultKinds.Pause | FaultKinds.ClientPartition;

    private readonly CancellationTokenSource _aborted = new();
    private bool _owesDelay;

    public string RemoteAddress => inner.RemoteAddress;

    public bool HasUnreadData => inner.HasUnreadData;

    public void Expect(int bytes) => inner.Expect(bytes);

    [AsyncMethodBuilder(typeof(PoolingAsyncValueTaskMethodBuilder<>))]
    public async ValueTask<int> ReceiveAsync(Memory<byte> into)
    {
        int count = await inner.ReceiveAsync(into).ConfigureAwait(false);
        if (faults.HasAny(Silence))
            await HoldAsync().ConfigureAwait(false);
        if (delays && faults.HasAny(FaultKinds.ClientLatency))
            Volatile.Write(ref _owesDelay, true);
        return count;
    }

    public ValueTask SendAsync(List<ArraySegment<byte>> segments) =>
        faults.HasAny(Silence) || Volatile.Read(ref _owesDelay) ? SendLaterAsync(segments) : inner.SendAsync(segments);

    public void AcknowledgeNow() => inner.AcknowledgeNow();

    public void ReleaseAcknowledged() => inner.ReleaseAcknowledged();

    public void BeginLast() => inner.BeginLast();

    public void Abort()
    {
        // Asynchronous, because the caller may hold a lock.
        _ = _aborted.CancelAsync();
        inner.Abort();
    }

    public void Dispose() => inner.Dispose();

    private async ValueTask SendLaterAsync(List<ArraySegment<byte>> segments)
    {
        if (Interlocked.Exchange(ref _owesDelay, false))
            await faults.DelayAsync(FaultKinds.ClientLatency, _aborted.Token).ConfigureAwait(false);
        await HoldAsync().ConfigureAwait(false);
        await inner.SendAsync(segments).ConfigureAwait(false);
    }

    private async Task HoldAsync()
    {
        await faults.WaitWhileAsync(Silence, _aborted.Token).ConfigureAwait(false);
        if (_aborted.IsCancellationRequested)
            throw new ClientLostException("The connection was reset.", new OperationCanceledException());
    }
}
