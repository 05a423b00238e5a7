using Broker.Metadata;
using Broker.Model;
using Broker.Model.Acls;
using Broker.Protocol;
using Broker.Protocol.Admin.Restoring;
using Broker.Replication;
using Broker.Server.Controller;
using Broker.Server.Controller.Messages;
using Broker.Server.Health;
using Broker.Server.Queues.Admin;
using Broker.Server.Routing.Requests;
using Broker.Server.Security;
using Broker.Server.Services;

namespace Broker.Server.Admin.Restoring;

/// <summary>
/// Reports the topic restores in progress. On the metadata leader it also ends them: once all partitions are filled, it
/// commits the groups' offsets and opens the topic to clients. It keeps nothing that a failover could lose.
/// </summary>
internal sealed class RunningRestores(
    IClusterView cluster,
    MetadataWatch watch,
    IBackupCatalog? catalog,
    QueueChanges changes,
    GroupRequests groups,
    Authorizer authorizer,
    TimeProvider time)
{
    private static readonly TimeSpan Poll = TimeSpan.FromMilliseconds(500);
    private static readonly TimeSpan StepTimeout = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan WarnAfter = TimeSpan.FromSeconds(30);

    // On the metadata leader: what holds up each restore.
    private volatile Dictionary<TopicId, Obstacle> _stuck = [];

    public void Register(HealthConditions health) => health.Add(
        "topic_restore_stuck", Severity.Warning,
        () => Stuck.Count() is > 0 and int count
            ? $"{count} topic restore(s) cannot finish. Fix the cause, or delete the topic to cancel."
            : null,
        (_, _) => Stuck.Select(each => new Affected(Affected.Topic, each.Topic, Note: each.Problem)));

    private IEnumerable<Obstacle> Stuck => _stuck.Values.Where(each => time.GetElapsedTime(each.Since) >= WarnAfter);

    public async Task<ListRestoresResponse> ListAsync(CallContext call, ListRestoresRequest request)
    {
        // Without a name this only informs, and must work without a metadata leader.
        if (request.Topic is { } name)
        {
            AdminException.ThrowIfFailed(authorizer.Denial(call, AclOperation.Describe, Resource.Topic(name)));
            await cluster.CatchUpAsync(call);
        }

        ClusterImage image = cluster.Image;
        if (request.Topic is not null && image.FindTopic(request.Topic) is null)
            throw new AdminException(ErrorCode.UnknownTopicOrPartition, "The topic does not exist, or was deleted.");

        // A caller who names the topic is waiting for it, and waiting does not help against a permanent error.
        if (request.Topic is not null && ObstacleOf(image, request.Topic) is { IsPermanent: true } obstacle)
        {
            throw new AdminException(
                obstacle.Code,
                $"{obstacle.Problem} The restore resumes once that is fixed; to cancel, delete the topic.");
        }

        return new(
        [
            .. from status in await StatusesAsync(image, call.Cancellation)
               where (request.Topic ?? status.Topic) == status.Topic
                   && authorizer.Allows(call, AclOperation.Describe, Resource.Topic(status.Topic))
               select status with { Problem = status.Problem ?? ObstacleOf(image, status.Topic)?.Problem },
        ]);
    }

    public async Task RunAsync(CancellationToken stop)
    {
        CallContext call = CallContext.OfBroker(cluster.Self, stop) with { Timeout = StepTimeout };
        while (true)
        {
            if (!HasWork(cluster.Image))
                _stuck = [];
            await watch.UntilAsync(HasWork, Timeout.InfiniteTimeSpan, stop);
            await Task.Delay(Poll, time, stop);

            ClusterImage image = cluster.Image;
            Dictionary<TopicId, Obstacle> stuck = [];
            foreach (TopicRestoreStatus status in await StatusesAsync(image, stop))
            {
                TopicImage topic = image.Topics[status.Topic];
                (ErrorCode code, string? problem) = status.FinishedPartitions == status.Partitions
                    ? await TryEndAsync(call, topic)
                    : (ErrorCode.None, status.Problem);
                long since = _stuck.GetValueOrDefault(topic.Id)?.Since ?? time.GetTimestamp();
                if (problem is not null)
                    stuck[topic.Id] = new(topic.Name, code, problem, since);
            }

            _stuck = stuck;
        }
    }

    private bool HasWork(ClusterImage image) => !image.TopicRestores.IsEmpty && watch.Leadership.Leader == cluster.Self;

    private Obstacle? ObstacleOf(ClusterImage image, string topic) =>
        image.Topics[topic].Id is var id && image.TopicRestores.ContainsKey(id) ? _stuck.GetValueOrDefault(id) : null;

    private async Task<TopicRestoreStatus[]> StatusesAsync(ClusterImage image, CancellationToken cancellation)
    {
        if (image.TopicRestores.IsEmpty)
            return [];

        var reports = (catalog is null ? [] : await catalog.ProgressAsync(cancellation))
            .OrderByDescending(each => each.IsDone).DistinctBy(each => each.Id)
            .Where(each => image.FindPartition(each.Id) is not null).ToLookup(each => each.Id.Topic);
        return
        [
            .. from topic in image.Topics.Values
               where image.TopicRestores.ContainsKey(topic.Id)
               let led = reports[topic.Id]
               let silent = topic.Partitions.Count - led.Count()
               select new TopicRestoreStatus(
                   topic.Name, image.TopicRestores[topic.Id].Point, topic.Partitions.Count,
                   led.Count(each => each.IsDone), led.Sum(each => each.RemainingOffsets),
                   led.Select(each => each.Error).FirstOrDefault(error => error is not null)
                       ?? (silent > 0 ? $"Waiting for {CountText.Of(silent, "partition leader")}." : null)),
        ];
    }

    /// <summary>Returns the error, if there is one.</summary>
    private async Task<(ErrorCode Code, string? Problem)> TryEndAsync(CallContext call, TopicImage topic)
    {
        try
        {
            if (cluster.Image.TopicRestores.GetValueOrDefault(topic.Id) is { WithGroups: true } restore)
            {
                foreach (var group in await catalog!.OffsetsOfAsync(restore, call.Cancellation))
                {
                    // Another leader may have ended the restore, and the group moved on.
                    await cluster.CatchUpAsync(call);
                    if (cluster.Image.TopicRestores.ContainsKey(topic.Id))
                        await groups.CommitAsync(call, group.Key, topic.Name, group);
                }
            }

            await changes.CommitAsync(call, new EndTopicRestore(topic.Id));
            return default;
        }
        catch (Exception failure) when (failure is AdminException or IOException)
        {
            await Task.Delay(4 * Poll, time, call.Cancellation);
            return ((failure as AdminException)?.Code ?? ErrorCode.KafkaStorageError, failure.Message);
        }
    }

    /// <param name="Since">The timestamp since which something has held up the restore.</param>
    private sealed record Obstacle(string Topic, ErrorCode Code, string Problem, long Since)
    {
        /// <summary>Members leave, budgets free up and brokers return, but these need an operator.</summary>
        public bool IsPermanent =>
            Code is ErrorCode.GroupIdNotFound or ErrorCode.InvalidGroupId or ErrorCode.InvalidCommitOffsetSize;
    }
}
