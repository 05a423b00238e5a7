using Broker.Client.Features;
using Broker.Model;
using static Broker.Client.Health.HealthSeverity;

namespace Broker.Client.Health;

/// <summary>The result of <see cref="ClusterHealthCheck"/>.</summary>
public sealed class ClusterHealthReport
{
    internal ClusterHealthReport()
    {
    }

    /// <summary>The partitions that have a problem.</summary>
    public IReadOnlyList<PartitionHealth> Partitions { get; internal init; } = [];

    /// <summary>Failures that brokers report about themselves, or about topics that the caller cannot see.</summary>
    public IReadOnlyList<HealthProblem> Failures { get; internal init; } = [];

    /// <summary>
    /// Risks, such as a nearly full disk. They affect neither <see cref="Severity"/> nor <see cref="ClusterProblems"/>.
    /// </summary>
    public IReadOnlyList<HealthProblem> Warnings { get; internal init; } = [];

    /// <summary>
    /// The links between brokers, ordered by their ids. A link is missing if neither end responded, or both run a
    /// release before 1.1.0.
    /// </summary>
    public IReadOnlyList<BrokerLink> Links { get; internal init; } = [];

    /// <summary>Brokers that have replicas and are not alive.</summary>
    public IReadOnlyList<BrokerId> Down { get; internal init; } = [];

    /// <summary>Metadata voters that are not alive.</summary>
    public IReadOnlyList<BrokerId> VotersDown { get; internal init; } = [];

    /// <summary>Live metadata voters that lost their log and have not rejoined.</summary>
    public IReadOnlyList<BrokerId> VotesLost { get; internal init; } = [];

    /// <summary>Why the metadata quorum could not be described; null if it could.</summary>
    public string? QuorumSilent { get; internal init; }

    /// <summary>Why the metadata voters have no majority; null if they have one, or it is unknown.</summary>
    public string? QuorumLost { get; internal init; }

    /// <summary>Brokers that count as alive but did not respond, with the reason.</summary>
    public IReadOnlyList<KeyValuePair<BrokerId, string>> Silent { get; internal init; } = [];

    /// <summary>Brokers whose metadata image differs from the other brokers' at the same index.</summary>
    public IReadOnlyList<BrokerId> MetadataMismatch { get; internal init; } = [];

    /// <summary>Brokers that are being drained, with the number of replicas left.</summary>
    public IReadOnlyList<KeyValuePair<BrokerId, int>> Draining { get; internal init; } = [];

    /// <summary>Null if the feature levels could not be described.</summary>
    public FeatureDescription? Features { get; internal init; }

    /// <summary>A higher feature level that all brokers support, or null.</summary>
    public int? LevelToFinalize => Features is { Level: { } level, SupportedByAll: { } newest } && newest > level
        && Features.Brokers.All(broker => broker.Newest is not null) ? newest : null;

    /// <summary>The highest severity found; <see cref="HealthSeverity.Note"/> for a healthy cluster.</summary>
    public HealthSeverity Severity =>
        Partitions.Count > 0 ? Error : ClusterProblems().Select(problem => problem.Severity).Append(Note).Max();

    /// <summary>The findings about brokers and the metadata quorum.</summary>
    public IEnumerable<HealthProblem> ClusterProblems()
    {
        foreach (BrokerId id in Down)
            yield return Of(id, Error, $"broker {id} is down", null, "start it, or decommission it if it is lost");
        foreach (HealthProblem problem in QuorumProblems())
            yield return problem;
        foreach ((BrokerId id, string why) in Silent)
            yield return Of(id, Error, $"broker {id} is not responding: {why}", null, "check its process and network");
        foreach (HealthProblem problem in Failures)
            yield return problem;
        foreach ((BrokerId id, int left) in Draining)
        {
            yield return Of(
                id, Note, $"broker {id} is being drained and has {left} replicas left", null, "stop it when empty");
        }

        if (LevelToFinalize is { } level)
        {
            yield return Of(
                null, Note, $"note: all brokers support feature level {level}, the cluster is at {Features!.Level}",
                ": ", "broker cluster finalize raises it");
        }
    }

    private IEnumerable<HealthProblem> QuorumProblems()
    {
        if (QuorumLost is not null)
        {
            yield return Of(
                null, Error, $"metadata quorum lost: {QuorumLost}. Topics cannot be changed and brokers cannot join",
                ". ", "Start those voters with their data; if it is gone for good, see broker recover --help");
            yield break;
        }

        if (QuorumSilent is not null)
        {
            yield return Of(
                null, Error,
                $"the metadata quorum is not responding, so topics cannot be created or reassigned: {QuorumSilent}",
                null, "check that a majority of the metadata voters is running and connected");
        }

        foreach (BrokerId id in MetadataMismatch)
        {
            yield return Of(
                id, Error, $"metadata mismatch: broker {id} has different metadata than the other brokers", ". ",
                "Stop it, move metadata/ out of its data.dir and start it: it copies the metadata from the quorum");
        }

        foreach (BrokerId id in VotersDown)
        {
            yield return Of(
                id, Warning, $"metadata voter {id} is down", ": ",
                $"start it, or remove it (broker cluster voters remove {id}) and add another "
                + "(broker cluster voters add ID)");
        }

        foreach (BrokerId id in VotesLost)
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
