using Broker.Client.Health;
using Broker.Model;
using static Broker.Client.Health.HealthSeverity;

namespace Broker.Client.Fallbacks;

/// <summary>Describes the problems of brokers and the metadata quorum for <see cref="HealthFallback"/>.</summary>
internal sealed class ClusterProblems(ClusterHealthReport report)
{
    public IEnumerable<HealthProblem> List()
    {
        foreach (BrokerId id in report.Down)
            yield return Of(id, Error, $"broker {id} is down", null, "start it, or decommission it if it is lost");
        foreach (HealthProblem problem in QuorumProblems())
            yield return problem;
        foreach ((BrokerId id, string why) in report.Silent)
            yield return Of(id, Error, $"broker {id} is not responding: {why}", null, "check its process and network");
        foreach (HealthProblem problem in report.Failures)
            yield return problem;
        foreach ((BrokerId id, int left) in report.Draining)
        {
            yield return Of(
                id, Note, $"broker {id} is being drained and has {CountText.Of(left, "replica")} left",
                null, "stop it when empty");
        }

        if (report.LevelToFinalize is { } level)
        {
            yield return Of(
                null, Note,
                $"note: all brokers support feature level {level}, the cluster is at {report.Features!.Level}",
                ": ", "broker cluster finalize raises it");
        }
    }

    private IEnumerable<HealthProblem> QuorumProblems()
    {
        if (report.QuorumLost is not null)
        {
            yield return Of(
                null, Error,
                $"metadata quorum lost: {report.QuorumLost}. Topics cannot be changed and brokers cannot join",
                ". ", "Start those voters with their data; if it is gone for good, see broker recover --help");
            yield break;
        }

        if (report.QuorumSilent is { } reason)
        {
            yield return Of(
                null, Error,
                $"the metadata quorum is not responding, so topics cannot be created or reassigned: {reason}",
                null, "check that a majority of the metadata voters is running and connected");
        }

        foreach (BrokerId id in report.MetadataMismatch)
        {
            yield return Of(
                id, Error, $"metadata mismatch: broker {id} has different metadata than the other brokers", ". ",
                "If any broker was restored from a snapshot, this one may hold the only intact copy: keep its data. "
                + "Otherwise see `broker runbook metadata-mismatch`");
        }

        foreach (BrokerId id in report.VotersDown)
        {
            yield return Of(
                id, Warning, $"metadata voter {id} is down", ": ",
                $"start it, or remove it (broker cluster voters remove {id}) and add another "
                + "(broker cluster voters add ID)");
        }

        foreach (BrokerId id in report.VotesLost)
        {
            yield return Of(
                id, Warning, $"metadata voter {id} lost its log and has not rejoined the quorum yet", ". ",
                $"If this persists, run broker cluster voters remove {id}, then broker cluster voters add {id}");
        }
    }

    private static HealthProblem Of(
        BrokerId? broker, HealthSeverity severity, string cause, string? separator, string remedy) =>
        new(severity, cause, remedy) { Broker = broker, Separator = separator };
}
