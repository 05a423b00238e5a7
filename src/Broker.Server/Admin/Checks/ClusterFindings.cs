using Broker.Model;
using Broker.Protocol.Admin.Health;
using static Broker.Protocol.Admin.Health.FindingSeverity;

namespace Broker.Server.Admin.Checks;

/// <summary>The severity, cause and remedy of each problem that concerns more than one partition.</summary>
internal static class ClusterFindings
{
    private const string MinorityCondition = "minority_view";
    private const string DivergedCondition = "history_diverged";

    public static Finding MinorityView(BrokerId self, QuorumState quorum) => new(
        Error,
        $"broker {self} cannot reach {quorum.Missing.Count} of {quorum.Voters.Count} metadata voters "
        + $"({string.Join(", ", quorum.Missing)}). They may be working without it, and this report is only its view",
        "Repeat the check on one of them, and check the network. If their hosts are down or gone, see "
        + $"`broker runbook {MinorityCondition}`",
        ". ", self, MinorityCondition);

    /// <summary>Whether the failure makes working brokers look down. It is listed first.</summary>
    public static bool IsRootCause(Finding failure) => failure.Condition is MinorityCondition or DivergedCondition;

    /// <summary>Brokers and voters that are missing. No remedy removes one that may only look down.</summary>
    public static IEnumerable<Finding> OfMembers(BrokerId[] down, QuorumHealth quorum, Finding[] failures)
    {
        if (failures.Any(each => each.Condition == MinorityCondition))
        {
            return down.Select(id => new Finding(
                Error, $"broker {id} is down or unreachable", "check its process and network", Broker: id));
        }

        IEnumerable<Finding> found = down.Select(Down).Concat(OfQuorum(quorum));
        return failures.Any(each => each.Condition == DivergedCondition)
            ? found.Select(each =>
                each with { Remedy = $"Keep all data: see `broker runbook {DivergedCondition}`" })
            : found;
    }

    public static Finding Silent(BrokerId broker, string reason) =>
        new(Error, $"broker {broker} is not responding: {reason}", "check its process and network", Broker: broker);

    public static Finding Draining(BrokerId broker, int left) => new(
        Note, $"broker {broker} is being drained and has {CountText.Of(left, "replica")} left",
        "stop it when empty", Broker: broker);

    public static Finding NotFinalized(int level, int supported) => new(
        Note, $"note: all brokers support feature level {supported}, the cluster is at {level}",
        "broker cluster finalize raises it", ": ");

    public static Finding TwoReplicas(IEnumerable<string> topics) => new(
        Warning, $"topics with two replicas reject writes while either broker is stopped: {string.Join(", ", topics)}",
        "Add a third replica with broker cluster reassign. See `broker runbook two_replicas`", ". ",
        Condition: "two_replicas");

    public static IEnumerable<Finding> OfHiddenPartitions(int leaderless, int degraded)
    {
        if (leaderless > 0)
            yield return Hidden("hidden_leaderless", $"partitions without a leader: {leaderless}");
        if (degraded > 0)
            yield return Hidden("hidden_degraded", $"partitions with a missing or faulty replica: {degraded}");

        static Finding Hidden(string condition, string count) => new(
            Error, $"in topics that you may not describe, {count}",
            "Repeat the check with the Describe permission on all topics to list them", ". ", Condition: condition);
    }

    private static Finding Down(BrokerId broker) =>
        new(Error, $"broker {broker} is down", "start it, or decommission it if it is lost", Broker: broker);

    private static IEnumerable<Finding> OfQuorum(QuorumHealth quorum)
    {
        if (quorum.Lost is { } loss)
        {
            yield return new(
                Error, $"metadata quorum lost: {loss}. Topics cannot be changed and brokers cannot join",
                "Start those voters with their data; if it is gone for good, see broker recover --help", ". ");
            yield break;
        }

        if (quorum.Silent is { } reason)
        {
            yield return new(
                Error, $"the metadata quorum is not responding, so topics cannot be created or reassigned: {reason}",
                "check that a majority of the metadata voters is running and connected");
        }

        foreach (BrokerId id in quorum.Diverged)
        {
            yield return new(
                Error, $"metadata mismatch: broker {id} has different metadata than the other brokers",
                "If any broker was restored from a snapshot, this one may hold the only intact copy: keep its data. "
                + "Otherwise see `broker runbook metadata-mismatch`",
                ". ", id);
        }

        foreach (BrokerId id in quorum.VotersDown)
        {
            yield return new(
                Warning, $"metadata voter {id} is down",
                $"start it, or remove it (broker cluster voters remove {id}) and add another "
                + "(broker cluster voters add ID)",
                ": ", id);
        }

        foreach (BrokerId id in quorum.VotesLost)
        {
            yield return new(
                Warning, $"metadata voter {id} lost its log and has not rejoined the quorum yet",
                $"If this persists, run broker cluster voters remove {id}, then broker cluster voters add {id}",
                ". ", id);
        }
    }
}
