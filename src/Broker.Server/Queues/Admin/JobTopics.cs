using Broker.Metadata;
using Broker.Model.Acls;
using Broker.Protocol;
using Broker.Server.Controller;
using Broker.Server.Queues.Routing;
using Broker.Server.Queues.Services;
using Broker.Server.Routing;
using Broker.Server.Security;
using Broker.Server.Services;

namespace Broker.Server.Queues.Admin;

/// <summary>Finds the topics that hold a share group's jobs, and requires Read on them. Thread-safe.</summary>
internal sealed class JobTopics(IClusterView cluster, ShareSubscriptions subscriptions, Authorizer authorizer)
{
    /// <summary>A transient queue has no topic, so a request can only repeat its id.</summary>
    public static void RequireNone(QueueImage transient, string id, string? only)
    {
        if (only is not null && only != id)
            throw new AdminException(ErrorCode.InvalidRequest, $"Transient {transient.Declaration} has no topic.");
    }

    /// <param name="group">As <see cref="QueueNames.FindAsync"/> has resolved it.</param>
    /// <param name="operation">What the caller needs on the group.</param>
    /// <param name="only">Null for the group's own topic or, if it has none, all topics that it reads.</param>
    public async Task<TopicImage[]> FindAsync(CallContext call, AclOperation operation, string group, string? only)
    {
        AdminException.ThrowIfFailed(authorizer.Denial(call, operation, Resource.Group(group)));
        AdminException.ThrowIfFailed(ShareGroupFinder.CheckId(group));
        bool isOwn = (only ?? group) == group && cluster.Image.GroupOf(group).Kind.ReadsNamesake;
        string[] read = isOwn ? [group] : await FindReadAsync(call, group);
        string[] names = only is null ? read : [only];
        bool isNameKnown = isOwn || only is not null;
        foreach (string name in names)
            AdminException.ThrowIfFailed(authorizer.Denial(call, AclOperation.Read, Resource.Topic(name), isNameKnown));

        TopicImage[] topics = [.. names.Intersect(read).Select(cluster.Image.FindTopic).OfType<TopicImage>()];
        return only is null || topics.Length > 0 ? topics : throw new AdminException(
            ErrorCode.UnknownTopicOrPartition, $"Share group '{group}' does not read a topic '{only}'.");
    }

    private async Task<string[]> FindReadAsync(CallContext call, string group)
    {
        (string[]? topics, RouteError? error) = await subscriptions.FindAsync(call with { IsAuthorized = true }, group);
        return topics ?? throw new AdminException(
            error!.Code,
            error.Code == ErrorCode.GroupIdNotFound ? $"No queue or share group is named '{group}'." : error.Message);
    }
}
