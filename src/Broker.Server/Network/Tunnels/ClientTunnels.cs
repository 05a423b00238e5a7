using System.Threading.Channels;
using Broker.Metadata;
using Broker.Model;
using Broker.Replication;
using Broker.Server.Controller;
using Broker.Server.Security;
using Broker.Server.Services;

namespace Broker.Server.Network.Tunnels;

/// <summary>
/// Opens and accepts Kafka connections on behalf of HTTP callers: in process to this broker, and over the peer port to
/// the others. They are served like any client's, with the caller's principal and address. Thread-safe.
/// </summary>
internal sealed class ClientTunnels(PeerMesh mesh, IClusterView cluster, ClientResources resources) : IClientListener
{
    private const byte Accepted = 0;
    private const byte NeedsAuthentication = 1;

    private static readonly TimeSpan HeaderTimeout = TimeSpan.FromSeconds(5);

    private readonly Channel<IClientTransport> _pending = Channel.CreateUnbounded<IClientTransport>();
    private readonly TaskCompletionSource _needed = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private int _handshakes;

    public HostAndPort BoundAddress => resources.Options.PeerBind;

    public async Task RunAsync(TimeSpan grace, CancellationToken token)
    {
        mesh.AcceptTunnels((peer, stream) => _ = GreetAsync(stream));
        using (token.Register(() => _needed.TrySetResult()))
            await _needed.Task;
        if (!token.IsCancellationRequested)
            await new KafkaListener(BrokerAddresses.TunnelListener, this, resources).RunAsync(grace, token);
        Dispose();
    }

    /// <param name="address">A broker's address on <see cref="BrokerAddresses.TunnelListener"/>.</param>
    /// <exception cref="IOException">The broker is unreachable or refused the caller.</exception>
    public async Task<Stream> OpenAsync(HostAndPort address, TunnelHeader caller, CancellationToken token)
    {
        BrokerRegistration broker = cluster.Image.Brokers.Values
            .FirstOrDefault(each => BrokerAddresses.OfTunnel(each).Host == address.Host)
            ?? throw new IOException("the broker is not registered");
        if (broker.Id == cluster.Self)
        {
            (Stream near, Stream far) = InProcessStream.CreatePair();
            Admit(far, caller);
            return near;
        }

        caller = caller with { UsedOpenListener = LacksLogin(caller) };
        Stream? stream = null;
        try
        {
            stream = await mesh.OpenTunnelAsync(broker.Id, broker.Peer, token);
            await stream.WriteAsync(caller.ToBytes(), token);
            byte[] reply = await stream.ReadBytesAsync(1, token);
            return reply[0] == Accepted ? stream : throw new LoginRequiredException(broker.Id);
        }
        catch (Exception failure)
        {
            stream?.Dispose();
            if (failure is LoginRequiredException)
                throw;
            if (failure is PeerConnectionException || TunnelTransport.IsBroken(failure))
                throw new IOException(failure.Message, failure);
            throw;
        }
    }

    public async ValueTask<IClientTransport?> AcceptAsync() =>
        await _pending.Reader.WaitToReadAsync() && _pending.Reader.TryRead(out IClientTransport? next) ? next : null;

    public void Dispose()
    {
        _pending.Writer.TryComplete();
        while (_pending.Reader.TryRead(out IClientTransport? unserved))
            unserved.Dispose();
    }

    private async Task GreetAsync(Stream stream)
    {
        using var timeout = new CancellationTokenSource(HeaderTimeout, resources.Time);
        try
        {
            if (Interlocked.Increment(ref _handshakes) > resources.Options.Resources.PeerHandshakes)
                throw new IOException("Too many tunnels are opening.");
            TunnelHeader caller = await TunnelHeader.ReadAsync(stream, timeout.Token);
            bool isRefused = LacksLogin(caller) && !caller.UsedOpenListener;
            await stream.WriteAsync(new[] { isRefused ? NeedsAuthentication : Accepted }, timeout.Token);
            if (isRefused)
                stream.Dispose();
            else
                Admit(stream, caller);
        }
        catch (Exception e) when (e is OperationCanceledException || TunnelTransport.IsBroken(e))
        {
            stream.Dispose();
        }
        finally
        {
            Interlocked.Decrement(ref _handshakes);
        }
    }

    private bool LacksLogin(TunnelHeader caller) =>
        resources.Options.Security.RequiresAuthentication && caller.Principal == Principal.Anonymous;

    private void Admit(Stream stream, TunnelHeader caller)
    {
        if (!_pending.Writer.TryWrite(new TunnelTransport(stream, caller)))
            stream.Dispose();
        _needed.TrySetResult();
    }
}

internal sealed class LoginRequiredException(BrokerId broker) : IOException(
    $"Broker {broker} requires authentication, and refused this anonymous call. Log in.");
