using System.Text.Json.Nodes;
using Broker.Cli.Output;
using Broker.Client.Moving;
using Broker.Model;

namespace Broker.Cli.Commands.Cluster;

/// <summary>Prints the balancer's status.</summary>
internal static class BalancerOutput
{
    private const int ShownInStatus = 20;

    public static Result StateOf(BalancerStatus status) => new(
        new JsonObject { ["state"] = NameOf(status.State), ["message"] = status.Message }, Headline(status))
    {
        IsLine = true,
    };

    public static Result ResultOf(BalancerStatus status, bool isPreview) =>
        new(ToJson(status), () => Print(status, isPreview));

    private static string Headline(BalancerStatus status) => $"{NameOf(status.State)}: {status.Message}";

    private static void Print(BalancerStatus status, bool isPreview)
    {
        Console.WriteLine(Headline(status));
        TextTable.Print(
            ["BROKER", "RACK", "STATE", "REPLICAS", "LEADERS", "BYTES", "TRAFFIC", "DISK"],
            status.Brokers.Select(broker => new[]
            {
                $"{broker.Id}", broker.Rack ?? "-", StateOf(broker), $"{broker.Replicas}", $"{broker.Leaders}",
                ByteText.Of(broker.Bytes), $"{ByteText.Of(broker.BytesPerSecond)}/s", $"{100 * broker.DiskUsed:0}%",
            }));
        string[][] rows =
        [
            .. Rows("running", status.Running),
            .. Rows("planned", status.Planned.Take(isPreview ? int.MaxValue : ShownInStatus)),
            .. Rows("done", status.Recent.Take(isPreview ? 0 : ShownInStatus)),
        ];
        if (rows.Length > 0)
        {
            Console.WriteLine();
            TextTable.Print(["MOVE", "PARTITION", "FROM", "TO", "BYTES", "REASON"], rows);
        }

        if (isPreview || status.PlannedMoves > ShownInStatus)
            Console.WriteLine($"{status.PlannedMoves} move(s) planned, {ByteText.Of(status.PlannedBytes)} to copy");
        if (status.PinnedPartitions > 0)
            Console.WriteLine($"note: {PinNote(status.PinnedPartitions)}");
    }

    public static string PinNote(int partitions) =>
        $"{partitions} partition(s) were placed manually and are left alone (broker cluster balancer unpin TOPIC)";

    private static string NameOf(BalancerState state) => state.ToString().ToLowerInvariant();

    private static string StateOf(BalancerBroker broker) => (broker.IsAlive ? "up" : "down")
        + (broker.IsDraining ? ", draining" : "") + (broker.IsInMaintenance ? ", maintenance" : "");

    private static IEnumerable<string[]> Rows(string stage, IEnumerable<BalancerMove> moves) =>
        moves.Select(move => new[]
        {
            stage, $"{move.Topic}/{move.Partition}", string.Join(',', move.From), string.Join(',', move.To),
            ByteText.Of(move.Bytes), $"{move.Reason}: {move.Explanation}",
        });

    private static JsonObject ToJson(BalancerStatus status) => new()
    {
        ["state"] = NameOf(status.State),
        ["message"] = status.Message,
        ["brokers"] = status.Brokers.Select(broker => new JsonObject
        {
            ["broker"] = broker.Id.Value,
            ["rack"] = broker.Rack,
            ["alive"] = broker.IsAlive,
            ["draining"] = broker.IsDraining,
            ["maintenance"] = broker.IsInMaintenance,
            ["replicas"] = broker.Replicas,
            ["leaders"] = broker.Leaders,
            ["bytes"] = broker.Bytes,
            ["bytesPerSecond"] = broker.BytesPerSecond,
            ["diskUsed"] = broker.DiskUsed,
        }).ToJson(),
        ["running"] = status.Running.Select(ToJson).ToJson(),
        ["planned"] = status.Planned.Select(ToJson).ToJson(),
        ["recent"] = status.Recent.Select(ToJson).ToJson(),
        ["plannedMoves"] = status.PlannedMoves,
        ["plannedBytes"] = status.PlannedBytes,
        ["pinnedPartitions"] = status.PinnedPartitions,
    };

    private static JsonObject ToJson(BalancerMove move) => new()
    {
        ["topic"] = move.Topic,
        ["partition"] = move.Partition,
        ["from"] = move.From.Select(replica => replica.Value).ToJson(),
        ["to"] = move.To.Select(replica => replica.Value).ToJson(),
        ["bytes"] = move.Bytes,
        ["reason"] = move.Reason,
        ["explanation"] = move.Explanation,
    };
}
