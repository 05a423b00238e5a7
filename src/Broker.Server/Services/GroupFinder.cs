using Broker.Model.Acls;
using Broker.Protocol;
using Broker.Server.Groups;
using Broker.Server.Security;

namespace Broker.Server.Services;

/// <summary>Authorizes an operation on a group and finds its coordinator on this broker.</summary>
internal sealed class GroupFinder(GroupCoordinators groups, Authorizer authorizer)
{
    /// <param name="allowEmptyId">For the operations in which Kafka still accepts the empty group id.</param>
    /// <returns>Null if there is an error.</returns>
    public GroupCoordinator? Find(
        in CallContext call, AclOperation operation, string group, out ErrorCode error, bool allowEmptyId = false)
    {
        GroupCoordinator? coordinator = null;
        if (authorizer.Denies(call, operation, Resource.Group(group)))
            error = ErrorCode.GroupAuthorizationFailed;
        else
            error = group.Length > 0 || allowEmptyId ? groups.Find(group, out coordinator) : ErrorCode.InvalidGroupId;
        return coordinator;
    }
}
