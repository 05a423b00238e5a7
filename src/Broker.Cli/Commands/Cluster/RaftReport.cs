using System.Globalization;
using System.Text.Json.Nodes;
using Broker.Cli.Output;
using Broker.Client;
using Broker.Client.Replicas;
using Broker.Model;

namespace Broker.Cli.Commands.Cluster;

/// <summary>A partition's group, put together of what its replicas told.</summary>
internal sealed class RaftReport(TopicPartition asked, PartitionDescription partition, ReplicaSurvey survey)
{
    private const int ElectionsShown = 10;

    public ReplicaDescription? Leader { get; } = survey.LeaderOf(asked);

    private string Name => string.Create(CultureInfo.InvariantCulture, $"{asked.Topic}/{asked.Partition}");

    private IReadOnlyList<ReplicaDescription> Told => survey.Of(asked);

    private IEnumerable<BrokerId> NotTold => partition.Replicas
        .Where(broker => Told.All(replica => replica.Broker != broker)).Order();

    private IEnumerable<ElectionDescription> Elections => survey.ElectionsOf(asked).Take(ElectionsShown);

    /// <summary>Who was asked, and what each said.</summary>
    public string WhyNoLeader() => $"no leader is known for {Name}: " + string.Join(
        "; ",
        Told.Select(replica => $"broker {replica.Broker} is {replica.Role} in term {replica.Term}"
                + (replica.Leader == BrokerId.None ? "" : $" and reports {replica.Leader} as the leader"))
            .Concat(NotTold.Select(broker => $"broker {broker} {Silence(broker)}")));

    public JsonObject ForMachines() => new()
    {
        ["topic"] = asked.Topic,
        ["partition"] = asked.Partition,
        ["leader"] = Leader?.Broker.Value,
        ["term"] = Leader?.Term.Value,
        ["firstIndex"] = Leader?.FirstIndex.Value,
        ["lastIndex"] = Leader?.LastIndex.Value,
        ["commitIndex"] = Leader?.CommitIndex.Value,
        ["highWatermark"] = Leader?.HighWatermark,
        ["logStart"] = Leader?.LogStart.Value,
        ["logEnd"] = Leader?.LogEnd.Value,
        ["retentionWaitsFor"] = IsHeldBack ? Leader!.HeldBackBy.Value : (int?)null,
        ["configuration"] = Leader is null ? null : ForMachines(Leader),
        ["replicas"] = Told.Select(ForMachinesOf).ToJson(),
        ["notTold"] = NotTold.Select(broker => new JsonObject
        {
            ["broker"] = broker.Value,
            ["why"] = Silence(broker),
        }).ToJson(),
        ["elections"] = Elections.Select(election => new JsonObject
        {
            ["term"] = election.Term.Value,
            ["leader"] = election.Leader.Value,
            ["at"] = election.At,
            ["reason"] = election.Reason.Length == 0 ? null : election.Reason,
        }).ToJson(),
    };

    public void Print()
    {
        if (Leader is { } leader)
        {
            Console.WriteLine($"{Name}: broker {leader.Broker} leads term {leader.Term}");
            Console.WriteLine(
                $"log: entries {leader.FirstIndex} to {leader.LastIndex}, committed up to {leader.CommitIndex}; "
                + $"offsets {leader.LogStart} to {leader.LogEnd}, high watermark {leader.HighWatermark}");
            Console.WriteLine(ConfigurationOf(leader));
            if (IsHeldBack)
                Console.WriteLine($"retention waits for broker {leader.HeldBackBy}");
        }

        TextTable.Print(
            ["BROKER", "ROLE", "STATE", "MATCH", "LAG", "LOG END", "LAST CONTACT", "IN SYNC", ""],
            Told.Select(Row).Concat(NotTold.Select(RowOfSilent)));
        Console.WriteLine();
        TextTable.Print(
            ["TERM", "LEADER", "KNOWN SINCE", "REASON"],
            Elections.Select(election => new[]
            {
                election.Term.ToString(),
                election.Leader.ToString(),
                election.At.ToLocalTime().ToString("yyyy-MM-dd HH:mm:ss.fff", CultureInfo.InvariantCulture),
                WordsFor(election.Reason),
            }));
    }

    private bool IsHeldBack => Leader is { } leader && leader.HeldBackBy != BrokerId.None;

    private string Silence(BrokerId broker) =>
        survey.Silent.TryGetValue(broker, out string? why) ? $"is not responding: {why}"
        : partition.Offline.Contains(broker) ? "is down"
        : "reports no replica";

    private FollowerDescription? Seen(BrokerId broker) =>
        Leader?.Followers.FirstOrDefault(follower => follower.Broker == broker);

    private static JsonObject ForMachines(ReplicaDescription leader) => new()
    {
        ["voters"] = leader.Voters.Select(id => id.Value).ToJson(),
        ["outgoing"] = leader.Outgoing.Select(id => id.Value).ToJson(),
        ["learners"] = leader.Learners.Select(id => id.Value).ToJson(),
        ["isJoint"] = leader.Outgoing.Count > 0,
        ["isCommitted"] = leader.IsConfigurationCommitted,
    };

    private JsonObject ForMachinesOf(ReplicaDescription replica) => new()
    {
        ["broker"] = replica.Broker.Value,
        ["role"] = replica.Role,
        ["term"] = replica.Term.Value,
        ["state"] = Seen(replica.Broker)?.State,
        ["matchIndex"] = Seen(replica.Broker)?.Match.Value,
        ["lag"] = LagOf(replica),
        ["lastIndex"] = replica.LastIndex.Value,
        ["flushedIndex"] = replica.FlushedIndex.Value,
        ["commitIndex"] = replica.CommitIndex.Value,
        ["logEnd"] = replica.LogEnd.Value,
        ["heardMsAgo"] = Seen(replica.Broker)?.Heard?.TotalMilliseconds,
        ["inSync"] = replica == Leader ? true : Seen(replica.Broker)?.IsInSync,
        ["abstains"] = replica.Abstains,
        ["damaged"] = replica.IsDamaged,
        ["beginsAnew"] = replica.BeginsAnew,
        ["storageFull"] = replica.IsStorageFull,
        ["asleep"] = replica.IsAsleep,
    };

    private string[] Row(ReplicaDescription replica) =>
    [
        replica.Broker.ToString(),
        replica.Role,
        Seen(replica.Broker)?.State ?? "-",
        (replica == Leader ? replica.FlushedIndex : Seen(replica.Broker)?.Match)?.ToString() ?? "-",
        LagOf(replica)?.ToString(CultureInfo.InvariantCulture) ?? "-",
        replica.LogEnd.ToString(),
        Seen(replica.Broker)?.Heard is { } heard
            ? heard.TotalMilliseconds.ToString("0 'ms ago'", CultureInfo.InvariantCulture)
            : "-",
        replica == Leader || Seen(replica.Broker)?.IsInSync == true ? "yes" : Leader is null ? "-" : "no",
        ReplicaRemarks.Of(replica, Leader?.Learners.Contains(replica.Broker) == true),
    ];

    private string[] RowOfSilent(BrokerId broker) =>
        [broker.ToString(), "-", "-", "-", "-", "-", "-", "-", Silence(broker)];

    private long? LagOf(ReplicaDescription replica) => Leader is not { } leader ? null
        : replica == leader ? 0
        : Seen(replica.Broker) is { } seen ? leader.LastIndex.Value - seen.Match.Value : null;

    private static string ConfigurationOf(ReplicaDescription leader) =>
        $"voters {string.Join(',', leader.Voters)}"
        + (leader.Outgoing.Count > 0 ? $", joint with old voters {string.Join(',', leader.Outgoing)}" : "")
        + (leader.Learners.Count > 0 ? $", learners {string.Join(',', leader.Learners)}" : "")
        + (leader.IsConfigurationCommitted ? "" : " (not committed yet)");

    private static string WordsFor(string reason) => reason switch
    {
        "asked" => "new partition",
        "silence" => "election timeout",
        "processGone" => "the leader's process exited",
        "handedOver" => "leadership transfer",
        _ => "-",
    };
}
