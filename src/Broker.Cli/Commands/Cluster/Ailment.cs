using System.Globalization;
using System.Text.Json.Nodes;
using Broker.Cli.Output;
using Broker.Client;
using Broker.Client.Disks;
using Broker.Client.Replicas;
using Broker.Model;

namespace Broker.Cli.Commands.Cluster;

/// <summary>What a partition lacks, by what Metadata shows and by what its replicas tell of themselves.</summary>
/// <param name="takers">Who could be given replicas.</param>
/// <param name="disks">Asked for where a replica is down.</param>
internal sealed class Ailment(
    TopicPartition name,
    PartitionDescription partition,
    ReplicaSurvey survey,
    IReadOnlyList<BrokerId> takers,
    DiskSurvey disks)
{
    public static readonly string[] Columns = ["PARTITION", "LEADER", "NOT IN SYNC", "DOWN", ""];

    private readonly ReplicaDescription? _leader = survey.LeaderOf(name);

    public bool IsOne => partition.Leader == BrokerId.None || NotInSync.Length > 0 || Sick.Length > 0 || IsHeldBack;

    private BrokerId[] NotInSync => [.. partition.Replicas.Where(replica => !partition.InSync.Contains(replica))];

    private ReplicaDescription[] Sick =>
        [.. survey.Of(name).Where(replica => replica.IsQuarantined || replica.IsStorageFull)];

    private bool IsHeldBack => _leader is not null && _leader.HeldBackBy != BrokerId.None;

    // Damaged ones abstain too; they are opened anew, and say so.
    private bool WaitsForAll => partition.Leader == BrokerId.None
        && Sick.Any(replica => replica is { Abstains: true, IsDamaged: false, BeginsAnew: false });

    private string State => (partition.Leader == BrokerId.None, Sick.Any(replica => replica.IsQuarantined)) switch
    {
        (true, _) => "leaderless",
        (_, true) => "quarantined",
        _ => NotInSync.Length > 0 ? "underReplicated" : IsHeldBack ? "behind" : "storageFull",
    };

    // What keeps replicas that are down from being rebuilt elsewhere, whether or not it is time for that.
    private string? RebuildObstacle
    {
        get
        {
            BrokerId[] others = [.. takers.Where(broker => !partition.Replicas.Contains(broker))];
            long size = disks.SizeOf(name);
            return partition.Offline.Count == 0 ? null
                : _leader is not null && partition.Offline.All(_leader.Learners.Contains)
                    ? "a reassignment is waiting for the brokers that are down: start them, or cancel it"
                : 2 * partition.Offline.Count >= partition.Replicas.Count ? "a majority of the replicas is down: "
                    + "restart one of them"
                : others.Length == 0 ? "no other broker can host a replica: start one"
                : others.Any(broker => disks.HasRoom(broker, size)) ? null
                : $"no other broker has disk space for {ByteText.Of(size)}: free some, or add a broker";
        }
    }

    public JsonObject ForMachines() => new()
    {
        ["topic"] = name.Topic,
        ["partition"] = name.Partition,
        ["state"] = State,
        ["leader"] = partition.Leader.Value,
        ["notInSync"] = NotInSync.Select(broker => broker.Value).ToJson(),
        ["down"] = partition.Offline.Select(broker => broker.Value).ToJson(),
        ["behind"] = NotInSync.Where(broker => LagOf(broker) > 0).Select(broker => new JsonObject
        {
            ["broker"] = broker.Value,
            ["entries"] = LagOf(broker),
        }).ToJson(),
        ["quarantined"] = Sick.Where(replica => replica.IsQuarantined).Select(replica => replica.Broker.Value).ToJson(),
        ["storageFull"] = Sick.Where(replica => replica.IsStorageFull).Select(replica => replica.Broker.Value).ToJson(),
        ["rebuildObstacle"] = RebuildObstacle,
        ["retentionWaitsFor"] = IsHeldBack ? _leader!.HeldBackBy.Value : (int?)null,
    };

    public string[] Row() =>
    [
        string.Create(CultureInfo.InvariantCulture, $"{name.Topic}/{name.Partition}"),
        partition.Leader == BrokerId.None ? "none" : partition.Leader.ToString(),
        string.Join(',', NotInSync),
        string.Join(',', partition.Offline),
        string.Join("; ", Words()),
    ];

    private IEnumerable<string> Words() =>
    [
        .. NotInSync.Where(broker => LagOf(broker) > 0).Select(
            broker => string.Create(CultureInfo.InvariantCulture, $"{broker} lags by {LagOf(broker)} entries")),
        .. Sick.Select(replica => $"{replica.Broker}: {Remarks.Of(replica, isLearner: false)}"),
        .. RebuildObstacle is { } obstacle ? [obstacle] : Array.Empty<string>(),
        .. WaitsForAll ? ["after power loss, a relaxed topic needs all replicas online"] : Array.Empty<string>(),
        .. IsHeldBack ? [$"retention waits for {_leader!.HeldBackBy}"] : Array.Empty<string>(),
    ];

    private long? LagOf(BrokerId broker) =>
        _leader?.Followers.FirstOrDefault(follower => follower.Broker == broker) is { } seen
            ? _leader.LastIndex.Value - seen.Match.Value
            : null;
}
