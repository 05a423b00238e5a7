using System.CommandLine;
using System.Diagnostics;
using System.Text.Json.Nodes;
using Broker.Cli.Output;
using Broker.Metadata;
using Broker.Model;
using Broker.Tiering.Backups;
using Broker.Tiering.Restoring;
using Broker.Tiering.Retaining;
using Broker.Tiering.Stores;

namespace Broker.Cli.Commands.Backups;

/// <summary><c>broker restore</c>: writes the data directory of one broker of a new cluster from a backup.</summary>
internal sealed class RestoreCommand : BucketCommand
{
    private static readonly TimeSpan ProgressInterval = TimeSpan.FromSeconds(2);
    private static readonly TimeSpan WaitInterval = TimeSpan.FromSeconds(15);

    private readonly Option<string> _brokers = new("--brokers")
    {
        Description = "The ids of all new brokers, such as 1,2,3,4; the same on each. Default: the metadata voters",
    };

    private readonly Option<bool> _yes = new("--yes")
    {
        Description = "Restore. Without it, print the plan and change nothing",
    };

    private readonly Option<bool> _force = new("--force")
    {
        Description = "Take the prefix at once, even from a running cluster, or abandon another unfinished restore",
    };

    private readonly Option<bool> _acceptLoss = new("--accept-data-loss")
    {
        Description = "Restore a point that has lost objects, or is partial",
    };

    private readonly Option<bool> _ifNeeded = new("--if-needed")
    {
        Description = "Succeed without a restore if the data directory has a cluster, or the restored cluster runs",
    };

    private readonly Option<bool> _verifyTiered = new("--verify-tiered")
    {
        Description = "Also download all tiered objects to find the corrupt ones; the first broker is enough",
    };

    public RestoreCommand()
        : base("restore", "Restore a lost cluster from its bucket; run it on each new broker before the first start")
    {
        Options.Add(_brokers);
        Options.AddAll(_yes, DryRun.Option());
        Options.Add(_force);
        Options.Add(_ifNeeded);
        Options.Add(_acceptLoss);
        Options.Add(_verifyTiered);
    }

    /// <summary>Prints the progress of an <see cref="OwnerWatch"/>.</summary>
    public static Action<TimeSpan> WaitPrinter()
    {
        TimeSpan printed = TimeSpan.MaxValue;
        return left =>
        {
            if (left + WaitInterval > printed)
                return;
            printed = left;
            Console.Error.WriteLine(
                $"waiting {Math.Ceiling(left.TotalSeconds)} s to be sure that the old cluster is lost");
        };
    }

    protected override async Task<int> RunAsync(ParseResult parsed, Bucket bucket, CancellationToken token)
    {
        var request = new RestoreRequest
        {
            Point = bucket.Point,
            Brokers = parsed.GetValue(_brokers) is { } ids ? CommonOptions.BrokerIds(ids, _brokers.Name) : [],
            Force = parsed.GetValue(_force),
            AcceptsLoss = parsed.GetValue(_acceptLoss),
            VerifiesTiered = parsed.GetValue(_verifyTiered),
        };
        BrokerId self = bucket.Options.Id;
        using IObjectStore store = Open(bucket.Options, null);
        (string? why, StoreClaim? lost) = parsed.GetValue(_ifNeeded)
            ? await RestoreNeed.WhyNotAsync(bucket.Options, bucket.Environment, store, WaitPrinter(), token)
            : default;
        if (why is not null)
        {
            parsed.PrintResult(
                new JsonObject { ["broker"] = self.Value, ["skippedBecause"] = why },
                $"Nothing to restore: {why}.");
            return 0;
        }

        ClusterRestore restore = await ClusterRestore.PlanAsync(
            bucket.Options, bucket.Environment, store, bucket.Archive.Store, request with { LostOwner = lost }, token);
        parsed.Print(new(null, () => PrintPlan(restore, self, store.Url)));
        if (parsed.IsDryRun() && !restore.IsComplete)
            restore.Validate();
        if (parsed.IsConfirmed(_yes))
        {
            try
            {
                await restore.RunAsync(ProgressPrinter(), WaitPrinter(), token);
            }
            catch (OperationCanceledException) when (token.IsCancellationRequested)
            {
                Console.Error.WriteLine("The restore was interrupted. Repeat the command to continue it.");
                throw;
            }

            string detail = $"point={restore.Plan.Point.Number} broker={self} cluster={restore.Plan.Record.Cluster}";
            await OfflineAudit.RecordAsync(new(store), "RestoreCluster", detail, token);
        }

        parsed.Print(new(ToJson(restore, self), () => PrintOutcome(restore, self)));
        return 0;
    }

    private static void PrintOutcome(ClusterRestore restore, BrokerId self)
    {
        if (restore.IsComplete)
        {
            foreach (RestoreLoss loss in restore.Losses)
                Console.WriteLine($"Warning: {loss.Describe(restore.Plan.Original)}.");
            if (restore.IsHistoryUnchecked)
                Console.WriteLine("Warning: not all tiered objects were checked. Health will report the lost ones.");
            Console.WriteLine(
                $"Broker {self} is restored from point {restore.Plan.Point.Number} as a part of cluster "
                + $"{restore.Plan.Record.Cluster}. Start the brokers once all of them are restored.");
        }
        else
        {
            if (restore.Objection is { } objection)
                Console.WriteLine($"Warning: {objection}");
            Console.WriteLine("Nothing was changed. To restore, repeat the command with --yes on each broker.");
        }
    }

    private static Action<RestoreProgress> ProgressPrinter()
    {
        var sinceLast = Stopwatch.StartNew();
        return progress =>
        {
            if (sinceLast.Elapsed < ProgressInterval && progress.Replicas < progress.TotalReplicas)
                return;
            sinceLast.Restart();
            Console.Error.WriteLine(
                $"restored {progress.Replicas} of {progress.TotalReplicas} replicas, "
                + $"{ByteText.Of(progress.Bytes)} of {ByteText.Of(progress.TotalBytes)}");
        };
    }

    private static void PrintPlan(ClusterRestore restore, BrokerId self, string url)
    {
        RestorePlan plan = restore.Plan;
        Print(plan.Point, plan.Original);
        Console.WriteLine();
        Console.WriteLine($"Restore plan of broker {self}");
        Console.WriteLine($"  brokers:           {string.Join(',', plan.Record.Brokers)}");
        Console.WriteLine($"  metadata voters:   {string.Join(',', plan.Record.Voters)}");
        long untiered = UntieredBytes(plan, self);
        Console.WriteLine($"  download:          {ByteText.Of(restore.Bytes)} before the broker can start");
        Console.WriteLine($"    untiered topics: {ByteText.Of(untiered)}, their whole history");
        Console.WriteLine($"    tiered topics:   {ByteText.Of(restore.Bytes - untiered)}, only what is not tiered yet");
        Console.WriteLine(plan.Record.Source.Length == 0
            ? $"  store:             takes over {url}; the old cluster can no longer write there"
            : $"  store:             writes to {url}; copies tiered history from {plan.Record.Source}");
        if (restore.Superseded is [_, ..] newer)
            Console.WriteLine($"  newer points:      {SupersededPoints.Describe(newer)}");
        if (plan.RetentionExtension is { } extension)
        {
            Console.WriteLine(
                $"  retention:         extended by {extension.TotalHours:F1} hours, until you remove "
                + "log.retention.extension.ms");
        }

        if (plan.Inherited is { } inherited)
            Console.WriteLine($"  kept settings:     {inherited}; this configuration would delete more");
        else if (!plan.KnowsOldSettings)
            Console.WriteLine("  static settings:   not in this backup; check that log.retention.ms is as before");
        if (plan.DroppedSetting is { } dropped)
            Console.WriteLine($"  retired settings:  {dropped}; this needs --accept-data-loss");
        if (restore.Owner is { } owner)
        {
            Console.WriteLine(
                $"  old cluster:       last claimed the store at {Text(owner.Renewed)}; unless forced, the restore "
                + $"watches it for {OwnerWatch.Silence.TotalMinutes} minutes");
        }

        Console.WriteLine();
        TextTable.Print(
            ["TOPIC", "PARTITIONS", "REPLICAS", "MIN.INSYNC", "HISTORY", "DOWNLOAD"],
            TopicsOf(plan, self).Select(string[] (each) =>
            [
                each.New.Name,
                $"{each.New.Partitions.Count}",
                Change($"{FactorOf(each.Old)}", $"{FactorOf(each.New)}"),
                Change(MinInSyncOf(each.Old) ?? "default", MinInSyncOf(each.New) ?? "default"),
                each.New.Settings.IsTiered ? "read from the bucket" : "downloaded first",
                ByteText.Of(each.Bytes),
            ]));
        Console.WriteLine();
        Console.WriteLine($"What was written after {Text(plan.Point.Time)} may be missing.");
        if (plan.Point.LastComplete is { } complete)
        {
            Console.WriteLine(
                "The partitions without a leader are older than the rest, so this point needs --accept-data-loss. To "
                + $"restore all topics to one earlier moment instead, add --point {complete}.");
        }

        static string Change(string before, string after) => before == after ? after : $"{after} (was {before})";
    }

    private static JsonObject ToJson(ClusterRestore restore, BrokerId self) => new()
    {
        ["point"] = ToJson(restore.Plan.Point, restore.Plan.Original),
        ["broker"] = self.Value,
        ["isRestored"] = restore.IsComplete,
        ["cluster"] = restore.IsNew ? null : restore.Plan.Record.Cluster.ToString(),
        ["brokers"] = restore.Plan.Record.Brokers.Select(id => id.Value).ToJson(),
        ["voters"] = restore.Plan.Record.Voters.Select(id => id.Value).ToJson(),
        ["downloadBytes"] = restore.Bytes,
        ["untieredDownloadBytes"] = UntieredBytes(restore.Plan, self),
        ["ownerLastSeen"] = restore.Owner?.Renewed,
        ["needsForce"] = restore.IsComplete ? null : restore.Objection,
        ["retentionExtensionMs"] = (long?)restore.Plan.RetentionExtension?.TotalMilliseconds,
        ["inheritedSettings"] = restore.Plan.Inherited,
        ["pinnedPoints"] = restore.Superseded.Select(JsonNode (number) => number).ToJson(),
        ["isHistoryUnchecked"] = restore.IsHistoryUnchecked,
        ["losses"] = restore.Losses.Select(loss => new JsonObject
        {
            ["topic"] = CarriedCuts.NameOf(restore.Plan.Original, loss.Partition).Topic,
            ["partition"] = loss.Partition.Index,
            ["kind"] = loss.Kind.ToString().ToLowerInvariant(),
            ["firstOffset"] = loss.First.Value,
            ["nextOffset"] = loss.Next.Value,
            ["objects"] = loss.Keys.ToJson(),
            ["message"] = loss.Describe(restore.Plan.Original),
        }).ToJson(),
        ["topics"] = TopicsOf(restore.Plan, self).Select(each => new JsonObject
        {
            ["name"] = each.New.Name,
            ["partitions"] = each.New.Partitions.Count,
            ["replicationFactor"] = FactorOf(each.New),
            ["formerReplicationFactor"] = FactorOf(each.Old),
            ["minInSyncReplicas"] = MinInSyncOf(each.New),
            ["isTiered"] = each.New.Settings.IsTiered,
            ["downloadBytes"] = each.Bytes,
        }).ToJson(),
    };

    private static IEnumerable<(TopicImage Old, TopicImage New, long Bytes)> TopicsOf(RestorePlan plan, BrokerId self)
    {
        var bytes = plan.ReplicasOn(self).ToLookup(each => each.Topic.Name, each => plan.BytesOf(each.Id));
        return plan.Image.Topics.Values.Select(
            topic => (plan.Original.Topics[topic.Name], topic, bytes[topic.Name].Sum()));
    }

    private static long UntieredBytes(RestorePlan plan, BrokerId self) =>
        TopicsOf(plan, self).Where(each => !each.New.Settings.IsTiered).Sum(each => each.Bytes);

    private static int FactorOf(TopicImage topic) => topic.Partitions.Min(partition => partition.Target.Length);

    private static string? MinInSyncOf(TopicImage topic) =>
        topic.Configs.GetValueOrDefault(TopicConfigTable.MinInSyncReplicas);
}
