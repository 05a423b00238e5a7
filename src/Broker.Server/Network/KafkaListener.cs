using Broker.Model;
using Broker.Server.Configuration;
using Broker.Server.Configuration.Live;
using Broker.Server.Network.Tunnels;
using Broker.Storage;
using Microsoft.Extensions.Logging;

namespace Broker.Server.Network;

/// <summary>Accepts Kafka clients on one address, within the connection limits, and serves them.</summary>
internal sealed class KafkaListener : IDisposable
{
    private static readonly TimeSpan PauseAfterFailure = TimeSpan.FromMilliseconds(100);
    private static readonly TimeSpan ShedInterval = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan ShedTimeout = TimeSpan.FromSeconds(2);

    private readonly string _name;
    private readonly IClientListener _listener;
    private readonly ClientResources _resources;
    private readonly ILogger _logger;
    private readonly Lock _gate = new();
    private readonly List<ClientConnection> _connections = [];
    private readonly TaskCompletionSource _drained = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private SettingDefinition? _lastRefusal;
    private bool _isStopping;

    public KafkaListener(string name, IClientListener listener, ClientResources resources)
    {
        _name = name;
        _listener = listener;
        _resources = resources;
        _logger = resources.Logger;
    }

    public HostAndPort BoundAddress => _listener.BoundAddress;

    /// <summary>
    /// Serves clients until the token is cancelled. It then stops accepting, finishes the requests in flight, and
    /// aborts the connections that remain after the grace period.
    /// </summary>
    public async Task RunAsync(TimeSpan grace, CancellationToken token)
    {
        if (_listener is not ClientTunnels)
            NetworkLog.Listening(_logger, _name, BoundAddress);
        using (SharedTick.Of(_resources.Time).CreateTimer(_ => Shed(), null, ShedInterval, ShedInterval))
        using (token.Register(_listener.Dispose))
        {
            while (await AcceptAsync() is { } transport)
            {
                await _resources.ThrottleAsync(_name);
                TimeSpan? delay = _resources.Dispatcher.ChargeConnection(transport.RemoteAddress);
                if (delay is not null && IsWithinLimits(transport))
                    _ = ServeAsync(transport, delay.Value);
                else
                    transport.Dispose();
            }
        }

        await StopAsync(grace);
    }

    public void Dispose() => _listener.Dispose();

    private async Task<IClientTransport?> AcceptAsync()
    {
        while (true)
        {
            try
            {
                return await _listener.AcceptAsync();
            }
            catch (ClientLostException failed)
            {
                // The process may be out of file descriptors, and an immediate retry would spin.
                NetworkLog.AcceptFailed(_logger, _name, failed.Message);
                await Task.Delay(PauseAfterFailure, _resources.Time);
            }
        }
    }

    private void Shed()
    {
        // A consumer that pauses sends no request that would release its last response.
        ForEachConnection(connection => connection.ReleaseAcknowledged());
        bool isLowOnMemory = _resources.Dispatcher.IsLowOnMemory;
        bool isAtLimit = _resources.Counts.Total >= _resources.Limits.MaxConnections || _resources.Counts.IsAtCeiling;
        if (isLowOnMemory || isAtLimit)
            ForEachConnection(connection => connection.Clock.Shed(ShedTimeout, isLowOnMemory, isAtLimit));
    }

    private bool IsWithinLimits(IClientTransport transport)
    {
        SettingDefinition? refusal = _resources.Counts.Enter(transport.RemoteAddress, _resources.Limits, _name);
        if (refusal is not null && refusal != _lastRefusal)
        {
            string where = refusal == Settings.Connections ? "in total"
                : refusal == ListenerLimits.Connections ? $"in total, too many of them on listener {_name}"
                : "from that address";
            NetworkLog.Refused(
                _logger, transport.RemoteAddress, _resources.Counts.Total, where, _resources.Counts.NameOf(refusal));
        }

        _lastRefusal = refusal;
        return refusal is null;
    }

    private async Task ServeAsync(IClientTransport transport, TimeSpan delay)
    {
        using ClientConnection connection = _resources.Connect(transport, _name);
        lock (_gate)
            _connections.Add(connection);

        await Task.Delay(delay, _resources.Time);
        await connection.RunAsync();
        _resources.Counts.Leave(transport.RemoteAddress, _name);
        lock (_gate)
        {
            _connections.Remove(connection);
            if (_isStopping && _connections.Count == 0)
                _drained.TrySetResult();
        }
    }

    private async Task StopAsync(TimeSpan grace)
    {
        ForEachConnection(connection => connection.Stop());
        lock (_gate)
        {
            _isStopping = true;
            if (_connections.Count == 0)
                _drained.TrySetResult();
        }

        using var enough = new CancellationTokenSource(grace, _resources.Time);
        using (enough.Token.Register(() => _drained.TrySetResult()))
            await _drained.Task;

        // Does not wait for these: requests that are still in flight end when their partitions stop.
        ForEachConnection(connection => connection.CutOff("the broker is shutting down"));
    }

    private void ForEachConnection(Action<ClientConnection> act)
    {
        ClientConnection[] connections;
        lock (_gate)
            connections = [.. _connections];

        foreach (ClientConnection connection in connections)
            act(connection);
    }
}
