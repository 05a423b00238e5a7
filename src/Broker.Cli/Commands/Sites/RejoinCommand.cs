using System.CommandLine;
using System.Text.Json.Nodes;
using Broker.Cli.Commands.Backups;
using Broker.Cli.Output;
using Broker.Server;
using Microsoft.Extensions.Logging.Abstractions;

namespace Broker.Cli.Commands.Sites;

/// <summary><c>broker site rejoin</c></summary>
internal sealed class RejoinCommand : SiteCommand
{
    private readonly Option<bool> _yes = new("--yes") { Description = "Delete the data. Without it, only check" };
    private readonly Option<OutputFormat> _format = CommonOptions.Format();

    public RejoinCommand()
        : base("rejoin", "Delete a retired broker's data, so that it becomes a standby; run it on each of its hosts") =>
        Options.AddAll(_yes, DryRun.Option(), _format);

    protected override async Task<int> RunAsync(ParseResult parsed, Context context, CancellationToken token)
    {
        var environment = BrokerEnvironment.Real(TimeProvider.System, new Random(), NullLoggerFactory.Instance);
        (string root, bool erases) = (Path.GetFullPath(context.Options.DataDirectory), parsed.IsConfirmed(_yes));
        bool isRetired = await context.Sites.RejoinAsync(context.Options, environment, erases, token);
        bool deleted = isRetired && erases;
        if (deleted)
            await OfflineAudit.RecordAsync(new(context.Store), "RejoinSite", $"broker={context.Options.Id}", token);

        if (parsed.GetValue(_format) == OutputFormat.Json)
        {
            Json.Print(new JsonObject { ["dataDirectory"] = root, ["retired"] = isRetired, ["deleted"] = deleted });
        }
        else if (!isRetired)
        {
            Console.WriteLine($"Nothing to do: {root} holds no cluster that has retired for good.");
        }
        else if (deleted)
        {
            Console.WriteLine($"Deleted the retired cluster's data in {root}. The broker continues as a standby.");
        }
        else
        {
            Console.WriteLine(
                $"{root} holds a retired cluster, with the only copy of any records that a failover lost. Export them "
                + "with 'broker site rescue'. To delete the data, repeat this command with --yes.");
        }

        return 0;
    }
}
