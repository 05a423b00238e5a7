using Broker.Metadata;
using Broker.Model.Acls;
using Broker.Protocol;
using Broker.Protocol.Admin.Access;
using Broker.Server.Controller;
using Broker.Server.Controller.Messages;
using Broker.Server.Security;
using Broker.Server.Security.Sasl;
using Broker.Server.Services;

namespace Broker.Server.Admin;

/// <summary>Changes a password in two steps, between which the old one works too. Thread-safe.</summary>
internal sealed class RotationAdmin(
    IClusterView cluster, IController controller, Passwords? passwords, Authorizer authorizer, AuditLog audit)
{
    public async Task<PasswordStates> DescribeAsync(CallContext call, DescribePasswordsRequest request)
    {
        IEnumerable<Rotation> rotations =
            from former in (await ReadAsync(call, AclOperation.Describe)).Access.Former.Values
            where former.OverlapCount > 0
            select new Rotation(former.User, former.OverlapCount);
        return new([.. rotations], [.. passwords?.ConfiguredUsers.Where(passwords.UsesConfigured) ?? []]);
    }

    public async Task<Rotation> RotateAsync(CallContext call, RotatePasswordRequest request)
    {
        ScramCredential[] current = await RequireUserAsync(call, request.User);
        if (request.Password == "")
            throw new AdminException(ErrorCode.UnacceptableCredential, "The password is empty.");

        RotatePassword rotate = new(
            request.User,
            [.. current.Select(each => Passwords.DeriveLike(each, request.Password))],
            [.. passwords?.ConfiguredOf(request.User) ?? []]);
        if (!request.ValidateOnly)
            AdminException.ThrowIfFailed(await CommitAsync(call, rotate, request.User));
        else
            AdminException.ThrowIfFailed(rotate.Plan(cluster.Image).Refusal);
        return new(request.User, cluster.Image.Access.FormerOf(request.User).OverlapCount);
    }

    public async Task<FinishedRotation> FinishAsync(CallContext call, FinishRotationRequest request)
    {
        await RequireUserAsync(call, request.User);
        ChangeResult result = await CommitAsync(call, new FinishRotation(request.User), request.User);
        if (result.Code != RefusalCode.Unconfirmed)
            AdminException.ThrowIfFailed(result);
        return new(result.Message);
    }

    private async Task<ClusterImage> ReadAsync(CallContext call, AclOperation operation)
    {
        AdminException.ThrowIfFailed(authorizer.Denial(call, operation, Resource.Cluster));
        return await cluster.CatchUpAsync(call);
    }

    private async Task<ScramCredential[]> RequireUserAsync(CallContext call, string user)
    {
        ClusterImage image = await ReadAsync(call, AclOperation.Alter);
        if (PasswordPlanner.RequireLevel(image, "Rotating a password") is { } tooOld)
            throw new AdminException(ErrorCode.UnsupportedVersion, tooOld.Message);
        ScramCredential[] current = [.. image.Access.CredentialsOf(user)];
        return (current is [] ? passwords?.ConfiguredOf(user) : current) is [_, ..] found
            ? found
            : throw new AdminException(
                ErrorCode.ResourceNotFound, $"There is no user {AuditLog.Quote(user)}; `broker user list` shows them.");
    }

    private async Task<ChangeResult> CommitAsync(CallContext call, PasswordRequest request, string user)
    {
        ChangeResult result = await controller.ChangePasswordsAsync(request, call.Timeout, AuditLog.Uncancelled);
        string action = request is RotatePassword ? nameof(RotatePassword) : nameof(FinishRotation);
        audit.ChangedAccess(call, action, Resource.Cluster, result.Code, $"User:{user}");
        return result;
    }
}
