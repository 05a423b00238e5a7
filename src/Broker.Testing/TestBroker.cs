using System.Runtime.ExceptionServices;
using Broker.Model;
using Broker.Server;
using Broker.Server.Configuration;
using Broker.Testing.Faults;

namespace Broker.Testing;

/// <summary>A broker of a <see cref="TestCluster"/>. Its ports and data survive restarts. Thread-safe.</summary>
public sealed class TestBroker
{
    private readonly TestCluster _cluster;
    private readonly PeerLinks _links;
    private readonly Lock _gate = new();
    private volatile BrokerRun _run;
    private KeyValuePair<string, string>[] _settings;
    private bool _closed;

    internal TestBroker(TestCluster cluster, KeyValuePair<string, string>[] settings, PeerLinks links)
    {
        _cluster = cluster;
        _links = links;
        _settings = settings;
        Options = ClusterConfigs.Load(settings);
        _run = new BrokerRun(Options, cluster.Options, links);
    }

    /// <summary>The broker id, from 1.</summary>
    public int Id => Options.Id.Value;

    /// <summary>The address for Kafka clients.</summary>
    public HostAndPort Address => Options.Listeners.First(listener => listener.Name == "client").Advertised;

    /// <summary>The effective configuration, including the data directory.</summary>
    public BrokerOptions Options { get; private set; }

    /// <summary>The embedded broker of the latest start.</summary>
    public BrokerNode Node => _run.Node;

    /// <summary>False after a stop, a kill or a fatal error.</summary>
    public bool IsRunning => !Exited.IsCompleted;

    /// <summary>Whether the broker is cut off from the other brokers.</summary>
    public bool IsIsolated => _links.IsIsolated(Options.PeerAdvertised);

    /// <summary>Completes when the latest run ends: with its fatal error, or null after a stop or a kill.</summary>
    public Task<Exception?> Exited => _run.Exited;

    /// <summary>
    /// Ends the broker like <c>kill -9</c>: its connections close at once, and no leadership is transferred.
    /// </summary>
    public Task KillAsync() => _run.KillAsync();

    /// <summary>Performs a controlled shutdown, like SIGTERM.</summary>
    public Task StopAsync() => _run.StopAsync();

    /// <summary>Starts the broker unless it is running, without waiting for it to be ready.</summary>
    /// <exception cref="ObjectDisposedException">The cluster was disposed.</exception>
    public void Start()
    {
        lock (_gate)
        {
            ObjectDisposedException.ThrowIf(_closed, _cluster);
            if (IsRunning)
                return;

            Options = ClusterConfigs.Load(_settings);
            _run = new BrokerRun(Options, _cluster.Options, _links);
        }
    }

    /// <summary>Changes settings by their configuration keys. They take effect at the next start.</summary>
    /// <exception cref="ConfigurationException">A setting is unknown or invalid.</exception>
    public void Configure(IReadOnlyDictionary<string, string> settings)
    {
        lock (_gate)
        {
            KeyValuePair<string, string>[] changed = [.. _settings, .. settings];
            ClusterConfigs.Load(changed);
            _settings = changed;
        }
    }

    /// <summary>
    /// Stops the broker if it is running, starts it, and waits until it serves clients. A broker that cannot reach a
    /// majority becomes ready only when it can, so in that case this returns without waiting.
    /// </summary>
    /// <exception cref="TimeoutException">The broker did not become ready.</exception>
    public async Task RestartAsync(CancellationToken token = default)
    {
        await StopAsync().WaitAsync(token).ConfigureAwait(false);
        Start();
        await _cluster.WaitUntilReadyAsync(token).ConfigureAwait(false);
    }

    /// <summary>
    /// Cuts the broker off from all other brokers until <see cref="Reconnect"/> or
    /// <see cref="TestCluster.HealAsync"/>. Clients can still reach it, as in a network partition.
    /// </summary>
    public Task IsolateAsync() => _links.IsolateAsync(Options.PeerAdvertised);

    /// <summary>Ends the broker's isolation.</summary>
    public void Reconnect() => _links.Heal(Options.PeerAdvertised);

    /// <inheritdoc/>
    public override string ToString() => $"broker {Id} ({Address})";

    internal void ThrowIfFailed()
    {
        if (Exited is { IsCompleted: true, Result: { } failure })
            ExceptionDispatchInfo.Throw(failure);
    }

    internal Task CloseAsync(bool keepsData)
    {
        lock (_gate)
            _closed = true;
        return keepsData ? StopAsync() : KillAsync();
    }
}
