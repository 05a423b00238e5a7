using System.CommandLine;
using Broker.Cli.Commands.Backups;
using Broker.Cli.Input;
using Broker.Model;
using Broker.Server.Configuration;
using Broker.Tiering.Restoring;
using Broker.Tiering.Stores;

namespace Broker.Cli.Commands.Serving;

/// <summary><c>broker remote-storage claim</c>: transfers the configured prefix to a cluster.</summary>
internal sealed class ClaimRemoteStorageCommand : Command
{
    private readonly ConfigOptions _config = new();

    private readonly Option<string> _cluster = new("--cluster")
    {
        Description = "The id of the new owner, as 'broker cluster status' shows it",
        Required = true,
    };

    private readonly Option<string?> _origin = new("--origin")
    {
        Description = "For a clone: the original's remote.storage.url, from which its older records are read",
    };

    private readonly Option<bool> _force = new("--force")
    {
        Description = "Take the prefix at once, even if its owner is running",
    };

    public ClaimRemoteStorageCommand()
        : base("claim", "Make a cluster the only one that may write to remote.storage.url")
    {
        _config.AddTo(this);
        Options.Add(_cluster);
        Options.Add(_origin);
        Options.AddAll(_force, CommonOptions.Format(), DryRun.Option());
        SetAction(RunAsync);
    }

    private async Task RunAsync(ParseResult parsed, CancellationToken stop)
    {
        if (!ClusterId.TryParse(parsed.GetValue(_cluster)!, out ClusterId cluster) || cluster.IsEmpty)
            throw new UsageException("--cluster needs a cluster id of 22 characters; see 'broker cluster status'.");

        BrokerOptions options = _config.Load(parsed, out _);
        using IObjectStore store = ObjectStores.Open(options, TimeProvider.System, new Random());
        if (!parsed.GetValue(_force) && (await StoreOwnership.ReadAsync(store, stop)).OrThrow() is { } owner
            && !owner.IsTransfer
            && await OwnerWatch.WatchAsync(store, owner, TimeProvider.System, RestoreCommand.WaitPrinter(), stop)
                != OwnerState.Lost)
        {
            throw new IOException(
                $"Cluster {owner.Cluster}, or a successor, is running and writes to {store.Url}. Stop it and repeat "
                + "the command, or pass --force.");
        }

        if (parsed.GetValue(_origin) is { } url)
        {
            using IObjectStore origin = ObjectStores.Open(options, TimeProvider.System, new Random(), url);
            if (origin.Url == store.Url || (await StoreOwnership.ReadAsync(origin, stop)).OrThrow() is null)
                throw new UsageException($"--origin needs another prefix that a cluster has used, not {origin.Url}.");
            if (!parsed.IsDryRun())
                (await StoreOwnership.SetOriginAsync(store, origin.Url, stop)).ThrowIfFailed();
        }

        if (parsed.IsDryRun())
        {
            DryRun.Print(parsed, $"transfer {store.Url} to cluster {cluster}");
            return;
        }

        (await StoreOwnership.TransferAsync(store, cluster, stop)).ThrowIfFailed();
        await OfflineAudit.RecordAsync(new(store), "ClaimRemoteStorage", $"cluster={cluster}", stop);
        parsed.PrintResult(
            new() { ["url"] = store.Url, ["cluster"] = cluster.ToString() },
            $"Transferred {store.Url} to cluster {cluster}.");
    }
}
