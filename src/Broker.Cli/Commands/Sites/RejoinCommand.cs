using System.CommandLine;
using Broker.Cli.Commands.Backups;
using Broker.Tiering.Sites;

namespace Broker.Cli.Commands.Sites;

/// <summary><c>broker site rejoin</c></summary>
internal sealed class RejoinCommand : SiteCommand
{
    private readonly Option<bool> _yes = new("--yes") { Description = "Delete the data. Without it, only check" };

    private readonly Option<bool> _acceptLoss = new("--accept-data-loss")
    {
        Description = "Also delete records that are not in the backup; export them with 'broker site rescue' first",
    };

    public RejoinCommand()
        : base("rejoin", "Delete a retired broker's data, so that it becomes a standby; run it on each of its hosts") =>
        Options.AddAll(_yes, _acceptLoss, DryRun.Option(), CommonOptions.Format());

    protected override async Task<int> RunAsync(ParseResult parsed, Context context, CancellationToken token)
    {
        (SiteDirectory directory, bool acceptsLoss) = (context.Directory, parsed.GetValue(_acceptLoss));
        var rejoin = new SiteRejoin(context.Store, directory, TimeProvider.System)
        {
            Waiting = context.Sites.Waiting,
        };
        Comparison? found = parsed.IsConfirmed(_yes) ? null : await rejoin.CheckAsync(token);
        bool deleted = parsed.IsConfirmed(_yes) && await rejoin.EraseAsync(acceptsLoss, token);
        if (deleted)
        {
            string detail = $"broker={context.Options.Id}{(acceptsLoss ? " acceptDataLoss=true" : "")}";
            await OfflineAudit.RecordAsync(new(context.Store), "RejoinSite", detail, token);
        }

        parsed.PrintResult(
            new()
            {
                ["dataDirectory"] = directory.Root,
                ["retired"] = deleted || found is not null,
                ["deleted"] = deleted,
                ["recordsNotInBackup"] = found?.Records,
                ["problem"] = found is { HasFoundAll: false } ? found.Summary : null,
            },
            deleted ? $"Deleted the retired cluster's data in {directory.Root}. The broker continues as a standby."
            : found is null ? $"Nothing to do: {directory.Root} holds no cluster that has retired for good."
            : $"{directory.Root} holds a retired cluster, and {found.Summary}. "
                + (found.HasFoundAll ? "To delete the data, repeat this command with --yes." : $"{found.Remedy}."));
        return 0;
    }
}
