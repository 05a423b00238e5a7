using Broker.Model;

namespace Broker.Client.Replicas;

/// <summary>The replicas of the brokers that responded.</summary>
/// <param name="Replicas">Each partition's replicas, sorted by broker id.</param>
/// <param name="Silent">The brokers that did not respond or returned an error, with the reason.</param>
internal sealed record ReplicaSurvey(
    IReadOnlyDictionary<TopicPartition, IReadOnlyList<ReplicaDescription>> Replicas,
    IReadOnlyDictionary<BrokerId, string> Silent)
{
    /// <summary>Returns a partition's replicas, or an empty list if no broker reported one.</summary>
    public IReadOnlyList<ReplicaDescription> Of(TopicPartition partition) =>
        Replicas.TryGetValue(partition, out IReadOnlyList<ReplicaDescription>? replicas) ? replicas : [];

    /// <summary>
    /// Returns the leader with the highest term, or null if no responding replica leads. A stale leader of an older
    /// term may still report itself as the leader.
    /// </summary>
    public ReplicaDescription? LeaderOf(TopicPartition partition) =>
        Of(partition).Where(replica => replica.IsLeader).MaxBy(replica => replica.Term.Value);

    /// <summary>
    /// Returns one election per term, latest first. It prefers the winner's report, which has the reason, and otherwise
    /// takes the earliest.
    /// </summary>
    public IReadOnlyList<ElectionDescription> ElectionsOf(TopicPartition partition) =>
    [
        .. Of(partition)
            .SelectMany(replica => replica.Elections)
            .GroupBy(election => election.Term)
            .OrderByDescending(term => term.Key.Value)
            .Select(term =>
                term.OrderBy(election => election.Reason.Length == 0).ThenBy(election => election.At).First()),
    ];
}
