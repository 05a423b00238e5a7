using Broker.Metadata;
using Broker.Server.Controller.Messages;

namespace Broker.Server.Controller;

/// <summary>
/// Plans the steps of a queue deletion. A step whose condition no longer holds changes nothing, so each can be repeated
/// or arrive late. The sender reads the outcome from the image.
/// </summary>
internal static class QueueDecisions
{
    public static Decision Begin(ClusterImage image, BeginQueueDeletion request) => When(
        image.FindTopic(request.Queue)?.Id == request.Deletion.Topic
            && image.GroupOf(request.Queue).Deletion?.Topic != request.Deletion.Topic,
        new QueueDeletionChanged(request.Queue, request.Deletion));

    /// <summary>
    /// A partition that was added after the check has no fence, and may hold jobs. The dead-letter topic may also have
    /// become a queue, or gained a user.
    /// </summary>
    public static Decision Commit(ClusterImage image, CommitQueueDeletion request) => When(
        image.GroupOf(request.Queue).Deletion?.Index == request.Index
            && request.Topics.All(id => image.FindTopic(id) is { } topic && BelongsTo(request.Queue, topic, image))
            && request.Topics.Sum(id => image.FindTopic(id)!.Partitions.Count) == request.Partitions,
        [
            .. request.Topics.Select(id => new TopicDeleted(id)),
            new GroupConfigsChanged(request.Queue, image.ConfigsOfGroup(request.Queue).Clear()),
        ]);

    public static Decision End(ClusterImage image, EndQueueDeletion request) => When(
        image.GroupOf(request.Queue).Deletion is { } deletion && deletion.Index == request.Index
            && request.IsRollback == (image.FindTopic(deletion.Topic) is not null),
        new QueueDeletionChanged(request.Queue, null));

    private static bool BelongsTo(string queue, TopicImage topic, ClusterImage image) => topic.Name == queue
        || (image.FindQueue(topic) is null && DeadLetterReferences.FindUser(image, topic.Name, queue) is null);

    private static Decision When(bool condition, params MetadataRecord[] records) =>
        new(condition ? records : [], new ControllerReply(ControllerStatus.Done));
}
