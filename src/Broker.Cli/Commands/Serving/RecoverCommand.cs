using System.CommandLine;
using System.Text.Json.Nodes;
using Broker.Cli.Commands.Backups;
using Broker.Cli.Output;
using Broker.Model;
using Broker.Server;
using Broker.Server.Configuration;
using Broker.Server.Recovery;
using Broker.Tiering.Backups;
using Broker.Tiering.Restoring;
using Broker.Tiering.Stores;
using Microsoft.Extensions.Logging.Abstractions;

namespace Broker.Cli.Commands.Serving;

/// <summary><c>broker recover</c>: continues a cluster that has permanently lost a majority of its disks.</summary>
internal sealed class RecoverCommand : Command
{
    private static readonly TimeSpan OptionalBackupTimeout = TimeSpan.FromSeconds(20);

    private readonly ConfigOptions _config = new();

    private readonly Option<string> _survivors = new("--survivors")
    {
        Description = "The ids of all brokers that still have their data, such as 1 or 1,2; the same on each",
        Required = true,
    };

    private readonly Option<bool> _accept = new("--accept-data-loss")
    {
        Description = "Give up what only the lost brokers held. Without it, print the plan and change nothing",
    };

    private readonly Option<bool> _withoutBackup = new("--without-backup")
    {
        Description = "Restart the partitions without a surviving replica empty, and do not read the backup",
    };

    private readonly Option<OutputFormat> _format = CommonOptions.Format();

    public RecoverCommand()
        : base("recover", "Recover from the permanent loss of a majority; run it on each stopped survivor")
    {
        _config.AddTo(this);
        Options.Add(_survivors);
        Options.AddAll(_accept, DryRun.Option());
        Options.AddAll(_withoutBackup, _format);
        SetAction(RunAsync);
    }

    private async Task RunAsync(ParseResult parsed, CancellationToken token)
    {
        BrokerId[] survivors = CommonOptions.BrokerIds(parsed.GetRequiredValue(_survivors), _survivors.Name);
        BrokerOptions options = _config.Load(parsed, out _);
        var environment = BrokerEnvironment.Real(TimeProvider.System, new Random(), NullLoggerFactory.Instance);
        using var recovery = ClusterRecovery.Open(options, environment, survivors);
        RecoveryPreview plan = recovery.Preview();
        var lost = new LostPartitions(recovery, options, environment);
        using IObjectStore? store =
            lost.CanUseBackup && !parsed.GetValue(_withoutBackup) ? BucketCommand.Open(options, null) : null;
        if (store is not null)
            await ReadBackupAsync(lost, store, token);

        bool accepted = parsed.IsConfirmed(_accept);
        if (accepted)
            await lost.AcceptAsync(PrintDownload, token);

        List<string> warnings = [.. WarningsOf(plan)];
        if (survivors.Length > 1)
            warnings.Add("This plan is from the local metadata. The recovery uses the newest of any survivor.");
        if (!accepted && lost.MayReplaceLogs)
            warnings.Add("The backup replaces surviving logs that are older, unless you add --without-backup.");
        if (lost.MayBeInBackup && store is null)
            warnings.Add("The backup of the lost partitions expires with its points, unless you pin one.");
        warnings.AddRange(lost.Notes.Select(note => $"{note}."));

        OutputFormat format = parsed.GetValue(_format);
        if (format == OutputFormat.Json)
        {
            Json.Print(new JsonObject
            {
                ["broker"] = options.Id.Value,
                ["accepted"] = accepted,
                ["survivors"] = ToJson(survivors),
                ["lost"] = ToJson(plan.Lost),
                ["newCluster"] = plan.NewCluster.ToString(),
                ["metadataIndex"] = plan.MetadataIndex,
                ["point"] = lost.Point?.Number,
                ["pointTime"] = lost.Point?.Time,
                ["partitions"] = plan.Partitions.Select(each => ToJson(each, lost)).ToJson(),
                ["warnings"] = warnings.ToJson(),
            });
        }
        else
        {
            PrintPlan(plan, options.Id, survivors, lost);
            warnings.ForEach(Console.WriteLine);
            Console.WriteLine();
        }

        PrintNextSteps(format.ProgressWriter(), plan, options, survivors, accepted);
    }

    private static void PrintNextSteps(
        TextWriter output, RecoveryPreview plan, BrokerOptions options, BrokerId[] survivors, bool accepted)
    {
        output.WriteLine(
            !accepted ? "Nothing was changed. To recover, repeat the command with --accept-data-loss."
            : survivors.Length == 1 ? $"Accepted. Start broker {options.Id} to complete the recovery."
            : "Accepted. Run the same command on every other survivor, then start them all to complete the recovery.");
        if (accepted && plan.Lost.Count > 0)
            output.WriteLine($"Then start the lost brokers ({Join(plan.Lost)}) with empty data directories.");
        if (!options.MetadataVoters.Any(voter => survivors.Contains(voter.Id)))
        {
            output.WriteLine(
                "No broker in metadata.voters survives. Before you start the lost brokers, add a survivor to their "
                + $"metadata.voters, such as {options.Id}@{options.PeerAdvertised}, or they bootstrap a new cluster.");
        }
    }

    private static async Task ReadBackupAsync(LostPartitions lost, IObjectStore store, CancellationToken token)
    {
        // With a replica of every partition, the recovery must not depend on the store.
        using var expiry = CancellationTokenSource.CreateLinkedTokenSource(token);
        if (!lost.MayBeInBackup)
            expiry.CancelAfter(OptionalBackupTimeout);
        try
        {
            await lost.PlanAsync(new BackupArchive(store), expiry.Token);
        }
        catch (Exception failure) when (failure is IOException or OperationCanceledException
            && !lost.MayBeInBackup && !token.IsCancellationRequested)
        {
            Console.Error.WriteLine(
                $"warning: the backup cannot be read ({(failure is IOException ? failure.Message : "timed out")}). It "
                + "may be newer than the surviving logs; to use it, fix the store and repeat the command.");
        }
        catch (IOException failure)
        {
            throw new IOException(
                $"Partitions have no surviving replica, and their backup cannot be read: {failure.Message}. Fix the "
                + "store, or add --without-backup to restart them empty.",
                failure);
        }
    }

    private static void PrintDownload(TopicPartition partition, long bytes) =>
        Console.Error.WriteLine($"downloading {partition} from the backup: {ByteText.Of(bytes)}");

    private static void PrintPlan(RecoveryPreview plan, BrokerId self, BrokerId[] survivors, LostPartitions lost)
    {
        string metadata = plan.MetadataIndex > 0 ? $"up to entry {plan.MetadataIndex}" : "none";
        Console.WriteLine($"Recovery plan of broker {self}");
        Console.WriteLine($"  survivors:       {Join(survivors)}");
        Console.WriteLine($"  lost and fenced: {Join(plan.Lost)}");
        Console.WriteLine($"  new cluster id:  {plan.NewCluster}");
        Console.WriteLine($"  local metadata:  {metadata}");
        if (lost.Point is { } point)
            Console.WriteLine($"  backup:          point {point.Number}, taken at {point.Time:u}");
        Console.WriteLine();
        if (plan.Partitions.Count == 0)
            return;

        TextTable.Print(
            ["TOPIC", "REPLICAS", "SURVIVING", "ACTION", "PARTITIONS"],
            plan.Partitions
                .GroupBy(each => (each.Topic, Join(each.Replicas), Join(each.Surviving), ActionFor(each, lost)))
                .Select(string[] (group) =>
                {
                    (string topic, string replicas, string surviving, string action) = group.Key;
                    return [topic, replicas, surviving, action, Ranges(group.Select(each => each.Partition))];
                }));
        Console.WriteLine();
    }

    private static IEnumerable<string> WarningsOf(RecoveryPreview plan)
    {
        yield return "Records, committed offsets and metadata changes that reached no survivor will be lost.";
        if (plan.CopyProblem is { } problem)
            yield return $"{problem}. Metadata changes that no other log or copy has will be lost.";
        foreach (PartitionPreview blocked in plan.Partitions
            .Where(each => Math.Max(1, each.Surviving.Count) < each.MinInSyncReplicas).DistinctBy(each => each.Topic))
        {
            yield return
                $"Topic {blocked.Topic} has min.insync.replicas={blocked.MinInSyncReplicas}: it refuses acks=all until "
                + "the lost brokers are replaced or you lower the setting with 'broker topic alter'.";
        }

        if (plan is { MetadataIndex: > 0, Unlisted.Count: > 0 })
        {
            yield return
                "The local metadata does not list these replicas. Unless another survivor's does, they move to stray/: "
                + string.Join(", ", plan.Unlisted);
        }
    }

    private static JsonObject ToJson(PartitionPreview partition, LostPartitions lost) => new()
    {
        ["topic"] = partition.Topic,
        ["partition"] = partition.Partition,
        ["replicas"] = ToJson(partition.Replicas),
        ["surviving"] = ToJson(partition.Surviving),
        ["source"] = lost.IsInBackup(partition) || lost.IsReplaced(partition) ? "backup"
            : partition.Surviving.Count > 0 ? "survivor"
            : "none",
    };

    private static JsonArray ToJson(IEnumerable<BrokerId> brokers) =>
        brokers.Order().Select(broker => broker.Value).ToJson();

    private static string ActionFor(PartitionPreview partition, LostPartitions lost) => partition.Surviving.Count switch
    {
        _ when lost.IsInBackup(partition) => "LOST: take it from the backup",
        _ when lost.IsReplaced(partition) => "take the newer backup",
        0 => "LOST: restart empty",
        1 => "keep the surviving log",
        _ => "keep the most recent log",
    };

    private static string Join(IReadOnlyList<BrokerId> brokers) =>
        brokers.Count == 0 ? "none" : string.Join(',', brokers.Order());

    private static string Ranges(IEnumerable<int> ascending) => string.Join(',', ascending
        .Index()
        .GroupBy(each => each.Item - each.Index, each => each.Item)
        .Select(run => run.Count() == 1 ? $"{run.First()}" : $"{run.First()}-{run.Last()}"));
}
