using System.Collections.Concurrent;
using System.Diagnostics.Metrics;
using Broker.Amqp;
using Broker.Model;
using Broker.SchemaRegistry;
using Broker.Server;
using Broker.Server.Configuration;
using Broker.Server.Configuration.Live;
using Broker.Server.Network;
using Broker.Testing.Faults;
using Broker.Tiering;
using Microsoft.AspNetCore.Http;

namespace Broker.Testing;

/// <summary>One run of a broker, from start to exit: the equivalent of a process.</summary>
internal sealed class BrokerRun
{
    private readonly CancellationTokenSource _stop = new();
    private readonly CancellationTokenSource _killed = new();
    private readonly ConcurrentQueue<IDisposable?> _resources = [];
    private readonly FencedFileSystem _files;
    private readonly PeerLinks _links;
    private readonly HostAndPort _peer;

    /// <summary>Changes with every power loss. A file, because the data directory may outlive the cluster.</summary>
    private readonly string _bootFile;

    /// <param name="bound">Receives the address of each listener by its name.</param>
    public BrokerRun(
        BrokerOptions options, TestCluster cluster, ActiveFaults faults, IDictionary<string, HostAndPort> bound)
    {
        _links = cluster.Links;
        _peer = options.PeerAdvertised;
        _bootFile = Path.Combine(cluster.Root, $"broker-{options.Id.Value}.boot");
        CancellationToken killed = _killed.Token;
        var loggers = new LoggerLevels(new KillableLoggers(cluster.Options.Loggers, killed), cluster.Options.LogLevel);
        var real = BrokerEnvironment.Real(TimeProvider.System, new Random(), loggers);
        _resources.Enqueue(real.Files as IDisposable);
        _files = new FencedFileSystem(real.Files, new DiskFaults(faults, killed), options.DataDirectory);
        BrokerEnvironment environment = (real with { Time = new PausableTime(faults, killed) }).WithFiles(_files) with
        {
            BootId = real.BootId + (real.BootId != "" && File.Exists(_bootFile) ? File.ReadAllText(_bootFile) : ""),
            PeerNetwork = _links.Attach(_peer, new PausablePeerNetwork(real.PeerNetwork, faults, killed)),
            SkippedTime = () => cluster.TestClock.Skipped,
            SkippedLockTime = cluster.Time.Locks,
            Listen = Listen,
            WrapDispatcher = inner => new FaultyDispatcher(
                inner, faults, cluster.LostResponses, cluster.TestClock, () => Node!.Cluster!.Image),
            NewMeter = NewMeter,
        };
        environment = environment.WithFaultyTiering(
            cluster.RemoteStorage.Faults, TimeProvider.System, _resources.Enqueue);
        environment = environment.WithSchemaRegistry(SchemaRegistryEnvironment.Listen, WithFaults).WithAmqp();
        Node = new BrokerNode(
            options, cluster.Options.ConfigureEnvironment?.Invoke(options.Id.Value, environment) ?? environment);
        var http = new BrokerHttp(Node, options, Listen, loggers);
        Exited = Task.Run(() => RunAsync(http));

        RequestDelegate WithFaults(RequestDelegate handler) => async context =>
        {
            CancellationToken aborted = context.RequestAborted;
            await faults.DelayAsync(FaultKinds.ClientLatency, aborted).ConfigureAwait(false);
            await faults.WaitWhileAsync(FaultKinds.Pause | FaultKinds.ClientPartition, aborted).ConfigureAwait(false);
            if (!aborted.IsCancellationRequested)
                await handler(context).ConfigureAwait(false);
        };

        IClientListener Listen(ListenerOptions listener)
        {
            // Kafka's responses are delayed by the dispatcher.
            bool delays = options.Listeners.All(kafka => kafka.Name != listener.Name);
            var opened = new KillableListener(real.Listen(listener), faults, delays, killed);
            bound[listener.Name] = opened.BoundAddress;
            return opened;
        }
    }

    public BrokerNode Node { get; }

    /// <summary>Completes with the error that stopped the broker, or with null after a stop or a kill.</summary>
    public Task<Exception?> Exited { get; }

    public Task StopAsync() => Task.WhenAll(_stop.CancelAsync(), Exited);

    // The network goes first, so that neither clients nor peers see a reaction to the kill.
    public async Task KillAsync()
    {
        await Task.WhenAll(_killed.CancelAsync(), _links.KillAsync(_peer)).ConfigureAwait(false);
        await _files.FenceAsync().ConfigureAwait(false);
        Node.Abort(new InvalidOperationException("The broker was killed."));
        await StopAsync().ConfigureAwait(false);
    }

    /// <summary>Leaves the files as a power loss would. Only after <see cref="Exited"/> has completed.</summary>
    public void DiscardUnflushedWrites()
    {
        File.WriteAllText(_bootFile, $"-{Random.Shared.NextInt64():x16}");
        _files.Unflushed.Discard();
    }

    // The runtime keeps a meter, and the broker that its gauges observe, until it is disposed.
    private Meter NewMeter(string name)
    {
        var meter = new Meter(name);
        _resources.Enqueue(meter);
        return meter;
    }

    private async Task<Exception?> RunAsync(BrokerHttp http)
    {
        try
        {
            await http.StartAsync(_stop.Token).ConfigureAwait(false);
            await Node.RunAsync(_stop.Token).ConfigureAwait(false);
            return null;
        }
        catch (Exception failure)
        {
            bool requested = _killed.IsCancellationRequested
                || (failure is OperationCanceledException && _stop.IsCancellationRequested);
            return requested ? null : failure;
        }
        finally
        {
            await _killed.CancelAsync().ConfigureAwait(false);
            await _files.FenceAsync().ConfigureAwait(false);
            await http.DisposeAsync().ConfigureAwait(false);
            while (_resources.TryDequeue(out IDisposable? resource))
                resource?.Dispose();
        }
    }
}
