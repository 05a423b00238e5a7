using Broker.Protocol;

namespace Broker.Server.Handlers.Acls;

/// <summary>The result of an ACL request without an authorizer. MirrorMaker skips its ACL sync on this code.</summary>
internal static class NoAuthorizer
{
    public static (ErrorCode Code, string Message) Error =>
        (ErrorCode.SecurityDisabled, "No authorizer is configured on the broker.");
}
