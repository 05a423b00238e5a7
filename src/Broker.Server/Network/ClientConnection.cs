using Broker.Replication;
using Broker.Server.Configuration;
using Broker.Server.Monitoring.Connections;
using Broker.Server.Network.Frames;
using Broker.Server.Network.Secure;
using Broker.Server.Security;
using Broker.Storage;
using Microsoft.Extensions.Logging;

namespace Broker.Server.Network;

/// <summary>
/// One client connection. One loop reads and starts requests, and another writes the responses. It ends when the client
/// disconnects, violates the protocol or a limit, or the broker stops.
/// </summary>
internal sealed class ClientConnection : IDisposable, IOpenConnection
{
    /// <summary>Completed responses are batched into one send until they reach this size.</summary>
    private const int GatheredBytes = 256 * 1024;

    private static readonly TimeSpan MaxTurn = TimeSpan.FromMilliseconds(5);

    private readonly TimeProvider _time;
    private readonly IClientTransport _transport;
    private readonly ClientSession _session;
    private readonly RequestAccount _account;
    private readonly ConnectionClock _clock;
    private readonly FrameReader _reader;
    private readonly ResponseSender _sender;
    private readonly ILogger _logger;
    private readonly List<ResponseFrame> _sending = [];
    private readonly ListenerSecurity? _security;
    private readonly OpenConnections _open;
    private string? _cutOff;

    internal ClientConnection(IClientTransport transport, string listener, ClientResources resources)
    {
        BrokerOptions options = resources.Options;
        ConnectionLimits limits = options.Connections;
        (_time, _open) = (resources.Time, resources.Open);
        _security = resources.Security.GetValueOrDefault(listener);
        if (_security?.Tls is not null)
            transport = new TlsTransport(transport, _security);
        _transport = transport;
        _logger = resources.Logger;
        _session = new ClientSession(
            resources.Dispatcher,
            ClientIdentity.Of(listener, transport),
            new SessionLimits(ConnectionLimits.MaxInFlight, limits.MaxResponseBytes),
            resources.Logger)
        {
            AcknowledgeNow = transport.AcknowledgeNow,
        };
        _account = new RequestAccount(
            resources.RequestMemory, () => CutOff("its incomplete request holds memory that other connections need"));
        _clock = new ConnectionClock(resources.Time, resources.Deadlines, limits, () => _session.IsIdle, CutOff);
        _reader = new FrameReader(
            transport, _account, _clock, resources.Dispatcher, options.Requests.MaxRequestBytes);
        _sender = new ResponseSender(transport, _clock);
        _session.Closed.UnsafeRegister(static self => ((ClientConnection)self!).EndIfIdle(), this);
    }

    internal ConnectionClock Clock => _clock;

    long IOpenConnection.LastActive => _clock.LastActive;

    /// <summary>Serves the client until the connection ends. Never throws.</summary>
    public Task RunAsync() => RunQueueContext.Start(ServeAsync);

    /// <summary>Closes the connection after responding to the requests in flight.</summary>
    public void Stop() => _session.End();

    /// <summary>Aborts the connection immediately.</summary>
    public void CutOff(string reason)
    {
        Interlocked.CompareExchange(ref _cutOff, reason, null);
        _transport.Abort();
        _account.Close();
        _session.End();
    }

    public void Dispose()
    {
        _transport.Dispose();
        _session.Dispose();
    }

    internal void ReleaseAcknowledged() => _transport.ReleaseAcknowledged();

    void IOpenConnection.Close() => Stop();

    ConnectionSummary IOpenConnection.Describe() => new(
        _session.Client.Listener,
        _session.Client.Address,
        _session.Sasl is { HasAuthenticated: false } ? null : _session.Client.Principal.ToString(),
        ConnectionSummary.Shorten(_session.ClientId),
        _session.Software,
        _session.InFlight)
    {
        IsTunnel = _session.Client.IsTunneled,
        Credential = _session.Sasl?.Login?.Credential,
    };

    private async Task ServeAsync()
    {
        using var meter = new LoopMeter("client_receive");
        using IDisposable listed = _open.Add(this);
        _clock.Start();
        Task writing = WriteAsync();
        try
        {
            if (_security is not null)
                await new ClientHandshake(_security, _transport, _session, _reader).RunAsync(CutOff);

            long turnStart = _time.GetTimestamp();
            while (await _reader.ReadAsync() is { } frame)
            {
                meter.Claim();
                await _session.BeginAsync(frame);
                meter.Claim();
                if (!_reader.HasBufferedBytes || _time.GetElapsedTime(turnStart) < MaxTurn)
                    continue;

                // A client that always has another request ready must not starve Raft work on this thread.
                await Task.Yield();
                meter.Claim();
                turnStart = _time.GetTimestamp();
            }

            NetworkLog.Ended(_logger, _session.Client.Address, "the client disconnected");
        }
        catch (Exception failure)
        {
            Report(failure);
            _transport.Abort();
        }

        _session.End();
        await writing;
        _clock.Stop();
        _account.Close();
    }

    private async Task WriteAsync()
    {
        using var meter = new LoopMeter("client_send");
        try
        {
            while (await _session.NextAsync() is { } response)
            {
                meter.Claim();
                GatherWith(response);
                bool isLast = _session.IsOver;
                if (isLast)
                    _transport.BeginLast();

                await _sender.SendAsync(_sending);
                if (isLast)
                    break;

                ReleaseSent();
            }
        }
        catch (Exception failure)
        {
            Report(failure);
        }

        // Also ends the read loop, if the broker is stopping or the client no longer reads its responses.
        _transport.Abort();
        _account.Close();
        _session.End();
        ReleaseSent();
        await DropRestAsync();
    }

    // Closes an idle connection here instead of in the write loop. Before that loop runs, the client could send another
    // request, whose outcome it would not know.
    private void EndIfIdle()
    {
        if (_session.IsIdle)
            _transport.Abort();
    }

    private void GatherWith(ResponseFrame response)
    {
        _sending.Add(response);
        int bytes = response.Length;
        while (bytes < GatheredBytes && _session.TryNext(out ResponseFrame? next))
        {
            _sending.Add(next);
            bytes += next.Length;
        }
    }

    private void ReleaseSent()
    {
        foreach (ResponseFrame sent in _sending)
            _session.Sent(sent);

        _sending.Clear();
    }

    /// <summary>Waits for the requests in flight and drops their responses, to release their memory.</summary>
    private async Task DropRestAsync()
    {
        while (true)
        {
            try
            {
                if (await _session.NextAsync() is not { } response)
                    return;

                _session.Sent(response);
            }
            catch (ClientLostException)
            {
                // The connection's end is already logged. The later requests must still be awaited.
            }
        }
    }

    private void Report(Exception failure)
    {
        string? reason = Interlocked.Exchange(ref _cutOff, "");
        if (failure is not ClientLostException lost)
            NetworkLog.Failed(_logger, _session.Client.Address, failure);
        else if (reason is not null && _clock.HasEndedIdle)
            NetworkLog.Ended(_logger, _session.Client.Address, reason);
        else if (reason is { Length: > 0 })
            NetworkLog.Closed(_logger, _session.Client.Address, reason);
        else if (lost.InnerException is not null)
            NetworkLog.Ended(_logger, _session.Client.Address, lost.Message);
        else if (_cutOff is not null)
            NetworkLog.Closed(_logger, _session.Client.Address, lost.Message);
    }
}
