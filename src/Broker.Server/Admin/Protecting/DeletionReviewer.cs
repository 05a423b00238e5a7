using Broker.Metadata;
using Broker.Model;
using Broker.Model.Acls;
using Broker.Protocol;
using Broker.Protocol.Admin;
using Broker.Protocol.Admin.Protecting;
using Broker.Server.Controller;
using Broker.Server.Queues;
using Broker.Server.Queues.Admin;
using Broker.Server.Queues.Messaging;
using Broker.Server.Queues.Routing;
using Broker.Server.Routing;
using Broker.Server.Security;
using Broker.Server.Services;

namespace Broker.Server.Admin.Protecting;

/// <summary>Finds what uses, or has generated, the topics and queues of a dry run. The caller authorizes.</summary>
internal sealed class DeletionReviewer(
    ITopicReaders readers, ShareSubscriptions subscriptions, ConsumerRegistry consumers, DeletionCheck check,
    AdminService admin, Authorizer authorizer)
{
    private const int MaxLookups = 32;
    private const int MaxNames = 5;

    public async Task<Dictionary<ProposedChange, ChangeReview>> ReviewAsync(
        CallContext call, ClusterImage image, ProposedChange[] changes)
    {
        IEnumerable<TopicImage> topics = changes.Select(each => image.FindTopic(each.Name)).OfType<TopicImage>();
        Dictionary<string, TopicReaders>? found = await readers.FindAsync(topics, TimeSpan.Zero, call.Cancellation);
        Dictionary<ProposedChange, ChangeReview> reviews = [];
        foreach (ProposedChange[] batch in changes.Distinct().Chunk(MaxLookups))
        {
            foreach ((ProposedChange change, Task<ChangeReview> review) in batch.Zip(Array.ConvertAll(batch, OfAsync)))
                reviews[change] = await review;
        }

        return reviews;

        async Task<ChangeReview> OfAsync(ProposedChange change)
        {
            if (change.Kind == ProposedChange.DeclaredQueue)
                return await ReviewTransientAsync(call, change);
            (string name, TopicReaders? used) = (change.Name, found?.GetValueOrDefault(change.Name));
            bool isQueue = image.FindQueue(name) is not null;
            bool isUnknown = found is null;
            string[] warnings = (change.Kind == ProposedChange.Topic ? image.FindTopic(name) is not null : isQueue)
                ? [.. WarningsOf(call, name, used)]
                : [$"there is no such {change.Kind}"];
            if (!isQueue && DeadLetterReferences.FindUser(image, name, except: "") is { } sender)
                warnings = [.. warnings, $"it has the dead letters of {check.NameOf(call, sender)}"];
            return new([], warnings)
            {
                NeedsForce = isQueue && change.ChecksContents ? await CheckContentsAsync(call, image, change) : null,
                InUse = isQueue ? await DescribeConsumersAsync(call, image, name) : null,
                Owner = HasHiddenSender(call, image, name) ? "another group, as its dead-letter topic"
                    : isQueue ? null
                    : used?.Generator is { } group ? $"the Kafka Streams application of {check.NameOf(call, group)}"
                    : GeneratedTopics.OwnerOf(name, mayBeOfStreams: isUnknown),
            };
        }
    }

    /// <summary>Of the dead-letter topic that a deletion may take with it. A topic's deletion leaves it.</summary>
    public DeadLetterScan? ScanOf(CallContext call, ClusterImage image, ProposedChange change) =>
        change.Kind == ProposedChange.Queue && image.FindQueue(change.Name) is { } queue
            ? check.BeginScan(call, queue, force: false)
            : null;

    /// <summary>A listing has the backlog by which the owner refuses a deletion, and does not count as a use.</summary>
    private async Task<ChangeReview> ReviewTransientAsync(CallContext call, ProposedChange change)
    {
        QueuePage page = await admin.RunAsync(call, QueueOperations.List, new(Id: change.Name));
        long? backlog = page.Queues is [var queue] ? queue.Backlog : null;
        string contents = backlog is { } count ? $"has {CountText.Of(count, "message")}" : "may have messages";
        return new([], [], InUse: page.Queues is [{ Consumers: > 0 }] ? "it has consumers" : null)
        {
            NeedsForce = change.ChecksContents && backlog != 0 ? $"it {contents}" : null,
        };
    }

    private async Task<string?> CheckContentsAsync(CallContext call, ClusterImage image, ProposedChange change)
    {
        AdminException.ThrowIfFailed(authorizer.Denial(call, AclOperation.Delete, Resource.Group(change.Name)));
        QueueImage queue = image.FindQueue(change.Name)!;
        DeadLetterScan? letters = ScanOf(call, image, change);
        try
        {
            await check.RequireUnusedAsync(call with { IsAuthorized = true }, queue, letters, force: false);
            return null;
        }
        catch (AdminException e) when (e.Code is ErrorCode.PolicyViolation or ErrorCode.NonEmptyGroup)
        {
            // Force deletes a topic in spite of its consumers, but not a queue.
            return e.Code == ErrorCode.NonEmptyGroup && change.Kind != ProposedChange.Topic ? null : e.Message;
        }
    }

    /// <summary>A plan keeps only the dead-letter topics of groups whose configs it can read.</summary>
    private bool HasHiddenSender(CallContext call, ClusterImage image, string topic) =>
        DeadLetterReferences.GroupsNaming(image, topic).Any(group =>
            group != topic && !authorizer.Allows(call, AclOperation.DescribeConfigs, Resource.Group(group)));

    private IEnumerable<string> WarningsOf(CallContext call, string topic, TopicReaders? used)
    {
        string[] groups = [.. (used?.ShareGroups ?? []).Concat(used?.Offsets.Keys.AsEnumerable() ?? [])
            .Where(group => group != topic).Order(StringComparer.Ordinal)];
        string[] names = [.. groups.Select(group => check.NameOf(call, group)).Distinct()];
        string more = names.Length > MaxNames ? $" and {names.Length - MaxNames} more" : "";
        return names is [] ? [] : [$"it is read by {string.Join(", ", names.Take(MaxNames))}{more}"];
    }

    /// <summary>A queue whose coordinator does not respond counts as in use.</summary>
    private async Task<string?> DescribeConsumersAsync(CallContext call, ClusterImage image, string queue)
    {
        // Without that topic, no group has existed yet.
        bool hasGroups = image.FindTopic(InternalTopics.ConsumerOffsets) is not null;
        Task<QueueReceiver[]> attached = consumers.FindAsync(queue);
        (_, bool hasMembers, RouteError? error) =
            hasGroups ? await subscriptions.DescribeAsync(call with { IsAuthorized = true }, queue) : default;
        string[] protocols =
            [.. (await attached).Select(each => each.Protocol).Concat(hasMembers ? ["Kafka"] : []).Distinct()];
        return protocols is not [] ? $"it has consumers ({string.Join(", ", protocols)})"
            : error is { Code: not ErrorCode.GroupIdNotFound } ? "it may have consumers: its coordinator is unavailable"
            : null;
    }
}
