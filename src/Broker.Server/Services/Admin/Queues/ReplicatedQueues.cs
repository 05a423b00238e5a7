using Broker.Metadata;
using Broker.Metadata.Exchanges;
using Broker.Model.Acls;
using Broker.Protocol;
using Broker.Server.Configuration.Live;
using Broker.Server.Controller.Messages;
using Broker.Server.Messaging;
using Broker.Server.Routing.Requests;
using Broker.Server.Security;
using Broker.Server.Services.Exchanges;
using Broker.Server.Services.Share;

namespace Broker.Server.Services.Admin.Queues;

/// <summary>
/// Creates a declared queue with RabbitMQ's defaults: one partition, immediate requeue and no dead-letter topic. The
/// topic, the group's configs and the declaration are one metadata change. Thread-safe.
/// </summary>
internal sealed class ReplicatedQueues(
    TopologyLog log, TopologyAccess access, QueueChanges changes, QueueDeleter deleter, QueueRequests groups,
    TopicService topics, ConsumerRegistry consumers, QueueUses uses, LiveOptions options) : IReplicatedQueues
{
    /// <summary>RabbitMQ's limit of 16 MiB for a body, and the properties.</summary>
    private const int MaxMessageBytes = 17 << 20;

    public void Touch(QueueDeclaration queue) => uses.Touch(queue.Topic);

    public async Task CreateAsync(CallContext call, QueueDeclaration queue, bool validateOnly)
    {
        try
        {
            int longest = options.At(log.Image).Topics.MaxNameLength;
            foreach (string name in TopologyNames.TopicsFor(queue.VirtualHost, queue.Name, longest))
            {
                if (await TryCreateAsync(call, queue with { Topic = name }, validateOnly))
                    return;
            }
        }
        catch (AdminException failure)
        {
            throw ReplyException.Of(failure.Code, $"cannot declare {queue}: {failure.Message}");
        }

        ReplyException.ThrowIfInvalid($"all topic names for {queue} are taken; choose another name");
    }

    public async Task DeleteAsync(CallContext call, QueueDeclaration queue, bool ifEmpty)
    {
        access.Require(call, AclOperation.Delete, Resource.Group(queue.Topic));
        try
        {
            if (log.Image.FindTopic(queue.Id) is { } topic)
                await deleter.DeleteQueueAsync(call, topic, !ifEmpty, call.IsAuthorized ? RequireUnusedAsync : null);
        }
        catch (AdminException failure) when (log.Image.FindTopic(queue.Id) is not null)
        {
            throw ReplyException.Of(failure.Code, failure.Code switch
            {
                ErrorCode.PolicyViolation when ifEmpty => $"{queue} not empty",
                ErrorCode.NonEmptyGroup => $"{queue} in use: {failure.Message}",
                _ => $"cannot delete {queue}: {failure.Message}",
            });
        }
        catch (AdminException)
        {
            // Another client has deleted it.
        }

        await log.PublishAsync(call);

        // The broker's own deletion may have waited through an outage.
        async Task RequireUnusedAsync()
        {
            if (await consumers.FindAsync(queue.Topic) is [_, ..])
                throw new AdminException(ErrorCode.NonEmptyGroup, "it has consumers");
        }
    }

    /// <summary>The configs of a declared queue stay if only its topic is deleted, and may be replaced.</summary>
    private static bool IsFree(ClusterImage image, string name) =>
        image.FindTopic(name) is null && TopicNames.CheckCollision(image, name) is null
        && (!image.GroupConfigs.TryGetValue(name, out var configs)
            || configs.GetValueOrDefault(ShareConfigTable.DeadLetterTopic) == "");

    /// <summary>Returns false if another topic or group has the topic's name.</summary>
    private async Task<bool> TryCreateAsync(CallContext call, QueueDeclaration queue, bool validateOnly)
    {
        (string name, ClusterImage image) = (queue.Topic, log.Image);
        if (image.FindQueue(queue.VirtualHost, queue.Name) is not null)
            throw new AdminException(ErrorCode.TopicAlreadyExists, null);
        if (!IsFree(image, name))
            return false;

        access.RequireQueue(call, AclOperation.Create, queue);
        access.Require(call, AclOperation.AlterConfigs, Resource.Group(name));
        CallContext authorized = call with { IsAuthorized = true };
        (Dictionary<string, string?> ofTopic, Dictionary<string, string?> ofGroup) = ConfigsOf(queue.Settings);
        var spec = new TopicWish(name, queue.Id, 1, -1, [], [.. ofTopic]) { Principal = queue.Principal };
        try
        {
            // Validated first, so that a refusal leaves no share group behind.
            (ErrorCode code, string? message) = (await topics.CreateAsync(authorized, [spec], validateOnly: true))[0];
            AdminException.ThrowIfFailed(code, message);
            if (validateOnly)
                return true;

            await deleter.FinishAsync(call, name);
            await groups.CreateShareGroupAsync(authorized, name);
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

    private (Dictionary<string, string?> Topic, Dictionary<string, string?> Group) ConfigsOf(QueueArguments arguments)
    {
        var topic = QueueCreator.InOrder(QueueConfigs.TopicDefaults.Add(QueueConfigs.IsQueue, "true"));
        Dictionary<string, string?> group = new()
        {
            [ShareConfigTable.DeadLetterTopic] = "",
            [ShareConfigTable.RetryBackoffMs] = "0",
        };

        // Limits that an operator has chosen for the brokers apply to these queues too.
        if (options.At(log.Image).Topics.MaxMessageBytes == TopicSettings.Default.MaxMessageBytes)
            topic[TopicConfigTable.MaxMessageBytes] = $"{MaxMessageBytes}";
        if (options.Own.Groups.Share.HasDefaultLockLimits)
            group[ShareConfigTable.MaxRecordLocks] = ShareConfigTable.LocksByMemory;
        foreach ((_, string config, string value) in arguments.ToConfigs())
            (GroupConfigTable.Find(config) is null ? topic : group)[config] = value;

        // The argument counts only bodies, and the default backlog limit must not take effect before it.
        if (arguments.MaxLengthBytes is > 1 << 29 and long bytes)
            topic[QueueConfigs.MaxBacklogBytes] = $"{2 * Math.Min(bytes, long.MaxValue / 4)}";
        return (topic, group);
    }
}
