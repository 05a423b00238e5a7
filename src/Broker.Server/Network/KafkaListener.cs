using Broker.Model;
using Broker.Server.Network.Tunnels;
using Broker.Storage;

namespace Broker.Server.Network;

/// <summary>Accepts Kafka clients on one address, within the connection limits, and serves them.</summary>
internal sealed class KafkaListener(string name, IClientListener listener, ClientResources resources) : IDisposable
{
    private static readonly TimeSpan ShedInterval = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan ShedTimeout = TimeSpan.FromSeconds(2);

    private readonly Lock _gate = new();
    private readonly List<ClientConnection> _connections = [];
    private readonly TaskCompletionSource _drained = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private bool _isStopping;

    public HostAndPort BoundAddress => listener.BoundAddress;

    /// <summary>
    /// Serves clients until the token is cancelled. It then stops accepting, finishes the requests in flight, and
    /// aborts the connections that remain after the grace period.
    /// </summary>
    public async Task RunAsync(TimeSpan grace, CancellationToken token)
    {
        if (listener is not ClientTunnels)
            NetworkLog.Listening(resources.Logger, name, BoundAddress);
        using (SharedTick.Of(resources.Time).CreateTimer(_ => Shed(), null, ShedInterval, ShedInterval))
            await new AcceptLoop(name, listener, resources).RunAsync(ServeAsync, token);
        await StopAsync(grace);
    }

    public void Dispose() => listener.Dispose();

    private void Shed()
    {
        // A consumer that pauses sends no request that would release its last response.
        ForEachConnection(connection => connection.ReleaseAcknowledged());
        bool isLowOnMemory = resources.Dispatcher.IsLowOnMemory;
        bool isAtLimit = resources.Counts.Total >= resources.Limits.MaxConnections || resources.Counts.IsAtCeiling;
        if (isLowOnMemory || isAtLimit)
            ForEachConnection(connection => connection.Clock.Shed(ShedTimeout, isLowOnMemory, isAtLimit));
    }

    private async Task ServeAsync(IClientTransport transport, TimeSpan delay)
    {
        using ClientConnection connection = resources.Connect(transport, name);
        lock (_gate)
            _connections.Add(connection);

        await Task.Delay(delay, resources.Time);
        await connection.RunAsync();
        resources.Counts.Leave(transport.RemoteAddress, name);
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

        using var enough = new CancellationTokenSource(grace, resources.Time);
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
