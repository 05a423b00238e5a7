using Broker.Server.Admin.Restoring;
using Broker.Server.Configuration;
using Broker.Server.Extensions;
using Broker.Server.Node;
using Broker.Server.Recovery;
using Broker.Tiering.Backups;
using Broker.Tiering.Reads;
using Broker.Tiering.Restoring;
using Broker.Tiering.Sites;
using Broker.Tiering.Stores;
using Broker.Tiering.TopicRestores;
using Broker.Tiering.Uploads;
using Broker.Tiering.Verifying;
using Microsoft.Extensions.Logging;

namespace Broker.Tiering;

/// <summary>Builds and starts everything that uses remote storage, for one run of a broker.</summary>
/// <param name="open">Opens the store at a URL.</param>
internal sealed class TieringExtension(ExtensionContext context, Func<string, IObjectStore> open)
    : IBrokerExtension, IBackups, ISiteMember, IRecoveryDownloads
{
    private BackupService? _backups;
    private SiteMember? _site;
    private ActiveSite? _active;

    public IBackupCatalog? Catalog { get; private set; }

    public IBackupPoints? Points { get; private set; }

    public Task WaitUntilActiveAsync(SiteHost host, CancellationToken stop)
    {
        RemoteStorageOptions options = context.Options.RemoteStorage;
        var store = new ResilientStore(open(options.Url!), options, context.Time, new Random(context.Random.Next()));
        _site = new SiteMember(context.Options, store);
        return _site.WaitUntilActiveAsync(host, stop);
    }

    public Task WaitUntilConfirmedAsync(CancellationToken stop) => _active!.WaitUntilConfirmedAsync(stop);

    public async Task DownloadAsync(RecoveryDownload? download, DownloadHost host, CancellationToken stop)
    {
        RemoteStorageOptions options = context.Options.RemoteStorage;
        int seed = context.Random.Next();
        IObjectStore Open(string url) => new ResilientStore(open(url), options, context.Time, new Random(seed));

        using var store = new OriginStore(Open(options.Url!), Open);
        await new LostPartitions(new BackupArchive(store), host, context.Options.DiskReserveBytes)
            .DownloadAsync(download, stop);
    }

    public void Attach(StorageHost host)
    {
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
            HasSites = _site is not null,
            FindMissingWitnesses = new ClaimWitnesses(host, own).FindMissingAsync,
        };
        var store = new OwnedStore(new OriginStore(own, Open), ownership);
        StoreMonitor.Register(statistics, ownership, host.Meter, host.Health);
        var repairs = new RepairRequests();
        _backups = new BackupService(host, store, repairs);
        _active = _site?.Attach(host, ownership, _backups);
        host.Run(async stop =>
        {
            using (store)
            {
                await (_active?.InheritStoreAsync(stop) ?? Task.CompletedTask);
                await ownership.RunAsync(stop);
            }
        });

        var uploads =
            new UploadService(host, store, new OwnedStore(own, ownership), ownership, repairs, _backups.Horizon);
        host.Run(uploads.RunAsync);

        RemoteReads.Start(host, store);
        if (context.Options.Backup.IsEnabled)
        {
            var catalog = new BackupCatalog(host, new BackupArchive(store));
            host.Run(catalog.Refills.RunAsync);
            var points = new OnDemandPoints(host, new BackupArchive(store), _backups);
            points.Serve();
            (Catalog, Points) = (catalog, points);
        }
    }

    public void Start(ExtensionHost host) => _backups!.Start();

    // The background tasks own the other stores and the threads, and release them when they are cancelled.
    public void Dispose() => _site?.Dispose();
}
