using System.CommandLine;
using Broker.Cli.Output;
using Broker.Model;
using Broker.Server;
using Broker.Server.Configuration;
using Broker.Server.Recovery;
using Microsoft.Extensions.Logging.Abstractions;

namespace Broker.Cli.Commands.Serving;

/// <summary><c>broker recover</c>: continues a cluster that has permanently lost a majority of its disks.</summary>
internal sealed class RecoverCommand : Command
{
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

    public RecoverCommand()
        : base("recover", "Recover from the permanent loss of a majority; run it on each stopped survivor")
    {
        _config.AddTo(this);
        Options.Add(_survivors);
        Options.Add(_accept);
        SetAction(RunAsync);
    }

    private async Task RunAsync(ParseResult parsed, CancellationToken token)
    {
        BrokerId[] survivors = CommonOptions.BrokerIds(parsed.GetRequiredValue(_survivors), _survivors.Name);
        BrokerOptions options = _config.Load(parsed, out _);
        var environment = BrokerEnvironment.Real(TimeProvider.System, new Random(), NullLoggerFactory.Instance);
        using var recovery = ClusterRecovery.Open(options, environment, survivors);
        RecoveryPreview plan = recovery.Preview();
        bool accepted = parsed.GetValue(_accept);
        if (accepted)
            await recovery.AcceptAsync(token);

        PrintPlan(plan, options.Id, survivors);
        PrintWarnings(plan);
        Console.WriteLine();
        Console.WriteLine(
            !accepted ? "Nothing was changed. To recover, repeat the command with --accept-data-loss."
            : survivors.Length == 1 ? $"Accepted. Start broker {options.Id} to complete the recovery."
            : "Accepted. Run the same command on every other survivor, then start them all to complete the recovery.");
        if (accepted && plan.Lost.Count > 0)
            Console.WriteLine($"Then start the lost brokers ({Join(plan.Lost)}) with empty data directories.");
    }

    private static void PrintPlan(RecoveryPreview plan, BrokerId self, BrokerId[] survivors)
    {
        string metadata = plan.MetadataIndex > 0 ? $"up to entry {plan.MetadataIndex}" : "none";
        Console.WriteLine($"Recovery plan of broker {self}");
        Console.WriteLine($"  survivors:       {Join(survivors)}");
        Console.WriteLine($"  lost and fenced: {Join(plan.Lost)}");
        Console.WriteLine($"  new cluster id:  {plan.NewCluster}");
        Console.WriteLine($"  local metadata:  {metadata}");
        Console.WriteLine();
        if (plan.Partitions.Count == 0)
            return;

        TextTable.Print(
            ["TOPIC", "REPLICAS", "SURVIVING", "ACTION", "PARTITIONS"],
            plan.Partitions
                .GroupBy(each => (each.Topic, Join(each.Replicas), Join(each.Surviving), ActionFor(each)))
                .Select(string[] (group) =>
                {
                    (string topic, string replicas, string surviving, string action) = group.Key;
                    return [topic, replicas, surviving, action, Ranges(group.Select(each => each.Partition))];
                }));
        Console.WriteLine();
    }

    private static void PrintWarnings(RecoveryPreview plan)
    {
        Console.WriteLine("Records, committed offsets and metadata changes that reached no survivor will be lost.");
        foreach (PartitionPreview blocked in plan.Partitions
            .Where(each => Math.Max(1, each.Surviving.Count) < each.MinInSyncReplicas).DistinctBy(each => each.Topic))
        {
            Console.WriteLine(
                $"Topic {blocked.Topic} has min.insync.replicas={blocked.MinInSyncReplicas}: it refuses acks=all until "
                + "the lost brokers are replaced or you lower the setting with 'broker topic alter'.");
        }

        if (plan is { MetadataIndex: > 0, Unlisted.Count: > 0 })
        {
            Console.WriteLine(
                "The local metadata does not list these replicas. Unless another survivor's does, they move to stray/: "
                + string.Join(", ", plan.Unlisted));
        }
    }

    private static string ActionFor(PartitionPreview partition) => partition.Surviving.Count switch
    {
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
