using System.CommandLine;
using Broker.Cli.Commands.Serving;
using Broker.Tiering.Backups;
using Broker.Tiering.Stores;

namespace Broker.Cli.Commands.Backups;

/// <summary>
/// A command on backup points that calls the cluster or, given a broker's configuration, opens the store itself.
/// </summary>
internal abstract class PointsCommand : ClientCommand
{
    protected PointsCommand(string name, string description)
        : base(name, $"{description}. With --config, it uses the store and needs no running cluster") =>
        Bucket.AddTo(this);

    protected BucketOptions Bucket { get; } = new();

    protected abstract Task RunAsync(BackupArchive archive, ParseResult parsed, CancellationToken token);

    protected override async Task<int> ConnectAndRunAsync(ParseResult parsed, CancellationToken token)
    {
        string? url = parsed.GetValue(Bucket.From);
        bool namesStore = url is not null || Bucket.Config.IsGiven(parsed);
        if (namesStore && NamesCluster(parsed))
            throw new UsageException("name either the cluster (--profile, -b) or the store (--config, --set, --from)");
        if (!namesStore && (NamesCluster(parsed) || !ConfigOptions.IsInEnvironment))
            return await base.ConnectAndRunAsync(parsed, token);

        _ = Bucket.PointOf(parsed);
        using IObjectStore store = BucketCommand.Open(Bucket.Config.Load(parsed, out _), url);
        await RunAsync(new BackupArchive(store), parsed, token);
        return ExitCode;
    }
}
