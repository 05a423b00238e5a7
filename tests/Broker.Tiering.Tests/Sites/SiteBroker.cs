using System.Collections.Concurrent;
using System.Diagnostics.Metrics;
using System.Reflection;
using Broker.Server;
using Broker.Server.Configuration;
using Broker.Server.Recovery;
using Broker.Storage;
using Broker.Testing.Faults;
using Broker.Tiering.Sites;
using Broker.Tiering.Stores;
using Microsoft.Extensions.Logging.Abstractions;

namespace Broker.Tiering.Tests.Sites;

/// <summary>A host of a site. Like <c>broker serve</c>, it starts a new broker whenever its role changes.</summary>
internal sealed class SiteBroker(BrokerOptions options)
{
    private readonly OperationCanceledException _kill = new();
    private CancellationTokenSource _stop = new();
    private Task _running = Task.CompletedTask;

    public BrokerOptions Options { get; set; } = options;

    public StoreFaults Faults { get; } = new();

    /// <summary>These spare the site's record, so that it can overtake the logs.</summary>
    public ActiveFaults Disk { get; } = new();

    /// <summary>Wraps the stores of the next broker.</summary>
    public Func<IObjectStore, IObjectStore> Wrap { get; set; } = store => store;

    public BrokerNode? Node { get; private set; }

    public bool IsServing => !_running.IsCompleted && Node!.IsReady;

    public Exception? Failure => _running.Exception?.InnerException;

    public static BrokerEnvironment NewEnvironment() =>
        BrokerEnvironment.Real(TimeProvider.System, new Random(), NullLoggerFactory.Instance);

    public void Start()
    {
        if (_running.IsCompleted)
            _running = RunAsync((_stop = new()).Token);
    }

    /// <summary>Ends the broker without a controlled shutdown or a last backup point.</summary>
    public async Task KillAsync()
    {
        if (_running.IsCompleted)
            return;
        Faults.IsDown = true;
        Node!.Abort(_kill);
        await _stop.CancelAsync();
        await _running;
        Faults.IsDown = false;
    }

    private async Task RunAsync(CancellationToken stop)
    {
        while (!stop.IsCancellationRequested)
        {
            ConcurrentQueue<IDisposable?> resources = [];
            BrokerEnvironment real = NewEnvironment();
            resources.Enqueue(real.Files as IDisposable);
            var files = new FencedFileSystem(real.Files, new DiskFaults(Disk, stop), Options.DataDirectory);
            BrokerEnvironment environment = real.WithFiles(SplitFiles.Of(real.Files, files)).WithWrappedTiering(
                store => Wrap(new FaultyStore(Keep(store), Faults, TimeProvider.System, new Random())));
            BrokerNode node = Node = new(Options, environment with { NewMeter = name => Keep(new Meter(name)) });
            try
            {
                await Task.Run(() => node.RunAsync(stop), CancellationToken.None);
            }
            catch (Exception ended) when (ended == _kill)
            {
                // The broker can end before KillAsync has cancelled the token.
                return;
            }
            catch (Exception ended) when (stop.IsCancellationRequested || SiteChangedException.IsCauseOf(ended))
            {
            }
            finally
            {
                while (resources.TryDequeue(out IDisposable? resource))
                    resource?.Dispose();
            }

            T Keep<T>(T resource)
                where T : IDisposable
            {
                resources.Enqueue(resource);
                return resource;
            }
        }
    }

    internal class SplitFiles : DispatchProxy
    {
        private (IFileSystem Site, IFileSystem Other) _files;

        public static IFileSystem Of(IFileSystem site, IFileSystem other)
        {
            IFileSystem split = Create<IFileSystem, SplitFiles>();
            ((SplitFiles)split)._files = (site, other);
            return split;
        }

        protected override object? Invoke(MethodInfo? targetMethod, object?[]? args) => targetMethod!.Invoke(
            IsSpared(targetMethod, args) ? _files.Site : _files.Other,
            BindingFlags.DoNotWrapExceptions, null, args, null);

        private static bool IsSpared(MethodInfo method, object?[]? args) =>
            method.Name == nameof(IFileSystem.FlushDirectory)
            || (args is [string path, ..] && path.Contains($"/{RecoveryFiles.SiteFolder}/"));
    }
}
