using System.Collections.Immutable;
using Broker.Metadata;
using Broker.Model;
using Broker.Server.Controller.Messages;

namespace Broker.Server.Controller;

/// <summary>Plans a reassignment request as one decision, with one record for all accepted moves.</summary>
internal static class ReassignmentDecisions
{
    /// <summary>Each partition appears only once in the request, so the moves are independent.</summary>
    public static Decision Reassign(ClusterImage image, ReassignPartitions request, TopicDefaults defaults)
    {
        var targets = ImmutableArray.CreateBuilder<PartitionTarget>();
        var answers = ImmutableArray.CreateBuilder<TopicAnswer>(request.Wishes.Length);
        List<ReassignmentWish> granted = [];
        foreach (ReassignmentWish wish in request.Wishes)
        {
            Refusal? refusal = ReassignmentPlanner.Reassign(image, wish, defaults, out PartitionTarget? target);
            if (target is not null)
                targets.Add(target);
            if (refusal is null)
                granted.Add(PinIfShrinksInternal(image, wish));
            bool isDone = request.MayBeDone && refusal?.Reason == RefusalReason.NoReassignmentInProgress;
            answers.Add(AnswerOf(image.FindTopic(wish.Topic), wish, isDone ? null : refusal));
        }

        MetadataRecord[] moves = targets.Count == 0 ? [] : [new PartitionsReassigned(targets.ToImmutable())];
        return new Decision(
            [.. moves, .. PinPlanner.Change(image, granted), .. RecordChoices(image, granted, request.MayBeDone)],
            new ControllerReply(ControllerStatus.Done) { Topics = answers.MoveToImmutable() });
    }

    // The recorded origin of an internal topic is ignored, so only a pin keeps the GrowthPlanner from undoing this.
    private static ReassignmentWish PinIfShrinksInternal(ClusterImage image, ReassignmentWish wish) =>
        InternalTopics.IsInternal(wish.Topic) && wish.Pin == PinChange.Keep
        && wish.Replicas?.Length < Math.Min(TargetOf(image, wish).Length, DefaultReplication.SafeFactor)
            ? wish with { Pin = PinChange.Pin }
            : wish;

    /// <summary>
    /// Records that a user has set a low replication factor, or has confirmed the current one. Such a request pins
    /// nothing. It differs from a planner's move, which keeps the number of replicas and replaces one of them.
    /// </summary>
    private static IEnumerable<MetadataRecord> RecordChoices(
        ClusterImage image, IEnumerable<ReassignmentWish> granted, bool isRetry) => (
        from wish in granted
        where wish is { Pin: PinChange.Keep, Replicas.Length: < DefaultReplication.SafeFactor }
        let replicas = wish.Replicas!.Value
        let current = TargetOf(image, wish)
        let topic = image.Topics[wish.Topic].Id
        where (replicas.Length != current.Length || (!isRetry && replicas.SequenceEqual(current)))
            && image.SingleReplicaByDefault.GetValueOrDefault(topic, true)
        select new SingleReplicaCreated(topic, IsDefault: false)).Distinct();

    private static ImmutableArray<BrokerId> TargetOf(ClusterImage image, ReassignmentWish wish) =>
        image.Topics[wish.Topic].Partitions[wish.Partition].Target;

    private static TopicAnswer AnswerOf(TopicImage? topic, ReassignmentWish wish, Refusal? refusal) =>
        refusal is not null || topic is null
            ? new TopicAnswer(ControllerFault.Refused, refusal, wish.Topic, TopicId.Empty, 0, 0)
            : new TopicAnswer(
                ControllerFault.None,
                null,
                topic.Name,
                topic.Id,
                topic.Partitions.Count,
                wish.Replicas?.Length ?? topic.Partitions[wish.Partition].Original.Length);
}
