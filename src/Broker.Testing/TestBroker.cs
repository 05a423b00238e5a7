using System.Collections.Concurrent;
using System.Runtime.ExceptionServices;
using Broker.Model;
using Broker.Server;
using Broker.Server.Configuration;
using Broker.Testing.Faults;

namespace Broker.Testing;

/// <summary>A broker of a <see cref="TestCluster"/>. Its ports and data survive restarts. Thread-safe.</summary>
/// <remarks>
/// A fault that returns an <see cref="IDisposable"/> begins at once, and lasts until that is disposed or
/// <see cref="TestCluster.HealAsync"/> is called. Faults may overlap. Disk and network faults survive restarts.
/// </remarks>
public sealed class TestBroker
{
    private readonly TestCluster _cluster;
    private readonly Lock _gate = new();
    private readonly ConcurrentDictionary<string, HostAndPort> _bound = [];
    private volatile BrokerRun _run;
    private KeyValuePair<string, string>[] _settings;
    private volatile KeyValuePair<string, string>[] _effective = [];
    private volatile Uri? _formerRegistryUrl;
    private bool _closed;
    private bool _hasLostPower;

    internal TestBroker(TestCluster cluster, KeyValuePair<string, string>[] settings)
    {
        _cluster = cluster;
        _settings = settings;
        Options = ClusterConfigs.Load(settings);
        _run = Run();
    }

    /// <summary>The broker id, from 1.</summary>
    public int Id => Options.Id.Value;

    /// <summary>The address for Kafka clients.</summary>
    public HostAndPort Address => Options.Listeners.First(listener => listener.Name == "client").Advertised;

    /// <summary>The URL of the broker's schema registry. Of all faults, only stops and kills affect its port.</summary>
    /// <exception cref="InvalidOperationException">The setting <c>schema.registry.bind</c> is empty.</exception>
    public Uri SchemaRegistryUrl => Node.SchemaRegistryUrl ?? _formerRegistryUrl
        ?? throw new InvalidOperationException($"Broker {Id} has no schema registry listener.");

    /// <summary>The URL for AMQP 1.0 and 0-9-1 clients, without credentials.</summary>
    /// <exception cref="InvalidOperationException">The broker does not serve AMQP.</exception>
    public Uri AmqpUrl => UrlOf(
        "amqp", Has("amqp.security.protocol", "SSL") ? "amqps" : "amqp", nameof(TestClusterOptions.Amqp));

    /// <summary>The base URL of the HTTP API, the console, the health checks and the metrics.</summary>
    /// <exception cref="InvalidOperationException">The broker does not serve HTTP.</exception>
    public Uri HttpUrl => UrlOf(
        BrokerHttp.Listener, Has("http.ssl.enable", "true") ? "https" : "http", nameof(TestClusterOptions.HttpApi));

    /// <summary>The effective configuration, including the data directory.</summary>
    public BrokerOptions Options { get; private set; }

    /// <summary>The embedded broker of the latest start.</summary>
    public BrokerNode Node => _run.Node;

    /// <summary>False after a stop, a kill or a fatal error.</summary>
    public bool IsRunning => !Exited.IsCompleted;

    /// <summary>Whether the broker is cut off from the other brokers.</summary>
    public bool IsIsolated => _cluster.Links.IsIsolated(Options.PeerAdvertised);

    /// <summary>Whether the broker is running, but paused by <see cref="Pause"/>.</summary>
    public bool IsPaused => IsRunning && Faults.HasAny(FaultKinds.Pause);

    /// <summary>Completes when the latest run ends: with its fatal error, or null after a stop or a kill.</summary>
    public Task<Exception?> Exited => _run.Exited;

    internal ActiveFaults Faults { get; } = new();

    /// <summary>
    /// Ends the broker like <c>kill -9</c>: its connections close at once, and no leadership is transferred.
    /// </summary>
    public Task KillAsync() => _run.KillAsync();

    /// <summary>
    /// Kills the broker, and discards what it has written to its files but not flushed. Also works after a kill.
    /// </summary>
    /// <exception cref="ObjectDisposedException">The cluster was disposed.</exception>
    public async Task CutPowerAsync()
    {
        BrokerRun run;
        lock (_gate)
        {
            ObjectDisposedException.ThrowIf(_closed, _cluster);
            (run, _hasLostPower) = (_run, true);
        }

        await run.KillAsync().ConfigureAwait(false);
        CompletePowerLoss();
    }

    /// <summary>Performs a controlled shutdown, like SIGTERM. A paused broker is resumed first.</summary>
    public Task StopAsync()
    {
        Faults.Clear(FaultKinds.Pause);
        return _run.StopAsync();
    }

    /// <summary>Starts the broker unless it is running, without waiting for it to be ready.</summary>
    /// <exception cref="ObjectDisposedException">The cluster was disposed.</exception>
    public void Start()
    {
        lock (_gate)
        {
            ObjectDisposedException.ThrowIf(_closed, _cluster);
            if (IsRunning)
                return;

            CompletePowerLoss();
            Faults.Clear(FaultKinds.Pause);
            Options = ClusterConfigs.Load(_settings);
            _formerRegistryUrl = Node.SchemaRegistryUrl ?? _formerRegistryUrl;
            _run = Run();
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
    /// majority may become ready only when it can, so in that case this returns without waiting.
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
    public Task IsolateAsync() => _cluster.Links.IsolateAsync(Options.PeerAdvertised);

    /// <summary>Ends the broker's isolation.</summary>
    public void Reconnect() => _cluster.Links.Heal(Options.PeerAdvertised);

    /// <summary>
    /// Freezes the broker like SIGSTOP or a long garbage collection: its connections stay open, but it responds to
    /// neither clients nor brokers, and its timers do not fire. Afterwards it continues with its outdated state.
    /// </summary>
    /// <returns>Resumes the broker when it is disposed.</returns>
    /// <exception cref="InvalidOperationException">The broker is not running.</exception>
    public IDisposable Pause() => IsRunning
        ? Faults.Add(FaultKinds.Pause)
        : throw new InvalidOperationException($"Broker {Id} is not running. Start it before pausing it.");

    /// <summary>
    /// Cuts clients off from this broker, while the other brokers still reach it, so it keeps its leaderships.
    /// Connections open but carry nothing. What was sent on them arrives when the partition ends.
    /// </summary>
    /// <returns>Ends the partition when it is disposed.</returns>
    public IDisposable PartitionClients() => Faults.Add(FaultKinds.ClientPartition);

    /// <summary>Delays the response to every client request that arrives from now on.</summary>
    /// <param name="latency">What is added to each round trip, from 1 ms to 1 day.</param>
    /// <returns>Ends the latency, also of waiting responses, when it is disposed.</returns>
    /// <exception cref="ArgumentOutOfRangeException">The latency is out of range.</exception>
    public IDisposable DelayClients(TimeSpan latency) =>
        Faults.Add(FaultKinds.ClientLatency, ActiveFaults.Validate(latency, nameof(latency)));

    /// <summary>Makes every flush of the broker's disk take longer.</summary>
    /// <param name="delay">What is added to each flush, from 1 ms to 1 day.</param>
    /// <returns>Ends the delay, also of waiting flushes, when it is disposed.</returns>
    /// <exception cref="ArgumentOutOfRangeException">The delay is out of range.</exception>
    public IDisposable SlowDisk(TimeSpan delay) =>
        Faults.Add(FaultKinds.SlowDisk, ActiveFaults.Validate(delay, nameof(delay)));

    /// <summary>
    /// Blocks every write and flush. The broker gives up its leaderships within <c>disk.stall.timeout.ms</c>.
    /// </summary>
    /// <returns>Lets the blocked operations complete when it is disposed.</returns>
    public IDisposable HangDisk() => Faults.Add(FaultKinds.HungDisk);

    /// <summary>Leaves the broker no free disk space, so that its logs cannot grow. No real space is used.</summary>
    /// <returns>Frees the space when it is disposed.</returns>
    public IDisposable FillDisk() => Faults.Add(FaultKinds.FullDisk);

    /// <inheritdoc/>
    public override string ToString() => $"broker {Id} ({Address})";

    /// <summary>The partition's leader, as far as this broker knows.</summary>
    internal BrokerId LeaderOf(string topic, int partition) =>
        Node.Cluster is { } view && view.Image.FindTopic(topic) is { } image && partition < image.Partitions.Count
            ? view.LeaderOf(image, partition).Leader
            : BrokerId.None;

    internal void ThrowIfFailed()
    {
        if (Exited is { IsCompleted: true, Result: { } failure })
            ExceptionDispatchInfo.Throw(failure);
    }

    internal Task CloseAsync(bool keepsData)
    {
        lock (_gate)
            _closed = true;
        if (!keepsData)
            return KillAsync();

        Faults.Clear(FaultKinds.All);
        return StopAsync();
    }

    private BrokerRun Run()
    {
        _effective = _settings;
        _cluster.ExportMetrics(Options);
        return new BrokerRun(_cluster.Options.ConfigureOptions?.Invoke(Options) ?? Options, _cluster, Faults, _bound);
    }

    private bool Has(string key, string text) =>
        _effective.LastOrDefault(each => each.Key == key).Value?.Contains(text, StringComparison.OrdinalIgnoreCase)
            == true;

    private Uri UrlOf(string listener, string scheme, string option) =>
        _bound.TryGetValue(listener, out HostAndPort bound)
            ? new Uri($"{scheme}://{LocalAddress.Of(bound)}/")
            : throw new InvalidOperationException($"Broker {Id} has no such port. Set TestClusterOptions.{option}.");

    // Under the lock, so that a concurrent start cannot open the files first.
    private void CompletePowerLoss()
    {
        lock (_gate)
        {
            if (!_hasLostPower || IsRunning)
                return;

            _run.DiscardUnflushedWrites();
            _hasLostPower = false;
        }
    }
}
