using System.Text.Json.Nodes;
using Broker.Cli.Output;
using Broker.Client.Features;
using Broker.Model;

namespace Broker.Cli.Commands.Cluster;

// Three levels, each with an exit code of its own, for scripts:
//   0 healthy
//   1 something is wrong: a broker that has replicas is down or silent, a partition lacks something, or nobody leads
//     the metadata group. Much of it passes by itself, and --watch waits for that
//   3 nothing is wrong with any partition, but a voter of the metadata group is down, and has no replicas that could be
//     waited for, or has not rejoined after losing its disk: the next one may be one too many. That needs an operator,
//     so --watch ends. (2 is a command line that makes no sense.)

/// <summary>What is wrong with a cluster, what somebody has to see to, and what is worth a note.</summary>
internal sealed class ClusterHealth
{
    private const int Healthy = 0;
    private const int Wrong = 1;
    private const int Warned = 3;

    public required IReadOnlyList<Ailment> Ailments { get; init; }

    /// <summary>Have replicas, and are not among those that live.</summary>
    public required IReadOnlyList<BrokerId> Down { get; init; }

    /// <summary>Vote on the metadata, and are not among those that live.</summary>
    public required IReadOnlyList<BrokerId> VotersDown { get; init; }

    /// <summary>Are to vote on the metadata, live, and do not: their disks lost what that takes.</summary>
    public required IReadOnlyList<BrokerId> VotesLost { get; init; }

    /// <summary>Why nobody tells who votes on the metadata; null if somebody does.</summary>
    public required string? QuorumSilent { get; init; }

    /// <summary>Why the metadata voters have no majority; null if they have one, or it is unknown.</summary>
    public string? QuorumLost { get; init; }

    /// <summary>Taken for alive by the others, and not answering; with the reason.</summary>
    public required IReadOnlyDictionary<BrokerId, string> Silent { get; init; }

    /// <summary>Brokers whose metadata image differs from the other brokers' at the same index.</summary>
    public IReadOnlyList<BrokerId> MetadataMismatch { get; init; } = [];

    public required IReadOnlyList<Leaver> Leavers { get; init; }

    /// <summary>Null where somebody does not tell.</summary>
    public required FeatureDescription? Features { get; init; }

    /// <summary>Only somebody can change what is left.</summary>
    public bool IsSettled => ExitCode != Wrong || MetadataMismatch.Count > 0;

    public int ExitCode =>
        Ailments.Count > 0 || Down.Count > 0 || Silent.Count > 0 || QuorumSilent is not null ? Wrong
        : QuorumLost is not null || MetadataMismatch.Count > 0 ? Wrong
        : VotersDown.Count > 0 || VotesLost.Count > 0 ? Warned
        : Healthy;

    private int? NewLevel =>
        Features is { Level: { } level, SupportedByAll: { } newest } && newest > level
            && Features.Brokers.All(broker => broker.Newest is not null) ? newest : null;

    public void Print(OutputFormat format)
    {
        if (format == OutputFormat.Json)
            Json.Print(ForMachines());
        else
            PrintText();
    }

    private JsonObject ForMachines() => new()
    {
        ["healthy"] = ExitCode == Healthy,
        ["down"] = Down.Select(broker => broker.Value).ToJson(),
        ["votersDown"] = VotersDown.Select(broker => broker.Value).ToJson(),
        ["votesLost"] = VotesLost.Select(broker => broker.Value).ToJson(),
        ["quorumSilent"] = QuorumSilent,
        ["quorumLost"] = QuorumLost,
        ["metadataMismatch"] = MetadataMismatch.Select(broker => broker.Value).ToJson(),
        ["silent"] = Silent.OrderBy(broker => broker.Key).Select(
            broker => new JsonObject { ["broker"] = broker.Key.Value, ["why"] = broker.Value }).ToJson(),
        ["partitions"] = Ailments.Select(ailment => ailment.ForMachines()).ToJson(),
        ["draining"] = Leavers.Select(leaver => JsonValue.Create(leaver, JsonTypes.Default.Leaver)).ToJson(),
        ["level"] = Features?.Level,
        ["levelToFinalize"] = NewLevel,
    };

    private void PrintQuorum()
    {
        if (QuorumLost is not null)
        {
            Console.WriteLine(
                $"metadata quorum lost: {QuorumLost}. Topics cannot be changed and brokers cannot join. Start those "
                + "voters with their data; if it is gone for good, see broker recover --help");
            return;
        }

        if (QuorumSilent is not null)
        {
            Console.WriteLine(
                $"the metadata quorum is not responding, so topics cannot be created or reassigned: {QuorumSilent}");
        }

        foreach (BrokerId broker in MetadataMismatch)
        {
            Console.WriteLine(
                $"metadata mismatch: broker {broker} has different metadata than the other brokers. Stop it, move "
                + "metadata/ out of its data.dir and start it: it copies the metadata from the quorum");
        }

        foreach (BrokerId voter in VotersDown)
        {
            Console.WriteLine(
                $"warning: metadata voter {voter} is down: start it, or remove it (broker cluster voters remove "
                + $"{voter}) and add another (broker cluster voters add ID)");
        }

        foreach (BrokerId voter in VotesLost)
        {
            Console.WriteLine(
                $"warning: metadata voter {voter} lost its log and has not rejoined the quorum yet. If this persists, "
                + $"run broker cluster voters remove {voter}, then broker cluster voters add {voter}");
        }
    }

    private void PrintText()
    {
        foreach (BrokerId broker in Down)
            Console.WriteLine($"broker {broker} is down");
        PrintQuorum();
        foreach ((BrokerId broker, string why) in Silent.OrderBy(broker => broker.Key))
            Console.WriteLine($"broker {broker} is not responding: {why}");
        foreach (Leaver leaver in Leavers)
            Console.WriteLine($"broker {leaver.Broker} is being drained and has {leaver.ReplicasLeft} replicas left");
        if (NewLevel is { } level)
        {
            Console.WriteLine(
                $"note: all brokers support feature level {level}, the cluster is at {Features!.Level}: "
                + "broker cluster finalize raises it");
        }

        if (ExitCode == Healthy)
            Console.WriteLine("healthy: every partition has a leader, all replicas are in sync");
        else if (ExitCode == Warned)
            Console.WriteLine("every partition has a leader, all replicas are in sync; see the warning");
        else if (Ailments.Count > 0)
            TextTable.Print(Ailment.Columns, Ailments.Select(ailment => ailment.Row()));
    }
}
