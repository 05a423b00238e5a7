using Broker.Model;
using Broker.Protocol.Admin.Health;
using static Broker.Protocol.Admin.Health.FindingSeverity;

namespace Broker.Server.Admin.Checks;

/// <summary>The findings that no broker can report about itself.</summary>
internal static class ClusterFindings
{
    public const string OfflineCondition = "partition_offline";
    public const string DegradedCondition = "partition_degraded";

    private const string DownCondition = "broker_down";
    private const string QuorumCondition = "quorum_lost";
    private const string MismatchCondition = "metadata_mismatch";
    private const string MinorityCondition = "minority_view";
    private const string DivergedCondition = "history_diverged";
    private const string TwoReplicasCondition = "two_replicas";

    /// <param name="remedy">Null if the cause includes it.</param>
    public static Finding Of(
        FindingSeverity severity, string condition, string cause, string? remedy, BrokerId? broker = null) => new(
        severity, cause, $"{remedy}{(remedy is null ? "" : ". ")}See `broker runbook {condition}`", ". ", broker,
        condition);

    public static Finding MinorityView(BrokerId self, QuorumState quorum) => Of(
        Error, MinorityCondition,
        $"broker {self} cannot reach {quorum.Missing.Count} of {quorum.Voters.Count} metadata voters "
        + $"({string.Join(", ", quorum.Missing)}). They may be working without it, and this report is only its view",
        "Repeat the check on one of them, and check the network", self);

    /// <summary>Whether the failure makes working brokers look down. It is listed first.</summary>
    public static bool IsRootCause(Finding failure) => failure.Condition is MinorityCondition or DivergedCondition;

    /// <summary>Brokers and voters that are missing. No remedy removes one that may only look down.</summary>
    public static IEnumerable<Finding> OfMembers(BrokerId[] down, QuorumHealth quorum, Finding[] reported)
    {
        if (reported.Any(each => each.Condition == MinorityCondition))
            return down.Select(id => Unreachable(id, "is down or unreachable"));

        IEnumerable<Finding> found = down
            .Select(id => Of(Error, DownCondition, $"broker {id} is down", "Start it, or replace it if it is lost", id))
            .Concat(OfQuorum(quorum));
        return reported.Any(each => each.Condition == DivergedCondition)
            ? found.Select(each => Of(each.Severity, DivergedCondition, each.Cause, "Keep all data", each.Broker))
            : found;
    }

    public static Finding Unreachable(BrokerId broker, string cause) =>
        Of(Error, DownCondition, $"broker {broker} {cause}", "Check its process and network", broker);

    public static Finding Draining(BrokerId broker, int left) => new(
        Note, $"broker {broker} is being drained and has {CountText.Of(left, "replica")} left",
        "stop it when empty", Broker: broker);

    public static Finding NotFinalized(int level, int supported) => new(
        Note, $"all brokers support feature level {supported}, the cluster is at {level}",
        "broker cluster finalize raises it", ": ");

    public static Finding TwoReplicas(IEnumerable<string> topics) => Of(
        Note, TwoReplicasCondition,
        $"topics with two replicas reject writes while either broker is stopped: {string.Join(", ", topics)}",
        "Add a third replica with broker topic set-replication-factor");

    public static IEnumerable<Finding> OfHiddenPartitions(int leaderless, int degraded)
    {
        if (leaderless > 0)
            yield return Hidden(OfflineCondition, $"partitions without a leader: {leaderless}");
        if (degraded > 0)
            yield return Hidden(DegradedCondition, $"partitions with a missing or faulty replica: {degraded}");

        static Finding Hidden(string condition, string count) => Of(
            Error, condition, $"in topics that you may not describe, {count}",
            "Repeat the check with the Describe permission on all topics to list them");
    }

    private static IEnumerable<Finding> OfQuorum(QuorumHealth quorum)
    {
        if (quorum.Lost is { } loss)
        {
            yield return Of(
                Error, QuorumCondition,
                $"metadata quorum lost: {loss}. Topics cannot be changed and brokers cannot join",
                "Start those voters with their data; if it is gone for good, see broker recover --help");
            yield break;
        }

        if (quorum.Silent is { } reason)
        {
            yield return Of(
                Error, QuorumCondition,
                $"the metadata quorum is not responding, so topics cannot be created or reassigned: {reason}",
                "Check that a majority of the metadata voters is running and connected");
        }

        foreach (BrokerId id in quorum.Diverged)
        {
            yield return Of(
                Error, MismatchCondition,
                $"metadata mismatch: broker {id} has different metadata than the other brokers",
                "If any broker was restored from a snapshot, this one may hold the only intact copy: keep its data",
                id);
        }

        foreach (BrokerId id in quorum.VotersDown)
        {
            yield return Of(
                Warning, DownCondition, $"metadata voter {id} is down",
                $"Start it, or remove it (broker cluster voters remove {id}) and add another "
                + "(broker cluster voters add ID)",
                id);
        }

        foreach (BrokerId id in quorum.VotesLost)
        {
            yield return Of(
                Warning, "catching_up", $"metadata voter {id} lost its log and has not rejoined the quorum yet",
                $"If this persists, run broker cluster voters remove {id}, then broker cluster voters add {id}", id);
        }
    }
}
