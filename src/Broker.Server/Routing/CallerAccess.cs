using Broker.Metadata;
using Broker.Model.Acls;
using Broker.Protocol;
using Broker.Server.Controller;
using Broker.Server.Queues.Services;
using Broker.Server.Security;
using Broker.Server.Timing;

namespace Broker.Server.Routing;

/// <summary>Authorizes one session's calls, and remembers the grants until the ACLs change. Thread-safe.</summary>
internal sealed class CallerAccess(CallContext caller, IClusterView cluster, Authorizer authorizer)
{
    private const int MaxGrants = 16;

    private readonly List<(AclOperation, Resource)> _granted = [];
    private object? _acls;

    public CallContext Caller => caller;

    /// <summary>The caller's context, marked as authorized, for calls that this class has checked.</summary>
    public CallContext Authorized => caller with { IsAuthorized = true };

    public RouteError? Authorize(AclOperation operation, Resource resource)
    {
        if (!authorizer.IsEnabled)
            return null;

        lock (_granted)
        {
            object? acls = authorizer.Version;
            if (!ReferenceEquals(acls, _acls) || _granted.Count == MaxGrants)
                _granted.Clear();
            _acls = acls;
            if (_granted.Contains((operation, resource)))
                return null;
            if (authorizer.Denial(caller, operation, resource) is { } denial)
            {
                return new(denial.Code, authorizer.IsReserved(caller, operation, resource)
                    ? denial.Message!
                    : $"{caller.Principal} lacks {operation} on {resource}.");
            }

            _granted.Add((operation, resource));
            return null;
        }
    }

    public RouteError? AuthorizeGroup(AclOperation operation, string group) =>
        Authorize(operation, Resource.Group(group))
        ?? (ShareGroupFinder.CheckId(group) is { } invalid ? new(invalid.Code, invalid.Message!) : null);

    /// <inheritdoc cref="ICallerSession.WhenRevokedAsync"/>
    public async Task<RouteError?> WhenRevokedAsync(
        AclOperation operation, string topic, string? group, CancellationToken stop)
    {
        var changed = new Wake();
        using IDisposable? watch = authorizer.Watch(caller, changed.Set);
        using CancellationTokenRegistration registration = stop.Register(changed.Set);
        while (watch is not null && !stop.IsCancellationRequested)
        {
            RouteError? denial = group is null ? null : Authorize(operation, Resource.Group(group));
            if ((denial ?? Authorize(operation, Resource.Topic(topic))) is { } error)
                return error;
            await changed.WaitAsync();
        }

        return null;
    }

    /// <summary>Create on the cluster covers every topic.</summary>
    public RouteError? AuthorizeCreation(string topic) =>
        authorizer.Allows(caller, AclOperation.Create, Resource.Cluster)
            ? null
            : Authorize(AclOperation.Create, Resource.Topic(topic));

    /// <summary>Authorizes, and adds the partitions that a topic has gained.</summary>
    public Routed<Destination> Refresh(Destination destination, AclOperation operation)
    {
        if (destination.Owner is not null)
        {
            return Authorize(operation, Resource.Topic(destination.Name)) is { } denial ? denial
                : !LostQueues.Contains(cluster, destination.Id) ? new Routed<Destination>(destination, null)
                : new RouteError(ErrorCode.UnknownTopicOrPartition, "The queue ended with its broker.");
        }

        (TopicImage? topic, RouteError? error) = Find(destination, operation);
        int count = topic?.Partitions.Count ?? 0;
        return error ?? new Routed<Destination>(
            count == destination.Partitions ? destination : destination with { Partitions = count }, null);
    }

    /// <summary>Authorizes, and returns the topic's current metadata.</summary>
    public Routed<TopicImage> Find(Destination topic, AclOperation operation) =>
        Authorize(operation, Resource.Topic(topic.Name)) is { } denial ? denial
        : cluster.Image.FindTopic(topic.Id) is { } found ? new Routed<TopicImage>(found, null)
        : new RouteError(ErrorCode.UnknownTopicOrPartition, $"Topic '{topic.Name}' was deleted.");
}
