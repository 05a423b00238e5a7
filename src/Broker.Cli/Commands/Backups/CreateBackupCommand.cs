using System.CommandLine;
using Broker.Cli.Output;
using Broker.Client;
using Broker.Protocol.Admin.Restoring;

namespace Broker.Cli.Commands.Backups;

/// <summary><c>broker backup create</c>.</summary>
internal sealed class CreateBackupCommand : ResultCommand
{
    private const string Failed = "no backup point was created";

    private readonly Option<string?> _timeout = new("--timeout")
    {
        Description = "How long to wait for a complete point",
        DefaultValueFactory = _ => "5m",
    };

    public CreateBackupCommand()
        : base("create", "Write a backup point now, and pin it") => Options.AddAll(_timeout, DryRun.Option());

    protected override async Task<Result?> ExecuteAsync(
        BrokerClient client, ParseResult parsed, CancellationToken token)
    {
        TimeSpan timeout = parsed.GetDuration(_timeout)!.Value;
        BackupProgress progress = await StepAsync(null);
        if (parsed.IsDryRun())
        {
            ExitCode = DryRun.Print(parsed, "write a backup point, and pin it");
            return null;
        }

        await Waiting.UntilAsync(
            async () => (progress = await StepAsync(progress.First)).Problem is { } problem ? [problem] : [],
            timeout, Console.Error.WriteLine, TimeProvider.System, token);
        BackupSummary point = progress.Point ?? throw new IOException(
            $"{Failed} in time: {progress.Problem!.TrimEnd('.')}. See 'broker cluster health', or raise --timeout.");
        return new(
            PointText.ToJson(point),
            new Block(() => PointText.Print(point)),
            $"It is pinned. To let it expire, run: broker backup unpin --point {point.Number}");

        Task<BackupProgress> StepAsync(long? first) =>
            client.AdminClient.Operations.RunAsync(BackupOperations.Create, new(first), Failed, token);
    }
}
