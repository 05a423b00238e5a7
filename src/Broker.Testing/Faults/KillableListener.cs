using System.Runtime.CompilerServices;
using Broker.Model;
using Broker.Server.Network;

namespace Broker.Testing.Faults;

/// <summary>A client listener that closes, with all its connections, the moment its broker is killed.</summary>
internal sealed class KillableListener : IClientListener
{
    private readonly IClientListener _inner;
    private readonly ActiveFaults _faults;
    private readonly bool _delays;
    private readonly CancellationToken _killed;
    private readonly ConditionalWeakTable<IClientTransport, object?> _accepted = [];

    /// <param name="delays">Whether its connections add the latency of <see cref="TestBroker.DelayClients"/>.</param>
    public KillableListener(IClientListener inner, ActiveFaults faults, bool delays, CancellationToken killed)
    {
        _inner = inner;
        _faults = faults;
        _delays = delays;
        _killed = killed;
        killed.Register(Kill);
    }

    public HostAndPort BoundAddress => _inner.BoundAddress;

    public async ValueTask<IClientTransport?> AcceptAsync()
    {
        if (await _inner.AcceptAsync().ConfigureAwait(false) is not { } accepted)
            return null;

        var transport = new FaultyTransport(accepted, _faults, _delays);
        _accepted.Add(transport, null);
        if (_killed.IsCancellationRequested)
            transport.Abort();
        return transport;
    }

    public void Dispose() => _inner.Dispose();

    private void Kill()
    {
        _inner.Dispose();
        foreach ((IClientTransport transport, _) in _accepted)
            transport.Abort();
    }
}
