using Broker.Replication;
using Broker.Server.Configuration;
using Broker.Server.Extensions;
using Broker.Server.Network;
using Broker.Server.Node;
using Broker.Tiering.Backups;
using Broker.Tiering.Stores;
using Microsoft.Extensions.Logging;

namespace Broker.Tiering.Sites;

/// <summary>The parts of a broker with a <c>site.name</c>, for one run. It owns the store.</summary>
internal sealed partial class SiteMember(BrokerOptions options, IObjectStore store) : IDisposable
{
    private readonly SiteLog _log = new(store);
    private SiteFollower? _follower;
    private HostProbe? _probe;

    /// <inheritdoc cref="ISiteMember.WaitUntilActiveAsync"/>
    public async Task WaitUntilActiveAsync(SiteHost host, CancellationToken stop)
    {
        ILogger logger = host.Environment.Loggers.CreateLogger("Broker.Site");
        var directory = new SiteDirectory(options, host.Environment);
        if (directory.TryResume())
            LogResumed(logger, options.Site.Name);
        if (Standby.IsNeeded(directory))
        {
            // A standby that could not listen must fail now, and not when it is needed.
            await CheckPeerAddressAsync(host.Environment.PeerNetwork);
            await StandByAsync(host, directory, logger, stop);
        }

        _probe = host.Probe;
        _follower = new SiteFollower(_log, directory, host, options.Site, logger);
        await _follower.StartAsync(stop);
    }

    public ActiveSite Attach(StorageHost host, StoreOwnership ownership, BackupService backups)
    {
        var site = new ActiveSite(
            host, _follower!, _log, ownership, backups, () => _probe!.CertificateProblems.Select(each => each.Kind));
        site.Start();
        return site;
    }

    public void Dispose()
    {
        _follower?.Dispose();
        store.Dispose();
    }

    // The standby's own loop may be waiting for the store when an operator resumes the host.
    private async Task StandByAsync(SiteHost host, SiteDirectory directory, ILogger logger, CancellationToken stop)
    {
        SiteRecord? own = directory.StoppedBy is null ? null : directory.Record;
        using var ending = CancellationTokenSource.CreateLinkedTokenSource(stop);
        Task standby = new Standby(options, host, _log, directory, logger).RunAsync(ending.Token);
        try
        {
            while (own is not null && directory.IsRetired
                && !await standby.WithinAsync(SiteLog.PollInterval, host.Environment.Time, stop))
            {
                if (directory.IsResumeRequested(own))
                    throw SiteChangedException.Refusal($"Site '{options.Site.Name}' is resumed, and restarts.");
            }

            await standby;
        }
        finally
        {
            ending.Cancel();
            await Waiting.FirstAsync(standby);
        }
    }

    private async Task CheckPeerAddressAsync(IPeerNetwork network)
    {
        try
        {
            await network.Listen(options.PeerBind).DisposeAsync();
        }
        catch (PeerConnectionException refused)
        {
            throw new ListenerException(refused.Message, refused);
        }
    }

    [LoggerMessage(4704, LogLevel.Warning, "An operator has resumed site '{Site}' without the store")]
    private static partial void LogResumed(ILogger logger, string? site);
}
