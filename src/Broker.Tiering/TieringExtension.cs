using Broker.Server.Admin.Restoring;
using Broker.Server.Configuration;
using Broker.Server.Extensions;
using Broker.Tiering.Backups;
using Broker.Tiering.Reads;
using Broker.Tiering.Stores;
using Broker.Tiering.TopicRestores;
using Broker.Tiering.Uploads;
using Broker.Tiering.Verifying;
using Microsoft.Extensions.Logging;

namespace Broker.Tiering;

/// <summary>Builds and starts everything that uses remote storage, for one run of a broker.</summary>
/// <param name="open">Opens the store at a URL.</param>
internal sealed class TieringExtension(Func<string, IObjectStore> open) : IBrokerExtension, IBackups
{
    private BackupService? _backups;

    public IBackupCatalog? Catalog { get; private set; }

    public void Attach(StorageHost host)
    {
        ExtensionContext context = host.Context;
        RemoteStorageOptions options = context.Options.RemoteStorage;
        TimeProvider time = context.Time;
        var statistics = new StoreStatistics(time);
        int seed = context.Random.Next();
        IObjectStore Open(string url) => new ResilientStore(open(url), options, time, new Random(seed), statistics);

        IObjectStore own = Open(options.Url!);
        var ownership = new StoreOwnership(
            own, host.MetadataLog, host.Watch, context.Options.Id, host.Process, time,
            new Random(context.Random.Next()), context.Loggers.CreateLogger("Broker.Tiering"))
        {
            TrustsStore = !options.RequiresConditionalWrites,
        };
        var store = new OwnedStore(new OriginStore(own, Open), ownership);
        StoreMonitor.Register(statistics, ownership, host.Meter, host.Health);
        host.Run(async stop =>
        {
            using (store)
                await ownership.RunAsync(stop);
        });
        var repairs = new RepairRequests();
        _backups = new BackupService(host, store, repairs);

        var uploads =
            new UploadService(host, store, new OwnedStore(own, ownership), ownership, repairs, _backups.Horizon);
        host.Run(uploads.RunAsync);

        RemoteReads.Start(host, store);
        if (context.Options.Backup.IsEnabled)
        {
            var catalog = new BackupCatalog(host, new BackupArchive(store));
            host.Run(catalog.Refills.RunAsync);
            Catalog = catalog;
        }
    }

    public void Start(ExtensionHost host) => _backups!.Start();

    public void Dispose()
    {
        // The background tasks own the store and the threads, and release them when they are cancelled.
    }
}
