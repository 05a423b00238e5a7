using Broker.Protocol;

namespace Broker.Server.Groups.Share;

/// <summary>A share group after an operation. A failed operation changes nothing.</summary>
internal sealed record ShareResult(ShareGroup Group, ErrorCode Error = ErrorCode.None, string? Message = null)
{
    public static ShareResult Failed(string group, ErrorCode error, string? message = null) =>
        new(new ShareGroup(group), error, message);

    public static ShareResult NotFound(string group) =>
        Failed(group, ErrorCode.GroupIdNotFound, $"Share group '{group}' does not exist.");
}
