using System.Diagnostics;
using Broker.Client;
using Broker.Model;
using Broker.Server.Configuration;
using Broker.Server.Http;
using Broker.Testing.Faults;
using Broker.Testing.Time;

namespace Broker.Testing;

/// <summary>
/// A real cluster inside this process, on loopback ports and real files, with fault injection. Any Kafka client can
/// connect to <see cref="BootstrapServers"/>. Thread-safe; several clusters can run side by side.
/// </summary>
/// <example><code>await using TestCluster cluster = await TestCluster.StartAsync();</code></example>
public sealed partial class TestCluster : IAsyncDisposable
{
    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(10);

    private readonly PortReservation _ports = new();
    private readonly List<TestBroker> _brokers = [];
    private readonly DirectoryInfo _root;
    private readonly GcLatencyGuard _latencyMode = new();
    private IDisposable? _metricsExport;
    private bool _disposed;

    private TestCluster(TestClusterOptions options, bool isSecure)
    {
        Options = options;
        Time = new(this);
        _root = options.DataDirectory is { } path
            ? Directory.CreateDirectory(path)
            : Directory.CreateTempSubdirectory("broker-cluster-");
        Security = isSecure ? new TestSecurity(Path.Combine(_root.FullName, "tls")) : null;
    }

    /// <summary>The options that the cluster was started with.</summary>
    public TestClusterOptions Options { get; }

    /// <summary>All brokers in the order of their ids, running or not.</summary>
    public IReadOnlyList<TestBroker> Brokers => _brokers;

    /// <summary>The value for a client's <c>bootstrap.servers</c>.</summary>
    public string BootstrapServers => string.Join(',', _brokers.Select(broker => broker.Address));

    /// <summary>The value for a client's <c>schema.registry.url</c>: the URLs of all brokers.</summary>
    public string SchemaRegistryUrl =>
        string.Join(',', _brokers.Select(broker => broker.SchemaRegistryUrl.AbsoluteUri.TrimEnd('/')));

    /// <summary>Null unless the cluster was started with <see cref="StartSecureAsync"/>.</summary>
    public TestSecurity? Security { get; }

    /// <summary>SDK options that connect to this cluster, as its super user if it is secure.</summary>
    public ClientOptions ClientOptions => ClientOptions.For(BootstrapServers) with
    {
        Tls = Security?.Tls,
        Sasl = Security?.Admin,
        HandlerClock = TestClock,
        Workers = Time.Workers,
    };

    /// <summary>
    /// The cluster's time, for <see cref="ClientOptions.HandlerClock"/> and the application's own timers. It runs like
    /// the system clock, and jumps with <see cref="AdvanceAsync"/>.
    /// </summary>
    public TimeProvider Clock => TestClock;

    /// <summary>Injects faults into the object store, if the brokers have one.</summary>
    public TestRemoteStorage RemoteStorage { get; } = new();

    internal string Root => _root.FullName;

    internal TestClock TestClock { get; } = new();

    internal TimeSkipper Time { get; }

    internal PeerLinks Links { get; } = new();

    internal LostResponses LostResponses { get; } = new();

    internal Metadata.ClusterImage? NewestImage =>
        _brokers.Select(broker => broker.Node.Cluster?.Image).MaxBy(image => image?.Index);

    // A broker with a hung disk cannot follow the metadata log, so its view is as outdated as a paused one's.
    internal IEnumerable<TestBroker> Connected => _brokers.Where(broker => broker.IsRunning && (_brokers.Count == 1
        || !(broker.IsIsolated || broker.Faults.HasAny(FaultKinds.Pause | FaultKinds.HungDisk))));

    /// <summary>The broker with an id, from 1.</summary>
    public TestBroker this[int id] => _brokers.Find(broker => broker.Id == id)
        ?? throw new ArgumentOutOfRangeException(nameof(id), id, $"Broker ids are 1 to {_brokers.Count}.");

    /// <summary>Starts one to five brokers and waits until all serve clients.</summary>
    public static Task<TestCluster> StartAsync(int brokers = 3, CancellationToken token = default) =>
        StartAsync(new TestClusterOptions { Brokers = brokers }, token);

    /// <summary>Starts a cluster and waits until all brokers serve clients.</summary>
    /// <exception cref="ConfigurationException">A setting is unknown or invalid.</exception>
    /// <exception cref="TimeoutException">The brokers did not become ready.</exception>
    public static Task<TestCluster> StartAsync(TestClusterOptions options, CancellationToken token = default) =>
        StartAsync(options, isSecure: false, token);

    /// <summary>Starts a cluster with TLS, SASL and ACLs. <see cref="Security"/> has its CA and super user.</summary>
    public static Task<TestCluster> StartSecureAsync(
        TestClusterOptions? options = null, CancellationToken token = default) =>
        StartAsync(options ?? new TestClusterOptions(), isSecure: true, token);

    private static async Task<TestCluster> StartAsync(
        TestClusterOptions options, bool isSecure, CancellationToken token)
    {
        options.Validate();
        var cluster = new TestCluster(options, isSecure);
        try
        {
            var configs = ClusterConfigs.Create(options, cluster.Root, cluster._ports, cluster.Security);
            ClusterConfigs.CheckSharedPorts(configs);
            foreach (var config in configs)
                cluster._brokers.Add(new TestBroker(cluster, config));
            await cluster.WaitUntilReadyAsync(token).ConfigureAwait(false);
            return cluster;
        }
        catch
        {
            await cluster.DisposeAsync().ConfigureAwait(false);
            throw;
        }
    }

    /// <summary>Connects a new SDK client, which the caller disposes.</summary>
    public Task<BrokerClient> ConnectAsync(CancellationToken token = default) =>
        BrokerClient.ConnectAsync(ClientOptions, token);

    /// <summary>Creates a topic with the default replication factor, and waits for its leaders.</summary>
    public Task CreateTopicAsync(string name, int partitions = 1, CancellationToken token = default) =>
        CreateTopicAsync(name, new TopicSettings { Partitions = partitions }, token);

    /// <summary>Creates a topic, and waits until every broker knows its leaders.</summary>
    /// <exception cref="RequestException">The cluster rejected the topic.</exception>
    public async Task CreateTopicAsync(string name, TopicSettings settings, CancellationToken token = default)
    {
        BrokerClient client = await ConnectAsync(token).ConfigureAwait(false);
        await using (client.ConfigureAwait(false))
            await client.Admin.CreateTopicAsync(name, settings, token).ConfigureAwait(false);

        for (int partition = 0; partition < PartitionCount(name); partition++)
            await WaitForLeaderAsync(name, partition, token).ConfigureAwait(false);
    }

    /// <summary>Waits until the running, connected brokers agree that one of them leads a partition.</summary>
    /// <exception cref="ArgumentException">The partition does not exist.</exception>
    /// <exception cref="TimeoutException">No leader was elected, for example without a majority.</exception>
    public Task<TestBroker> WaitForLeaderAsync(string topic, int partition = 0, CancellationToken token = default)
    {
        if (partition < 0 || partition >= PartitionCount(topic))
            throw new ArgumentException($"Partition {topic}-{partition} does not exist. Create its topic first.");

        return WaitForAgreementAsync(
            broker => broker.LeaderOf(topic, partition), $"a leader of {topic}-{partition}", token);
    }

    /// <summary>Waits until the running, connected brokers agree that one of them leads the metadata quorum.</summary>
    /// <exception cref="TimeoutException">No leader was elected, for example without a majority.</exception>
    public Task<TestBroker> WaitForMetadataLeaderAsync(CancellationToken token = default) =>
        WaitForAgreementAsync(broker => broker.Node.MetadataLeader, "a metadata leader", token);

    /// <summary>Kills the broker that leads a partition, and returns it.</summary>
    /// <exception cref="ArgumentException">The partition does not exist.</exception>
    public async Task<TestBroker> KillLeaderAsync(string topic, int partition = 0, CancellationToken token = default)
    {
        TestBroker leader = await WaitForLeaderAsync(topic, partition, token).ConfigureAwait(false);
        await leader.KillAsync().ConfigureAwait(false);
        return leader;
    }

    /// <summary>
    /// Cuts the power of all brokers at once. Topics with <c>broker.durability=relaxed</c> lose their unflushed
    /// records; other topics lose no acknowledged record. <see cref="HealAsync"/> starts the brokers again.
    /// </summary>
    public async Task CutPowerAsync()
    {
        // No broker may react to the loss of another, for example by flushing for an election.
        _brokers.ForEach(broker => broker.Faults.Add(FaultKinds.Pause));
        await Task.WhenAll(_brokers.Select(broker => broker.CutPowerAsync())).ConfigureAwait(false);
    }

    /// <summary><see cref="TestBroker.PartitionClients"/> on all brokers: clients cannot reach the cluster.</summary>
    /// <returns>Ends the partition when it is disposed.</returns>
    public IDisposable PartitionClients() => new FaultGroup(_brokers.ConvertAll(broker => broker.PartitionClients()));

    /// <summary><see cref="TestBroker.DelayClients"/> on all brokers.</summary>
    /// <returns>Ends the latency when it is disposed.</returns>
    /// <exception cref="ArgumentOutOfRangeException">The latency is not from 1 ms to 1 day.</exception>
    public IDisposable DelayClients(TimeSpan latency) =>
        new FaultGroup(_brokers.ConvertAll(broker => broker.DelayClients(latency)));

    /// <summary>
    /// Lets the next produce request succeed, and closes its connection instead of responding. A client that retries
    /// without idempotence then writes the records twice. Requests that fail or have <c>acks=0</c> do not count.
    /// Call this before the write, and await the result after it. Each call loses one response.
    /// </summary>
    /// <param name="topic">Only a write to this topic counts. Default: any topic.</param>
    /// <returns>
    /// Completes when the records are stored and the response is lost. Cancelled by the token, by
    /// <see cref="HealAsync"/> and by disposal.
    /// </returns>
    /// <exception cref="TimeoutException">Nothing was written within <see cref="TestClusterOptions.Timeout"/>.
    /// </exception>
    public async Task LoseProduceResponseAsync(string? topic = null, CancellationToken token = default)
    {
        ObjectDisposedException.ThrowIf(_disposed, this);
        using LostResponses.Trap trap = LostResponses.Arm(topic);
        try
        {
            await trap.Fired.WaitAsync(Options.Timeout, token).ConfigureAwait(false);
        }
        catch (TimeoutException)
        {
            throw new TimeoutException(
                $"No write to {topic ?? "any topic"} was acknowledged within {Options.Timeout}, so no response was "
                + "lost. Check the topic and acks, and await this call only after the write has started.");
        }
    }

    /// <summary>
    /// Runs a test body while random faults hit one broker at a time, beginning before the body does. However the body
    /// ends, the cluster is healed afterwards. A seed replays the faults, but not the timing of threads.
    /// </summary>
    /// <param name="body">Its token is cancelled with <paramref name="token"/>, or if a broker fails.</param>
    /// <returns>The faults that were injected, in order.</returns>
    /// <exception cref="FaultScheduleException">The body failed, or a broker did not recover.</exception>
    /// <exception cref="OperationCanceledException">The token was cancelled. The message has the seed.</exception>
    /// <exception cref="ArgumentException">An option or <c>BROKER_FAULT_SEED</c> is invalid.</exception>
    public Task<IReadOnlyList<ScheduledFault>> RunWithFaultsAsync(
        Func<CancellationToken, Task> body, FaultScheduleOptions? options = null, CancellationToken token = default)
    {
        ArgumentNullException.ThrowIfNull(body);
        ObjectDisposedException.ThrowIf(_disposed, this);
        return new FaultSchedule(this, options ?? new FaultScheduleOptions()).RunAsync(body, token);
    }

    /// <summary>Ends every fault, starts every stopped broker, and waits until all serve clients.</summary>
    /// <exception cref="TimeoutException">The brokers did not become ready.</exception>
    public Task HealAsync(CancellationToken token = default)
    {
        LostResponses.Clear();
        RemoteStorage.Clear();
        _brokers.ForEach(broker => broker.Faults.Clear(FaultKinds.All));
        _brokers.ForEach(broker => broker.Reconnect());
        _brokers.ForEach(broker => broker.Start());
        return RecoverAsync(token);
    }

    /// <summary>
    /// Ends all brokers, whatever faults are active, and deletes their data unless the options named a directory.
    /// </summary>
    public async ValueTask DisposeAsync()
    {
        if (Interlocked.Exchange(ref _disposed, true))
            return;

        LostResponses.Clear();
        bool keepsData = Options.DataDirectory is not null;
        await Task.WhenAll(_brokers.Select(broker => broker.CloseAsync(keepsData))).ConfigureAwait(false);
        _ports.Dispose();
        _latencyMode.Dispose();
        _metricsExport?.Dispose();
        if (!keepsData)
            _root.Delete(recursive: true);
    }

    internal Task WaitUntilReadyAsync(CancellationToken token) => WaitAsync(
        () =>
        {
            TestBroker[] connected = [.. Connected];
            ObjectDisposedException.ThrowIf(_disposed, this);
            _brokers.ForEach(broker => broker.ThrowIfFailed());
            return connected.Length <= _brokers.Count / 2 || connected.All(broker =>
                broker.Node is { IsReady: true, Cluster: { } view }
                && connected.All(peer => view.IsAlive(peer.Options.Id)));
        },
        "the brokers to be ready",
        token);

    // Once for all brokers: meters belong to the process, and every series is labelled with its broker.
    internal void ExportMetrics(BrokerOptions options)
    {
        if (options.Metrics.OtlpEndpoint.Length == 0)
            return;
        lock (_ports)
            _metricsExport ??= OtlpExport.Start(options, Options.Loggers);
    }

    internal TopicPartition[] PartitionsOf(string topic) =>
        [.. Enumerable.Range(0, PartitionCount(topic)).Select(index => new TopicPartition(topic, index))];

    /// <summary>The connected broker that all connected brokers name, if there is one.</summary>
    internal TestBroker? FindAgreed(Func<TestBroker, BrokerId> leaderSeenBy) =>
        Connected.Select(leaderSeenBy).Distinct().ToList() is [var id]
            ? Connected.FirstOrDefault(broker => broker.Options.Id == id)
            : null;

    // A broker that was paused or cut off has missed the work that became due in an advance.
    private async Task RecoverAsync(CancellationToken token)
    {
        await WaitUntilReadyAsync(token).ConfigureAwait(false);
        if (TestClock.Skipped > TimeSpan.Zero)
            await AdvanceAsync(TimeSpan.Zero, token).ConfigureAwait(false);
    }

    private int PartitionCount(string topic) =>
        _brokers.Max(broker => broker.Node.Cluster?.Image.FindTopic(topic)?.Partitions.Count ?? 0);

    private async Task<TestBroker> WaitForAgreementAsync(
        Func<TestBroker, BrokerId> leaderSeenBy, string subject, CancellationToken token)
    {
        TestBroker? leader = null;
        await WaitAsync(() => (leader = FindAgreed(leaderSeenBy)) is not null, subject, token).ConfigureAwait(false);
        return leader!;
    }

    private async Task WaitAsync(Func<bool> condition, string subject, CancellationToken token)
    {
        long start = Stopwatch.GetTimestamp();
        while (!condition())
        {
            if (Options.Timeout != Timeout.InfiniteTimeSpan && Stopwatch.GetElapsedTime(start) > Options.Timeout)
            {
                throw new TimeoutException(
                    $"Timed out after {Options.Timeout} waiting for {subject}, with {Connected.Count()} of "
                    + $"{_brokers.Count} brokers running and connected. Set TestClusterOptions.Loggers for details.");
            }

            await Task.Delay(PollInterval, token).ConfigureAwait(false);
        }
    }
}
