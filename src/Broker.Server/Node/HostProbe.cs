using Broker.Model;
using Broker.Replication;
using Broker.Server.Configuration;
using Broker.Server.Network;
using Broker.Server.Security.Peers;

namespace Broker.Server.Node;

/// <summary>
/// Tests what a broker on this host will need, while none runs there. A link test is a real handshake on the peer port,
/// with its TLS and secrets, but opens no session. Call <see cref="Listen"/> and <see cref="StopAsync"/> one at a time.
/// </summary>
/// <param name="plain">The network without the peers' TLS.</param>
internal sealed class HostProbe(
    BrokerOptions options, BrokerEnvironment environment, IPeerNetwork plain, NodeSecurity security)
{
    /// <summary>No cluster has this id, so a running broker never takes a probe for its peer.</summary>
    private static readonly ClusterId Standbys = new(new Guid("b2d6ad85-d6f2-4c3b-9a1e-57a4db79e000"));

    private volatile PeerMesh? _mesh;
    private volatile string? _address;

    /// <summary>The advertised peer address; null unless the probe listens.</summary>
    public string? Address => _address;

    /// <inheritdoc cref="NodeSecurity.CertificateProblems"/>
    public IEnumerable<(string Kind, string Text)> CertificateProblems => security.CertificateProblems;

    /// <summary>Responds to the link tests of other hosts. Does nothing if it already does.</summary>
    /// <exception cref="ListenerException">The address is in use or not local.</exception>
    public void Listen()
    {
        if (_address is not null)
            return;

        var random = new Random(environment.Random.Next());
        PeerMesh mesh = _mesh = new(
            new(Standbys, options.Id, Incarnation.New(random), ProcessIncarnation.New(random)),
            NodePeers.MeshOptionsOf(environment.Mesh, options),
            new(environment.PeerNetwork, environment.Time, random, environment.Loggers)
            {
                Authenticator = security.PeerKeys is { } keys ? new PeerAdmission(options, keys, _ => null) : null,
            });
        mesh.AcceptStreams((_, stream) => stream.Dispose());
        try
        {
            _address = $"{NodeListeners.WithPort(options.PeerAdvertised, mesh.Start(options.PeerBind))}";
        }
        catch (PeerConnectionException refused)
        {
            throw new ListenerException(refused.Message, refused);
        }
    }

    /// <summary>Frees the peer port.</summary>
    public async Task StopAsync()
    {
        _address = null;
        if (Interlocked.Exchange(ref _mesh, null) is { } mesh)
            await mesh.DisposeAsync();
    }

    /// <summary>Returns why a broker here could not connect to that one; null if it could.</summary>
    public async Task<string?> TestLinkAsync(BrokerId broker, HostAndPort address, CancellationToken cancellation)
    {
        try
        {
            if (_mesh is not { } mesh)
                return "this host does not listen";
            await (await mesh.OpenStreamAsync(broker, address, cancellation)).Stream.DisposeAsync();
            return null;
        }
        catch (PeerConnectionException failure)
        {
            return failure.Message;
        }
    }

    /// <summary>
    /// Returns why none of the advertised client addresses leads to a host; null if one does. A standby refuses
    /// clients, so only an unknown name, a missing route or dropped packets show.
    /// </summary>
    public async Task<string?> TestListenersAsync(CancellationToken cancellation)
    {
        string? problem = null;
        foreach (HostAndPort address in options.Listeners.Select(each => each.Advertised).Where(each => each.Port != 0))
        {
            using var expiry = new CancellationTokenSource(options.PeerConnectTimeout, environment.Time);
            using var either = CancellationTokenSource.CreateLinkedTokenSource(expiry.Token, cancellation);
            try
            {
                await (await plain.ConnectAsync(address, either.Token)).DisposeAsync();
                return null;
            }
            catch (PeerConnectionException failure)
            {
                if (failure.Error != PeerConnectionError.Unreachable)
                    return null;
                problem ??= failure.Message;
            }
            catch (OperationCanceledException) when (!cancellation.IsCancellationRequested)
            {
                problem ??= $"{address}: no response";
            }
        }

        return problem;
    }
}
