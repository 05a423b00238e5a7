using System.Globalization;
using System.Text.Json.Nodes;
using Broker.Cli.Output;
using Broker.Client.Moving;
using Broker.Model;

namespace Broker.Cli.Commands.Cluster;

/// <summary>
/// What <c>broker cluster rebalance</c> says: what is to be done, how far it is, and what stays uneven.
/// </summary>
internal sealed class RebalanceReport(RebalancePlan plan, ClusterLayout layout)
{
    public RebalancePlan Plan => plan;

    /// <summary>The planned moves that were skipped because their topic had changed.</summary>
    public int OutdatedMoves { get; set; }

    private string What => layout.AreSizesKnown
        ? "replicas, bytes and preferred leaders"
        : "replicas and preferred leaders";

    private IEnumerable<BrokerId> Cordoned =>
        layout.Disks.Disks.Values.Where(disk => disk.IsCordoned).Select(disk => disk.Broker).Except(layout.Draining);

    private JsonArray Skipped =>
        layout.Draining.Union(layout.InMaintenance).Union(Cordoned).Order().Select(id => id.Value).ToJson();

    private IEnumerable<string> Notes =>
    [
        .. layout.Draining.Order().Select(broker => $"skipped broker {broker} because it is draining: finish that with "
            + $"broker cluster decommission {broker}, or add --cancel to use it again"),
        .. layout.InMaintenance.Order().Select(broker => $"skipped broker {broker} because it is in maintenance: end "
            + $"that with broker cluster maintenance {broker} --off"),
        .. Cordoned.Order().Select(
            broker => $"skipped broker {broker} because it is cordoned: delete its config cordoned.log.dirs to use it"),
        .. layout.Pinned.Take(1).Select(
            _ => $"{BalancerOutput.PinNote(layout.Pinned.Count)}; add --include-pinned to move them too"),
        .. plan.Uneven.Select(Explain),
        .. layout.Disks.Silent.OrderBy(broker => broker.Key).Select(
            broker => $"sizes are ignored because broker {broker.Key} did not report them: {broker.Value}"),
    ];

    public void Print(OutputFormat format) => format.Print(new(ForMachines(), PrintPlan));

    private void PrintPlan()
    {
        if (plan.Moves.Count == 0)
            Console.WriteLine($"nothing to do: {What} are as balanced as possible");
        foreach (ReplicaMove move in plan.Moves)
        {
            Console.WriteLine(
                $"{move.Topic}/{move.Partition} would be on {string.Join(',', move.Replicas)}  {ExplanationOf(move)}");
        }

        TextTable.Print(
            ["BROKER", "REPLICAS", "AFTER", "BYTES", "AFTER", "LEADERS", "AFTER"],
            plan.Before.Zip(plan.After, (before, after) => new[]
            {
                before.Broker.ToString(),
                Text(before.Replicas),
                Text(after.Replicas),
                Size(before),
                Size(after),
                Text(before.Leads),
                Text(after.Leads),
            }));
        WriteNotes();
    }

    /// <summary>While it is done, and at the end.</summary>
    public void Tell(int left, OutputFormat format)
    {
        JsonObject json = new()
        {
            ["partitions"] = plan.Moves.Count,
            ["partitionsLeft"] = left,
            ["skippedBrokers"] = Skipped is { Count: > 0 } skipped ? skipped : null,
        };
        format.Print(new(json, () => PrintProgress(left)) { IsLine = true });
    }

    private void PrintProgress(int left)
    {
        if (left > 0)
        {
            Console.WriteLine($"{left} of {plan.Moves.Count} partitions are left");
            return;
        }

        Console.WriteLine(plan.Moves.Count == 0
            ? $"nothing to do: {What} are as balanced as possible"
            : OutdatedMoves > 0
            ? $"{CountText.Of(plan.Moves.Count - OutdatedMoves, "partition was", "partitions were")} changed, and "
                + $"{OutdatedMoves} skipped because topics changed meanwhile: run the command again"
            : $"{What} are as balanced as possible: "
                + $"{CountText.Of(plan.Moves.Count, "partition was", "partitions were")} changed");
        WriteNotes();
    }

    private static string Explain(UnevenBroker uneven)
    {
        string size = $"broker {uneven.Broker} would have {ByteText.Of(uneven.Bytes)} where the mean is "
            + ByteText.Of(uneven.Mean);
        return uneven.Largest is { } largest
            ? $"{size}: {largest.Topic}/{largest.Partition} alone uses {ByteText.Of(uneven.LargestBytes)}, too much to "
                + "balance"
            : $"{size}: racks, full disks, or fixed or moving replicas prevent a better balance";
    }

    private JsonObject ForMachines() => new()
    {
        ["moves"] = plan.Moves.Select(move => new JsonObject
        {
            ["topic"] = move.Topic,
            ["partition"] = move.Partition,
            ["replicas"] = move.Replicas.Select(replica => replica.Value).ToJson(),
            ["explanation"] = ExplanationOf(move),
        }).ToJson(),
        ["before"] = plan.Before.Select(ForMachines).ToJson(),
        ["after"] = plan.After.Select(ForMachines).ToJson(),
        ["uneven"] = plan.Uneven.Select(uneven => new JsonObject
        {
            ["broker"] = uneven.Broker.Value,
            ["bytes"] = uneven.Bytes,
            ["mean"] = uneven.Mean,
            ["topic"] = uneven.Largest?.Topic,
            ["partition"] = uneven.Largest?.Partition,
            ["partitionBytes"] = uneven.Largest is null ? (long?)null : uneven.LargestBytes,
        }).ToJson(),
        ["skippedBrokers"] = Skipped,
        ["pinnedPartitions"] = layout.Pinned.Count,
        ["silentOnBytes"] = layout.Disks.Silent.Keys.Order().Select(broker => broker.Value).ToJson(),
    };

    private JsonObject ForMachines(BrokerShare share) => new()
    {
        ["broker"] = share.Broker.Value,
        ["replicas"] = share.Replicas,
        ["leads"] = share.Leads,
        ["bytes"] = layout.AreSizesKnown ? share.Bytes : (long?)null,
    };

    private string ExplanationOf(ReplicaMove move) => plan.Explanations[new TopicPartition(move.Topic, move.Partition)];

    private string Size(BrokerShare share) => layout.AreSizesKnown ? ByteText.Of(share.Bytes) : "-";

    private static string Text(int number) => number.ToString(CultureInfo.InvariantCulture);

    private void WriteNotes()
    {
        foreach (string note in Notes)
            Console.WriteLine($"note: {note}");
    }
}
