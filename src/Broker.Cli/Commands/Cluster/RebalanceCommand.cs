using System.CommandLine;
using Broker.Cli.Output;
using Broker.Client;
using Broker.Client.Moving;
using Broker.Model;
using Broker.Protocol;

namespace Broker.Cli.Commands.Cluster;

/// <summary>
/// <c>broker cluster rebalance</c>: makes one plan, and has so many partitions at a time moved until it is done. Ended
/// before that, it may be begun again: what moves goes on by itself, and the next plan counts it where it goes.
/// </summary>
internal sealed class RebalanceCommand : ClientCommand
{
    private readonly Option<bool> _plan =
        new("--plan", "--dry-run") { Description = "Print the plan and change nothing" };

    private readonly Watching _watch;

    private readonly Option<int> _concurrent = new("--concurrent")
    {
        Description = "The number of partitions to move at a time",
        DefaultValueFactory = _ => 8,
    };

    private readonly Option<bool> _includePinned = new("--include-pinned")
    {
        Description = "Also move the partitions that were placed manually; they stay pinned",
    };

    private readonly Option<OutputFormat> _format = CommonOptions.Format();

    public RebalanceCommand()
        : base("rebalance", "Spread replicas across racks, and balance replicas, bytes and leaders across brokers")
    {
        Options.Add(_plan);
        _watch = AddWatch("With --plan, refresh every second until nothing is left to move. "
            + "Without --plan, progress is always printed");
        Options.Add(_concurrent);
        Options.Add(_includePinned);
        Options.Add(_format);
    }

    protected override async Task RunAsync(BrokerClient client, ParseResult parsed, CancellationToken token)
    {
        OutputFormat format = parsed.GetValue(_format);
        int concurrent = parsed.GetValue(_concurrent);
        if (concurrent < 1)
            throw new UsageException($"--concurrent {concurrent}: must be at least 1");

        if (await HiddenTopics.FindAsync(client, "no balanced plan can be made", token) is { } hidden)
            throw new IOException(hidden);

        if (parsed.GetValue(_plan))
            await _watch.ShowAsync(ShowPlanAsync, parsed, token);
        else
            await CarryOutAsync(client, await PlanAsync(), concurrent, format, token);

        async Task<bool> ShowPlanAsync()
        {
            RebalanceReport report = await PlanAsync();
            report.Print(format);
            return report.Plan.Moves.Count == 0;
        }

        async Task<RebalanceReport> PlanAsync()
        {
            ClusterLayout layout = await ReadAsync(client, token);
            if (parsed.GetValue(_includePinned))
                layout = layout with { Pinned = new HashSet<TopicPartition>() };
            return new RebalanceReport(RebalancePlan.Make(layout), layout);
        }
    }

    private static async Task<ClusterLayout> ReadAsync(BrokerClient client, CancellationToken token)
    {
        ClusterLayout layout = await ClusterLayout.ReadAsync(client, token);
        return layout.Gone.Count == 0 ? layout : throw new UsageException(
            $"broker {string.Join(", ", layout.Gone)} has replicas but is unreachable, so nothing was moved: start it, "
            + $"wait until they are rebuilt, or move them (broker cluster decommission {layout.Gone[0]})");
    }

    private static async Task CarryOutAsync(
        BrokerClient client, RebalanceReport report, int concurrent, OutputFormat format, CancellationToken token)
    {
        var waiting = new Queue<ReplicaMove>(report.Plan.Moves);
        List<ReplicaMove> moving = [], undone = [];
        int told = -1;
        while (waiting.Count + moving.Count > 0)
        {
            while (moving.Count < concurrent && waiting.TryDequeue(out ReplicaMove? move))
            {
                if (await TryMoveAsync(client, move, token))
                    moving.Add(move);
                else
                    report.OutdatedMoves++;
            }

            IReadOnlyList<ReassignmentDescription> open = await client.Admin.ListReassignmentsAsync(token);
            ReplicaMove[] ended =
                [.. moving.ExceptBy(open.Select(at => (at.Topic, at.Partition)), at => (at.Topic, at.Partition))];
            moving.RemoveAll(ended.Contains);
            foreach (IGrouping<string, ReplicaMove> ofTopic in ended.GroupBy(move => move.Topic))
                undone.AddRange(await FindUndoneAsync(client, ofTopic, token));

            int left = waiting.Count + moving.Count;
            if (left != told && left > 0)
                report.Tell(told = left, format);
            if (moving.Count > 0)
                await Task.Delay(ReassignmentWait.Pause, token);
        }

        if (undone is [var first, ..])
        {
            throw new IOException($"{undone.Count} of {report.Plan.Moves.Count} moves were reverted, cancelled or "
                + $"replaced, such as that of {first.Topic}/{first.Partition}; check broker cluster health, and run "
                + "this command again");
        }

        report.Tell(0, format);
    }

    private static async Task<IEnumerable<ReplicaMove>> FindUndoneAsync(
        BrokerClient client, IGrouping<string, ReplicaMove> ended, CancellationToken token)
    {
        Dictionary<int, ReplicaMove> moves = ended.ToDictionary(move => move.Partition);
        try
        {
            return (await ReassignmentWait.FindUndoneAsync(client, ended.Key, IsUndone, token))
                .Select(partition => moves[partition.Index]);
        }
        catch (RequestException deleted) when (deleted.Code == ErrorCode.UnknownTopicOrPartition)
        {
            return [];
        }

        bool IsUndone(PartitionDescription partition) => moves.TryGetValue(partition.Index, out ReplicaMove? move)
            && !partition.Replicas.ToHashSet().SetEquals(move.Replicas);
    }

    /// <summary>False: the topic was deleted, or its replication factor changed, after the plan was made.</summary>
    private static async Task<bool> TryMoveAsync(BrokerClient client, ReplicaMove move, CancellationToken token)
    {
        try
        {
            await client.Balancer.MoveAsync(move, token);
            return true;
        }
        catch (RequestException refusal) when (refusal.Code == ErrorCode.UnknownTopicOrPartition)
        {
            return false;
        }
        catch (RequestException refusal) when (refusal.Code == ErrorCode.InvalidReplicationFactor)
        {
            await Console.Error.WriteLineAsync(
                $"warning: skipped {move.Topic}/{move.Partition}: its replication factor has changed since the plan");
            return false;
        }
    }
}
