using Broker.Metadata;
using Broker.Metadata.Exchanges;
using Broker.Model;
using Broker.Model.Acls;
using Broker.Protocol;
using Broker.Server.Controller.Messages;
using Broker.Server.Exchanges.Services;
using Broker.Server.Queues.Messaging;
using Broker.Server.Queues.Routing;
using Broker.Server.Routing;
using Broker.Server.Security;
using Broker.Server.Services;

namespace Broker.Server.Queues.Admin;

/// <summary>
/// Creates a declared queue with RabbitMQ's defaults: one partition, immediate requeue and no dead-letter topic. The
/// topic, the group's configs and the declaration are one metadata change. Thread-safe.
/// </summary>
internal sealed class ReplicatedQueues(
    TopologyLog log, TopologyAccess access, QueueChanges changes, QueueDeleter deleter, ShareGroupRequests groups,
    ShareSubscriptions subscriptions, TopicService topics, ConsumerRegistry consumers, ShareStates states,
    TimeProvider time) : IReplicatedQueues
{
    /// <summary>RabbitMQ's limit of 16 MiB for a body, and the properties.</summary>
    private const int MaxMessageBytes = 17 << 20;

    /// <summary>A broker counts a new expiry as a use, and may apply it just after a brief consumer has left.</summary>
    private const long UseToleranceMs = 250;
    private const string AbandonedExpiryMs = "60000";

    public void Touch(QueueDeclaration queue) => consumers.Uses.Touch(queue.Topic);

    public async Task CreateAsync(CallContext call, QueueDeclaration queue, bool validateOnly)
    {
        try
        {
            foreach (string name in TopologyNames.TopicsFor(queue.VirtualHost, DelayQueues.TopicStemOf(queue)))
            {
                if (await TryCreateAsync(call, queue with { Topic = name }, validateOnly))
                    return;
            }
        }
        catch (AdminException failure)
        {
            throw ReplyException.Of(failure.Result, $"cannot declare {queue}: {failure.Message}");
        }

        ReplyException.ThrowIfInvalid($"all topic names for {queue} are taken; choose another name");
    }

    public async Task DeleteAsync(CallContext call, QueueDeclaration queue, bool ifEmpty, Func<Task>? confirm)
    {
        access.Require(call, AclOperation.Delete, Resource.Group(queue.Topic));
        try
        {
            if (log.Image.FindQueue(queue.Id) is { } found)
                await deleter.DeleteQueueAsync(call, found, force: !ifEmpty, confirm);
        }
        catch (AdminException failure) when (log.Image.FindTopic(queue.Id) is not null)
        {
            string text = failure.Cause?.Reason == RefusalReason.NotEmpty ? $"{queue} not empty"
                : failure.Code == ErrorCode.NonEmptyGroup ? $"{queue} in use: {failure.Message}"
                : $"cannot delete {queue}: {failure.Message}";
            throw ReplyException.Of(failure.Result, text);
        }
        catch (AdminException)
        {
            // Another client has deleted it.
        }

        await log.PublishAsync(call);
    }

    public async Task AutoDeleteAsync(CallContext self, QueueDeclaration queue, long since)
    {
        if (log.Image.FindQueue(queue.Id) is not { Topic: { } topic } found)
            return;
        try
        {
            if (found.Rules.ExpiresMs is null)
            {
                await changes.CommitAsync(
                    self, QueueChanges.Configure(topic, new() { [QueueConfigs.UnusedExpiryMs] = AbandonedExpiryMs }));
            }

            await deleter.DeleteQueueAsync(self, found, force: true, RequireUnusedAsync, isExpiry: true);
            await log.PublishAsync(self);
        }
        catch (AdminException failure)
        {
            if (log.Image.FindQueue(queue.Id) is { Rules.ExpiresMs: null })
                throw ReplyException.Of(failure.Result);
        }

        async Task RequireUnusedAsync()
        {
            // Uses have a resolution of 1 ms, and 0 means that the queue has a consumer.
            await Task.Delay(TimeSpan.FromMilliseconds(2), time, self.Cancellation);
            double requiredMs = Math.Max(1, time.GetElapsedTime(since).TotalMilliseconds - UseToleranceMs);
            if (((await consumers.IdleMsAsync([queue.Topic], self.Cancellation))?[0] ?? 0) < requiredMs)
                throw new AdminException(ErrorCode.NonEmptyGroup, null);

            await QueueExpiry.DescribeEndingAsync(self, states, found);
        }
    }

    /// <summary>The configs of a declared queue stay if only its topic is deleted, and may be replaced.</summary>
    private static bool IsFree(ClusterImage image, string name) =>
        image.FindTopic(name) is null && TopicNames.CheckCollision(image, name) is null
        && (!image.GroupConfigs.TryGetValue(name, out var configs)
            || configs.GetValueOrDefault(ShareConfigTable.DeadLetterTopic) == "");

    /// <summary>Returns false if another topic, group or user has the topic's name.</summary>
    private async Task<bool> TryCreateAsync(CallContext call, QueueDeclaration queue, bool validateOnly)
    {
        (string name, ClusterImage image) = (queue.Topic, log.Image);
        if (image.FindQueue(queue.VirtualHost, queue.Name) is not null)
            throw new AdminException(ErrorCode.TopicAlreadyExists, null);
        if (!IsFree(image, name) || access.NeedsAlias(call, queue))
            return false;

        access.RequireQueue(call, AclOperation.Create, queue);
        access.Require(call, AclOperation.AlterConfigs, TopologyAccess.ResourceOf(queue, AclResourceType.Group));
        CallContext authorized = call with { IsAuthorized = true };
        (Dictionary<string, string?> ofTopic, Dictionary<string, string?> ofGroup) = ConfigsOf(image.QueueOf(queue));
        TopicWish spec = changes.WithSizeLimit(
            new(name, queue.Id, 1, -1, [], [.. ofTopic]) { Principal = queue.Principal }, MaxMessageBytes);
        try
        {
            // Validated first, so that a refusal leaves no share group behind.
            AdminException.ThrowIfFailed((await topics.CreateAsync(authorized, [spec], validateOnly: true))[0]);
            if (validateOnly)
                return true;

            await deleter.FinishAsync(call, name);
            (string[] read, _, RouteError? error) = await subscriptions.DescribeAsync(authorized, name);
            if (error is { Code: not ErrorCode.GroupIdNotFound })
                throw new AdminException(error);
            if (Array.Exists(read, other => other != name && image.FindTopic(other) is not null))
                return false;

            await groups.CreateAsync(authorized, name);
            await changes.CommitAsync(
                call, new CreateTopics([spec], ValidateOnly: false), changes.ReplaceConfigs(name, ofGroup),
                ChangeTopology.Of(queue));
        }
        catch (AdminException failure) when (failure.Code == ErrorCode.GroupIdNotFound
            || (failure.Code == ErrorCode.InvalidTopicException && !IsFree(log.Image, name)))
        {
            return false;
        }

        await log.PublishAsync(call);
        return true;
    }

    private (Dictionary<string, string?> Topic, Dictionary<string, string?> Group) ConfigsOf(QueueImage queue)
    {
        // As in RabbitMQ, only its arguments, the disk and its team limit the backlog.
        var topic = QueueCreator.InOrder(
            QueueConfigs.TopicDefaults.Remove(QueueConfigs.MaxBacklogBytes).Add(QueueConfigs.IsQueue, "true"));
        Dictionary<string, string?> group =
            new() { [ShareConfigTable.DeadLetterTopic] = "", [ShareConfigTable.RetryBackoffMs] = "0" };
        changes.AddLockLimit(group);

        // A quorum queue has priorities without an argument.
        if (queue.Rules.IsQuorum)
            group[ShareConfigTable.PriorityEnable] = "true";
        foreach ((string config, string value) in queue.Declaration!.ImpliedConfigs)
            (GroupConfigTable.Find(config) is null ? topic : group)[config] = value;
        return (topic, group);
    }
}
