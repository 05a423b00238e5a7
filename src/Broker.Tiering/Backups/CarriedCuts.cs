using Broker.Metadata;
using Broker.Model;

namespace Broker.Tiering.Backups;

// The previous point holds every transaction either entirely or not at all. If no commit since then includes a
// partition, that stays true with its old cut among the new ones. A restore lowers the group offsets beyond that cut.

/// <summary>Decides whether partitions without a leader can keep their cut of the previous point. Pure.</summary>
internal static class CarriedCuts
{
    private const int MostNames = 5;

    /// <param name="reports">Include those of the transaction coordinators.</param>
    /// <exception cref="BackupException">The point would not be provably consistent.</exception>
    public static void Validate(
        ClusterImage image, PartitionId[] leaderless, IEnumerable<ReplicaReport> reports, BackupPoint? previous)
    {
        if (leaderless.Length == 0)
            return;
        if (previous?.Cluster != image.ClusterId)
            throw Refusal("there is no earlier backup to keep");

        if (previous.IsUnproven)
            throw Refusal("the earlier backup is not provably consistent");

        HashSet<TopicPartition> names = [.. leaderless.Select(id => NameOf(image, id))];
        if (names.Any(each => InternalTopics.IsInternal(each.Topic) && each.Topic != InternalTopics.ConsumerOffsets))
            throw Refusal("other topics depend on the schemas and transaction coordinators");

        TopicId? coordinators = image.FindTopic(InternalTopics.TransactionState)?.Id;
        foreach (ReplicaReport report in reports.Where(each => each.Id.Topic == coordinators))
        {
            if (report.Committed?.Any(names.Contains) != false)
                throw Refusal("the earlier backup may lack a part of a committed transaction");
        }

        BackupException Refusal(string reason) => new(
            $"No stable leader for {Describe(image, leaderless)}, and {reason}. Restore the brokers, or delete the "
            + "topics.");
    }

    public static TopicPartition NameOf(ClusterImage image, PartitionId id) =>
        new(image.FindTopic(id.Topic)!.Name, id.Index);

    public static string Describe(ClusterImage image, IEnumerable<PartitionId> partitions) =>
        Describe(partitions.Select(id => $"{NameOf(image, id)}"));

    public static string Describe(IEnumerable<string> partitions)
    {
        string[] names = [.. partitions.Order(StringComparer.Ordinal)];
        return string.Join(", ", names.Take(MostNames))
            + (names.Length > MostNames ? $" and {names.Length - MostNames} more" : "");
    }
}
