using Broker.Metadata;
using Broker.Model.Acls;
using Broker.Protocol;
using Broker.Protocol.Admin.Access;
using Broker.Server.Controller;
using Broker.Server.Queues.Admin;
using Broker.Server.Queues.DeadLetters;
using Broker.Server.Queues.Routing;
using Broker.Server.Routing;
using Broker.Server.Security;
using Broker.Server.Services;

namespace Broker.Server.Admin;

/// <summary>
/// Lists the work that the broker does with a user's permissions. Only dead letters are such work: restores, drains and
/// expiries are authorized once, and then run as the broker. Thread-safe.
/// </summary>
internal sealed class DependencyAdmin(IClusterView cluster, ShareSubscriptions subscriptions, Authorizer authorizer)
{
    private const int MaxListed = 1000;
    private const int MaxLookups = 64;

    private static readonly TimeSpan StepTimeout = TimeSpan.FromSeconds(2);

    public async Task<AccessDependenciesResponse> ListAsync(CallContext call, AccessDependenciesRequest request)
    {
        AdminException.ThrowIfFailed(authorizer.Denial(call, AclOperation.Describe, Resource.Cluster));
        if (request.Principal?.Split(':', 2) is not (null or ["User", not ""]))
            throw new AdminException(ErrorCode.InvalidRequest, "The principal must have the form User:NAME.");

        ClusterImage image = await cluster.CatchUpAsync(call);
        var letters = new DeadLetterDependencies(call, image, authorizer);
        IEnumerable<string> groups = letters.Groups().Where(
            group => request.Principal is null || request.Principal == $"{DeadLetterOwner.Of(group, image).Principal}");
        List<AccessDependency> found = [];

        // An unavailable coordinator must not delay the report again for each batch. Write is checked without it.
        bool hasCoordinators = true;
        foreach (string[] batch in groups.Chunk(MaxLookups))
        {
            foreach (Task<AccessDependency> each in Array.ConvertAll(batch, DescribeAsync))
                found.Add(await each);
        }

        return new([.. found.OrderByDescending(each => each.IsDenied).Take(MaxListed)]);

        async Task<AccessDependency> DescribeAsync(string group)
        {
            bool hasGroups = hasCoordinators && image.FindTopic(InternalTopics.ConsumerOffsets) is not null;
            if (image.FindQueue(group) is not null || !hasGroups)
                return letters.Describe(group, null);
            (string[]? sources, RouteError? error) =
                await subscriptions.FindAsync(call with { IsAuthorized = true, Timeout = StepTimeout }, group);
            if (error is { Code: not (ErrorCode.GroupIdNotFound or ErrorCode.InvalidGroupId) })
                hasCoordinators = false;
            return letters.Describe(group, sources);
        }
    }
}
