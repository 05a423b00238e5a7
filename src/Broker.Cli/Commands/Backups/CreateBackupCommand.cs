using System.CommandLine;
using Broker.Cli.Output;
using Broker.Client;
using Broker.Protocol.Admin.Restoring;

namespace Broker.Cli.Commands.Backups;

/// <summary><c>broker backup create</c>.</summary>
internal sealed class CreateBackupCommand : ClientCommand
{
    private const string Failed = "no backup point was created";

    private readonly Option<string?> _timeout = new("--timeout")
    {
        Description = "How long to wait for a complete point",
        DefaultValueFactory = _ => "5m",
    };

    private readonly Option<OutputFormat> _format = CommonOptions.Format();

    public CreateBackupCommand()
        : base("create", "Write a backup point now, and pin it") => Options.AddAll(_timeout, DryRun.Option(), _format);

    protected override async Task RunAsync(BrokerClient client, ParseResult parsed, CancellationToken token)
    {
        (TimeSpan timeout, OutputFormat format) = (parsed.GetDuration(_timeout)!.Value, parsed.GetValue(_format));
        BackupProgress progress = await StepAsync(null);
        if (parsed.IsDryRun())
        {
            ExitCode = DryRun.Print(parsed, "write a backup point, and pin it");
            return;
        }

        await Deployment.Waiting.UntilAsync(
            async () => (progress = await StepAsync(progress.First)).Problem is { } problem ? [problem] : [],
            timeout, Console.Error, token);
        BackupSummary point = progress.Point ?? throw new IOException(
            $"{Failed} in time: {progress.Problem!.TrimEnd('.')}. See 'broker cluster health', or raise --timeout.");
        if (format == OutputFormat.Json)
        {
            Json.Print(PointText.ToJson(point));
            return;
        }

        PointText.Print(point);
        Console.WriteLine($"It is pinned. To let it expire, run: broker backup unpin --point {point.Number}");

        Task<BackupProgress> StepAsync(long? first) =>
            client.AdminClient.Operations.RunAsync(BackupOperations.Create, new(first), Failed, token);
    }
}
