using System.Collections.Immutable;
using Broker.Metadata;
using Broker.Model;
using Broker.Raft;

namespace Broker.Tiering.Backups;

/// <summary>The order in which partitions are cut: a log that refers to another one is cut before it.</summary>
internal enum CutStage : byte
{
    /// <summary>Committed offsets, so that no consumer is ahead of the data.</summary>
    Offsets,

    /// <summary>The state of share groups, so that a finished job has its results and its dead letter.</summary>
    Queues,

    Records,

    /// <summary>The other internal topics, so that every record has its schema.</summary>
    Schemas,
}

/// <summary>What a broker reports about one of its replicas.</summary>
/// <param name="Members">The group's configuration; only in a leader's report.</param>
/// <param name="Commits">The transaction commits that a coordinator has begun.</param>
/// <param name="End">The high watermark of a coordinator's log.</param>
/// <param name="Committed">The partitions of a coordinator's commits since the previous point; null if unknown.</param>
internal sealed record ReplicaReport(
    BrokerId Broker,
    PartitionId Id,
    Term Term,
    Configuration? Members = null,
    long Commits = 0,
    Offset End = default,
    TopicPartition[]? Committed = null);

/// <summary>Decides whether the reports of one round describe a consistent state. Pure.</summary>
/// <param name="Paused">The transaction coordinators before the first cut, with no commit in flight.</param>
/// <param name="Cuts">The leaders that took a cut.</param>
/// <param name="Resumed">The transaction coordinators after the last cut that a transaction can affect.</param>
/// <param name="Terms">All voters, after everything else.</param>
internal sealed record ConsistentCut(
    IReadOnlyList<ReplicaReport> Paused,
    IReadOnlyList<ReplicaReport> Cuts,
    IReadOnlyList<ReplicaReport> Resumed,
    IReadOnlyList<ReplicaReport> Terms)
{
    public static IEnumerable<(TopicImage Topic, PartitionId Id)> PartitionsOf(ClusterImage image) =>
        from topic in image.Topics.Values
        from index in Enumerable.Range(0, topic.Partitions.Count)
        select (topic, new PartitionId(topic.Id, index));

    public static BackupException NoLeader(int partitions) => new(
        $"{CountText.Of(partitions, "partition has", "partitions have")} no stable leader. Restore the brokers, or "
        + "delete the topics.");

    /// <summary>Returns the broker whose cut counts, for each partition that a point stores.</summary>
    /// <param name="image">Read after the last cut.</param>
    /// <param name="mayCarry">Leaves out the partitions without a leader, except for coordinators.</param>
    /// <exception cref="BackupException">The cut is not provably consistent.</exception>
    public ImmutableSortedDictionary<PartitionId, BrokerId> Validate(ClusterImage image, bool mayCarry = false) =>
        Assess(image, mayCarry, out BackupException? objection) is var sources && objection is null
            ? sources
            : throw objection;

    /// <summary>Like <see cref="Validate"/>, but returns why the cut is not provably consistent.</summary>
    public ImmutableSortedDictionary<PartitionId, BrokerId> Assess(
        ClusterImage image, bool mayCarry, out BackupException? objection)
    {
        ILookup<PartitionId, ReplicaReport> leaders = Paused.Concat(Cuts).ToLookup(report => report.Id);
        var voters = Terms.Select(report => (report.Id, report.Broker, report.Term)).ToHashSet();
        var resumed = Resumed.Select(report => (report.Id, report.Term, report.Commits)).ToHashSet();
        var sources = ImmutableSortedDictionary.CreateBuilder<PartitionId, BrokerId>();
        int unconfirmed = 0;
        bool hasCommitted = false;
        foreach ((TopicImage topic, PartitionId id) in PartitionsOf(image))
        {
            // A majority was still in the leader's term afterwards, so no later leader had committed anything. Unlike
            // a ReadIndex round, this wakes no hibernating group.
            ReplicaReport? leader = leaders[id].FirstOrDefault(
                report => report.Members?.IsAgreed(voter => voters.Contains((id, voter, report.Term))) == true);
            if (leader is null)
                unconfirmed += mayCarry && topic.Name != InternalTopics.TransactionState ? 0 : 1;
            else if (topic.Name != InternalTopics.TransactionState)
                sources.Add(id, leader.Broker);
            else
                hasCommitted |= !resumed.Contains((id, leader.Term, leader.Commits));
        }

        objection = unconfirmed > 0 ? NoLeader(unconfirmed)
            : hasCommitted ? new BackupException("A transaction committed during the cut. Raise backup.max.pause.ms.")
            : null;
        return sources.ToImmutable();
    }
}
