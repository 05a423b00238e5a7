using Broker.Server.Configuration;
using Broker.Server.Node;
using Broker.Server.Routing;
using Broker.Tiering.Backups;
using Broker.Tiering.Reads;
using Broker.Tiering.Stores;
using Broker.Tiering.Uploads;

namespace Broker.Tiering;

/// <summary>Builds and starts everything that uses remote storage, for one run of a broker.</summary>
internal sealed class TieringNode : ITiering
{
    private readonly TieringHost _host;

    public TieringNode(TieringHost host, Func<string, IObjectStore> open)
    {
        _host = host;
        RemoteStorageOptions options = host.Options.RemoteStorage;
        TimeProvider time = host.Environment.Time;
        var statistics = new StoreStatistics(time);
        int seed = host.Environment.Random.Next();
        IObjectStore Open(string url) => new ResilientStore(open(url), options, time, new Random(seed), statistics);

        IObjectStore own = Open(options.Url!);
        Ownership = new StoreOwnership(
            own, host.Parts.Log, host.Control.Watch, host.Options.Id, host.Parts.Identity.Process, time,
            new Random(host.Environment.Random.Next()), host.Environment.Loggers.CreateLogger("Broker.Tiering"));
        Store = new OwnedStore(new OriginStore(own, Open), Ownership);
        StoreMonitor.Register(statistics, Ownership, host.Parts.Metrics.Meter, host.Parts.Health);
        host.Work.Add(RunStoreAsync);
        Backups = new BackupService(host, Store);

        Uploads = new UploadService(host, Store, new OwnedStore(own, Ownership), Ownership)
        {
            BackupHorizon = Backups.Horizon,
        };
        host.Work.Add(Uploads.RunAsync);

        RemoteReads.Start(host, Store);
    }

    /// <summary>Has timeouts and retries, and refuses writes unless this cluster owns the prefix.</summary>
    public IObjectStore Store { get; }

    public StoreOwnership Ownership { get; }

    public UploadService Uploads { get; }

    public BackupService Backups { get; }

    public void Serve(NodeServices services, IRouter router) => Backups.Start();

    private async Task RunStoreAsync(CancellationToken stop)
    {
        using (Store)
            await Ownership.RunAsync(stop);
    }
}
