using Broker.Metadata;
using Broker.Model;
using Broker.Model.Balancing;

namespace Broker.Server.Controller.Balancing;

/// <summary>
/// The moves of a plan that have not started. A plan may take hours, so each move is checked again when its turn comes,
/// and dropped if it is outdated; the next plan makes up for it. One caller at a time.
/// </summary>
internal sealed class MoveQueue(BalancerPlan plan, TimeSpan madeAt, LoadSurvey survey)
{
    /// <summary>Bounds the size of one metadata record.</summary>
    private const int MaxBatch = 100;

    private int _next;

    public BalancerPlan Plan => plan;

    public TimeSpan MadeAt => madeAt;

    public bool IsStarted => _next > 0;

    public int Count => plan.Moves.Count - _next;

    public long Bytes { get; private set; } = plan.Moves.Sum(move => move.Bytes);

    public IEnumerable<PlannedMove> Moves => plan.Moves.Skip(_next);

    public bool IsNextUrgent => Count > 0 && plan.Moves[_next].IsUrgent;

    /// <param name="slots">The most moves that may copy data. A change of leader takes no slot.</param>
    /// <param name="isDue">False while only urgent moves may start.</param>
    public List<PlannedMove> Take(int slots, bool isDue)
    {
        List<PlannedMove> taken = [];
        while (Count > 0 && taken.Count < MaxBatch && (isDue || IsNextUrgent))
        {
            PlannedMove move = plan.Moves[_next];
            if (move.Adding.Any() && --slots < 0)
                break;
            taken.Add(move);
            (_next, Bytes) = (_next + 1, Bytes - move.Bytes);
        }

        return taken;
    }

    /// <summary>The move as a record's target, or null if it is no longer safe or wanted.</summary>
    public PartitionTarget? TargetOf(ClusterImage image, PlannedMove move)
    {
        (string name, int index) = move.Partition;
        if (image.FindTopic(name) is not { } topic || index >= topic.Partitions.Count)
            return null;

        PartitionImage partition = topic.Partitions[index];
        long size = survey.Sizes.GetValueOrDefault(new PartitionId(topic.Id, index));
        bool isValid = partition.Reassignment is null && partition.Replicas.SequenceEqual(move.From)
            && image.IsAlive(partition.Leader) && move.From.Count(image.IsAlive) > move.From.Count / 2
            && move.Adding.All(broker => CanTake(image, broker, size))
            && (move.Reason == MoveReason.Drain
                ? move.From.Any(image.IsDraining)
                : !partition.IsPinned && move.From.All(image.IsAlive))
            && (move.IsUrgent || move.From.All(partition.InSync.Contains));
        return isValid ? new PartitionTarget(topic.Id, index, [.. move.To]) : null;
    }

    private bool CanTake(ClusterImage image, BrokerId broker, long size) =>
        image.IsAlive(broker) && image.TakesReplicas(broker) && !image.IsInMaintenance(broker)
        && survey.Disks.GetValueOrDefault(broker)?.Room > size + (size / 10);
}
