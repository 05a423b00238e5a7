using System.CommandLine;
using System.Text.Json.Nodes;
using Broker.Cli.Commands.Backups;
using Broker.Cli.Output;
using Broker.Metadata;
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
    private readonly ConfigOptions _config = new();

    private readonly Option<string> _lost = new("--lost")
    {
        Description = "The ids of the brokers that do not respond, and whose data is given up, such as 2,3",
    };

    private readonly Option<string> _survivors = new("--survivors")
    {
        Description = "The ids of all brokers that still have their data, such as 1 or 1,4; all others are lost",
    };

    private readonly Option<bool> _accept = new("--accept-data-loss")
    {
        Description = "Give up what only the lost brokers held. Without it, print the plan and change nothing",
    };

    private readonly Option<string> _hash = new("--plan-hash")
    {
        Description = "Refuse unless the plan still has this hash",
    };

    private readonly Option<bool> _withoutBackup = new("--without-backup")
    {
        Description = "Restart the partitions without a surviving replica empty, and do not read the backup",
    };

    private readonly Option<bool> _freeze = new("--freeze")
    {
        Description = "Only make this stopped broker wait for the recovery when it starts, without serving or voting",
    };

    private readonly Option<bool> _cancel = new("--cancel")
    {
        Description = "Make the frozen survivors serve their old cluster again",
    };

    public RecoverCommand()
        : base("recover", "Recover from the permanent loss of a majority; start the survivors, and run it on one")
    {
        _config.AddTo(this);
        Options.AddAll(_lost, _survivors);
        Options.AddAll(_accept, _hash);
        Options.AddAll(DryRun.Option(), _withoutBackup);
        Options.AddAll(_freeze, _cancel);
        Options.Add(CommonOptions.Format());
        SetAction(RunAsync);
    }

    private async Task RunAsync(ParseResult parsed, CancellationToken token)
    {
        var roll = new BrokerRoll { Lost = IdsOf(_lost) ?? [], Survivors = IdsOf(_survivors) };
        (bool freezes, bool cancels) = (parsed.GetValue(_freeze), parsed.GetValue(_cancel));
        if ((freezes && cancels) || ((freezes || cancels) && (parsed.GetValue(_accept) || parsed.IsDryRun())))
            throw new UsageException("--freeze and --cancel exclude each other, --accept-data-loss and --dry-run");

        BrokerOptions options = _config.Load(parsed, out _);
        bool hasBackup = options is { RemoteStorage.IsEnabled: true, Backup.IsEnabled: true };
        using IObjectStore? store =
            hasBackup && !parsed.GetValue(_withoutBackup) ? BucketCommand.Open(options, null) : null;
        using var recovery = new ClusterRecovery(
            options, BrokerEnvironment.Real(TimeProvider.System, new Random(), NullLoggerFactory.Instance))
        {
            Backup = store is null ? null : new RecoveryBackup(new BackupArchive(store)),
            Progress = Console.Error.WriteLine,
        };
        if (freezes)
        {
            await recovery.FreezeStoppedAsync(token);
            parsed.PrintResult(
                new JsonObject { ["frozen"] = ToJson([options.Id]) },
                $"Broker {options.Id} is frozen. Start it, and it waits for 'broker recover'.");
            return;
        }

        if (cancels)
        {
            BrokerId[] resumed = await recovery.CancelAsync(token);
            parsed.PrintResult(
                new() { ["resumed"] = ToJson(resumed) },
                resumed is [] ? "No running broker is frozen." : $"Resumed brokers: {Join(resumed)}.");
            return;
        }

        RecoveryProposal plan = await recovery.PlanAsync(roll, token);
        List<string> warnings = [.. plan.Warnings, .. recovery.Notes];
        if (plan.NeedsBackup && hasBackup && store is null)
            warnings.Add("The backup of the lost partitions expires with its points, unless you pin one.");
        if (plan.Metadata is { } metadata)
            parsed.Print(new(null, () => PrintPlan(plan, metadata, warnings)));
        if (parsed.GetValue(_hash) is { } hash && hash != plan.Hash && !plan.IsConfirmed)
        {
            throw new RefusedByClusterException(
                $"Nothing was changed, because the plan now has the hash {plan.Hash}, not {hash}. Read it again.");
        }

        bool accepted = parsed.IsConfirmed(_accept);
        if (accepted)
            await recovery.ConfirmAsync(plan, token);
        if (recovery.HasPinned)
            await OfflineAudit.RecordAsync(new(store!), "PinBackup", $"point={plan.Point!.Number}", token);

        string[] notes = [.. recovery.Notes.Except(warnings)];
        parsed.PrintResult(ToJson(plan, options.Id, accepted, [.. warnings, .. notes]), [.. notes]);
        foreach (string step in NextSteps(plan, recovery, options.Id, accepted))
            parsed.GetFormat().ProgressWriter().WriteLine(step);

        BrokerId[]? IdsOf(Option<string> option) =>
            parsed.GetValue(option) is { } text ? CommonOptions.BrokerIds(text, option.Name) : null;
    }

    private static IEnumerable<string> NextSteps(
        RecoveryProposal plan, ClusterRecovery recovery, BrokerId self, bool accepted)
    {
        string recovered = $"cluster {plan.Request.Cluster}, from brokers {Join(plan.Request.Survivors)}";
        yield return
            accepted && recovery.IsStopped ? $"Accepted. Start broker {self} to complete the recovery."
            : plan.Metadata is null ? $"An earlier command has recovered {recovered}. Nothing needs another recovery."
            : accepted ? $"Recovered as {recovered}. It serves clients."
            : plan.IsConfirmed ? "This recovery has begun. To finish it, repeat the command with --accept-data-loss."
            : $"Nothing was changed. To recover, repeat the command with --accept-data-loss --plan-hash {plan.Hash}";
        if (accepted && plan.Lost.Except(plan.Empty).ToArray() is [_, ..] stopped)
            yield return $"Then start the lost brokers ({Join(stopped)}) with empty data directories.";
        if (recovery.HasPinned)
        {
            yield return $"Backup point {plan.Point!.Number} is pinned. When you no longer need it, run 'broker backup "
                + $"unpin --point {plan.Point.Number}'.";
        }
    }

    private static void PrintPlan(RecoveryProposal plan, MetadataChoice metadata, List<string> warnings)
    {
        long index = metadata.Metadata.Image.Index;
        Console.WriteLine($"Recovery plan {plan.Hash}");
        Console.WriteLine($"  survivors:       {Join(plan.Request.Survivors)}");
        Console.WriteLine($"  lost and fenced: {Join(plan.Lost)}");
        if (plan.Empty.Count > 0)
            Console.WriteLine($"  running empty:   {Join(plan.Empty)}");
        Console.WriteLine($"  new cluster id:  {plan.Request.Cluster}");
        Console.WriteLine($"  metadata:        of broker {metadata.Broker}, up to entry {index}");
        if (plan.Point is { } point)
            Console.WriteLine($"  backup:          point {point.Number}, taken at {point.Time:u}");
        Console.WriteLine();
        if (plan.Partitions.Count > 0)
        {
            TextTable.Print(
                ["TOPIC", "REPLICAS", "SURVIVING", "ACTION", "PARTITIONS"],
                plan.Partitions
                    .GroupBy(each => (each.Topic, Join(each.Replicas), Join(each.Surviving), ActionFor(each)))
                    .Select(string[] (group) =>
                    {
                        (string topic, string replicas, string surviving, string action) = group.Key;
                        return [topic, replicas, surviving, action, Ranges(group.Select(each => each.Id.Index))];
                    }));
            Console.WriteLine();
        }

        warnings.ForEach(Console.WriteLine);
        Console.WriteLine();
    }

    private static JsonObject ToJson(RecoveryProposal plan, BrokerId self, bool accepted, string[] warnings) => new()
    {
        ["broker"] = self.Value,
        ["accepted"] = accepted,
        ["planHash"] = plan.Metadata is null ? null : plan.Hash,
        ["survivors"] = ToJson(plan.Request.Survivors),
        ["lost"] = ToJson(plan.Lost),
        ["newCluster"] = plan.Request.Cluster.ToString(),
        ["metadataIndex"] = plan.Metadata?.Metadata.Image.Index,
        ["point"] = plan.Point?.Number,
        ["pointTime"] = plan.Point?.Time,
        ["partitions"] = plan.Partitions.Select(ToJson).ToJson(),
        ["warnings"] = warnings.ToJson(),
    };

    private static JsonObject ToJson(ProposedPartition partition) => new()
    {
        ["topic"] = partition.Topic,
        ["partition"] = partition.Id.Index,
        ["replicas"] = ToJson(partition.Replicas),
        ["surviving"] = ToJson(partition.Surviving),
        ["source"] = partition.Source switch
        {
            PartitionSource.Survivor => "survivor",
            PartitionSource.None => "none",
            _ => "backup",
        },
    };

    private static JsonArray ToJson(IEnumerable<BrokerId> brokers) =>
        brokers.Order().Select(broker => broker.Value).ToJson();

    private static string ActionFor(ProposedPartition partition) => partition.Source switch
    {
        PartitionSource.Backup => "LOST: take it from the backup",
        PartitionSource.NewerBackup => "take the newer backup",
        PartitionSource.None => "LOST: restart empty",
        _ => partition.Surviving.Count == 1 ? "keep the surviving log" : "keep the most recent log",
    };

    private static string Join(IReadOnlyList<BrokerId> brokers) =>
        brokers.Count == 0 ? "none" : string.Join(',', brokers.Order());

    private static string Ranges(IEnumerable<int> ascending) => string.Join(',', ascending
        .Index()
        .GroupBy(each => each.Item - each.Index, each => each.Item)
        .Select(run => run.Count() == 1 ? $"{run.First()}" : $"{run.First()}-{run.Last()}"));
}
