using Broker.Model;

namespace Broker.MetadataQuorum.Tests;

/// <summary>One process on a <see cref="FaultyNetwork"/>.</summary>
/// <param name="step">Called before each message; the process may end there.</param>
/// <param name="ended">Cancelled when the process ends, which closes its connections.</param>
internal sealed class FaultyChannel(int self, FaultyNetwork network, Action step, CancellationToken ended)
    : IMetadataPeerChannel
{
    /// <summary>The peer mesh gives up on a silent address after about this long.</summary>
    private static readonly TimeSpan DialTimeout = TimeSpan.FromSeconds(1);

    private static readonly TimeSpan HeartbeatInterval = TimeSpan.FromMilliseconds(100);

    private volatile IMetadataPeerService? _service;
    private int _calls;

    public int Self => self;

    public CancellationToken Ended => ended;

    public bool IsServing => _service is not null && !ended.IsCancellationRequested;

    /// <summary>The calls that this process has responded to.</summary>
    public int Calls => Volatile.Read(ref _calls);

    public void Serve(IMetadataPeerService service)
    {
        _service = service;
        _ = Task.Run(() => SendHeartbeatsAsync(service));
    }

    public void Step() => step();

    public async ValueTask<Stream> OpenAsync(BrokerId voter, CancellationToken cancellation)
    {
        if (network.IsCut(self, voter.Value))
        {
            await Task.Delay(DialTimeout, cancellation);
            throw new IOException("no response");
        }

        await Task.Delay(network.Setup + network.RoundTrip, cancellation);
        if (!IsServing || network.Find(voter.Value) is not { } peer)
            throw new IOException("connection refused");

        (Stream dialled, Stream accepted) = FaultyStream.Connect(network, this, peer);
        peer._service!.Accept(new BrokerId(self), accepted);
        return dialled;
    }

    public async ValueTask<ReadOnlyMemory<byte>?> CallAsync(
        BrokerId peer, ReadOnlyMemory<byte> request, TimeSpan timeout, CancellationToken cancellation)
    {
        if (!IsServing || network.Find(peer.Value) is not { } callee)
            return null;

        using var call = CancellationTokenSource.CreateLinkedTokenSource(cancellation, ended, callee.Ended);
        call.CancelAfter(timeout);
        CancellationToken token = call.Token;
        try
        {
            await TravelAsync(peer.Value, token);
            ReadOnlyMemory<byte> response = await Task
                .Run(() => callee._service!.AnswerAsync(new BrokerId(self), request, token).AsTask(), token)
                .WaitAsync(token);
            Interlocked.Increment(ref callee._calls);
            await TravelAsync(peer.Value, token);
            return response;
        }
        catch (Exception e) when (e is OperationCanceledException or Storage.StorageException || !callee.IsServing)
        {
            cancellation.ThrowIfCancellationRequested();
            return null;
        }
    }

    private async Task SendHeartbeatsAsync(IMetadataPeerService service)
    {
        using var timer = new PeriodicTimer(HeartbeatInterval);
        while (await timer.WaitForNextTickAsync() && !ended.IsCancellationRequested)
        {
            if (network.WithholdsHeartbeats == self)
                continue;

            byte[] status = new byte[64];
            status = status[..service.WriteHeartbeat(status)];
            foreach (FaultyChannel peer in network.Channels.Where(each => each != this && each.IsServing))
                _ = DeliverAsync(peer, status);
        }
    }

    private async Task DeliverAsync(FaultyChannel peer, byte[] status)
    {
        await Task.Delay(network.RoundTripOf(self, peer.Self) / 2);
        if (!network.IsCut(self, peer.Self))
            peer._service!.HeartbeatReceived(new BrokerId(self), status);
    }

    private async Task TravelAsync(int peer, CancellationToken token)
    {
        int hops = network.HopsOf(self, peer);
        await Task.Delay(hops == 0 ? Timeout.InfiniteTimeSpan : hops * network.RoundTrip / 2, token);
    }
}
