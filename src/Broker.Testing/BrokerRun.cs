using System.Collections.Concurrent;
using System.Diagnostics.Metrics;
using Broker.Model;
using Broker.Server;
using Broker.Server.Configuration;
using Broker.Server.Configuration.Live;
using Broker.Testing.Faults;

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

    public BrokerRun(BrokerOptions options, TestClusterOptions cluster, PeerLinks links)
    {
        _links = links;
        _peer = options.PeerAdvertised;
        var loggers = new LoggerLevels(new KillableLoggers(cluster.Loggers, _killed.Token), cluster.LogLevel);
        var real = BrokerEnvironment.Real(TimeProvider.System, new Random(), loggers);
        _resources.Enqueue(real.Files as IDisposable);
        _files = new FencedFileSystem(real.Files);
        BrokerEnvironment environment = real.WithFiles(_files) with
        {
            PeerNetwork = links.Attach(_peer, real.PeerNetwork),
            Listen = listener => new KillableListener(real.Listen(listener), _killed.Token),
            NewMeter = NewMeter,
        };
        Node = new BrokerNode(
            options, cluster.ConfigureEnvironment?.Invoke(options.Id.Value, environment) ?? environment);
        Exited = Task.Run(RunAsync);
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

    // The runtime keeps a meter, and the broker that its gauges observe, until it is disposed.
    private Meter NewMeter(string name)
    {
        var meter = new Meter(name);
        _resources.Enqueue(meter);
        return meter;
    }

    private async Task<Exception?> RunAsync()
    {
        try
        {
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
            while (_resources.TryDequeue(out IDisposable? resource))
                resource?.Dispose();
        }
    }
}
