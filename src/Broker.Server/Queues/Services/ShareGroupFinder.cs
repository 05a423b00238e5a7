using Broker.Model.Acls;
using Broker.Protocol;
using Broker.Server.Groups;
using Broker.Server.Groups.Share;
using Broker.Server.Security;

namespace Broker.Server.Queues.Services;

/// <summary>The checks that precede every share group operation, and the lookup of its local coordinator.</summary>
internal sealed class ShareGroupFinder(GroupCoordinators groups, Authorizer authorizer)
{
    /// <summary>For ids that are stored once per member.</summary>
    public const int MaxIdLength = 1_000;

    /// <returns>Null if the id is valid.</returns>
    public static (ErrorCode Code, string? Message)? CheckId(string group) =>
        string.IsNullOrWhiteSpace(group) || group.Length > MaxIdLength
            ? (ErrorCode.InvalidGroupId, $"A group id needs 1 to {MaxIdLength} characters.")
            : null;

    /// <returns>Null if the ACLs and the group id allow the operation.</returns>
    public ShareResult? Reject(in CallContext call, AclOperation operation, string group) =>
        (authorizer.Denial(call, operation, Resource.Group(group)) ?? CheckId(group)) is { } refusal
            ? ShareResult.Failed(group, refusal.Code, refusal.Message)
            : null;

    public ShareResult Describe(string group)
    {
        ErrorCode error = groups.Find(group, out GroupCoordinator? coordinator);
        return coordinator?.DescribeShare(group) ?? ShareResult.Failed(group, error);
    }

    public Task<ShareResult> CallAsync(string group, Func<GroupCoordinator, Task<ShareResult>> operation)
    {
        ErrorCode error = groups.Find(group, out GroupCoordinator? coordinator);
        return coordinator is null ? Task.FromResult(ShareResult.Failed(group, error)) : operation(coordinator);
    }
}
