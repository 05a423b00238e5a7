using Broker.Metadata;
using Broker.Model.Acls;
using Broker.Protocol;
using Broker.Protocol.Security;
using Broker.Server.Controller;
using Broker.Server.Security;
using Broker.Server.Security.Sasl;

namespace Broker.Server.Services.Access;

/// <param name="SaltedPassword">Null deletes the credential.</param>
internal sealed record CredentialSpec(string User, int Mechanism, int Iterations, byte[] Salt, byte[]? SaltedPassword);

/// <summary>Lists and changes SCRAM credentials, on any broker. Thread-safe.</summary>
internal sealed class UserService(
    IClusterView cluster, IController controller, SpentPasswords spent, Authorizer authorizer, AuditLog audit)
{
    private const int MaxLength = 255;

    /// <summary>Linearizable. Returns no keys.</summary>
    public async Task<(ChangeResult Error, ILookup<string, (int Mechanism, int Iterations)>?)>
        ListAsync(CallContext call)
    {
        if (authorizer.Denial(call, AclOperation.Describe, Resource.Cluster) is { } denial)
            return (denial, null);
        if (!await cluster.BarrierAsync(call.Timeout, call.Cancellation))
            return (ChangeResult.NoLeader, null);

        return (default, cluster.Image.Access.Credentials.ToLookup(c => c.User, c => (c.Mechanism, c.Iterations)));
    }

    /// <summary>Applies the changes of one user, all or none.</summary>
    public async Task<ChangeResult> AlterAsync(CallContext call, CredentialSpec[] specs)
    {
        if (authorizer.Denial(call, AclOperation.Alter, Resource.Cluster) is { } denial)
            return denial;
        if (specs.DistinctBy(spec => spec.Mechanism).Count() < specs.Length)
            return (ErrorCode.DuplicateResource, "A request can change a credential only once.");
        if (!await cluster.BarrierAsync(call.Timeout, call.Cancellation))
            return ChangeResult.NoLeader;
        if (specs.Select(Validate).FirstOrDefault(error => error is not null) is { } invalid)
            return invalid;

        // Without any stored credential, the user would get its configured password back.
        string user = specs[0].User;
        if (specs.All(spec => spec.SaltedPassword is null)
            && specs.Length == cluster.Image.Access.CredentialsOf(user).Count()
            && await spent.RecordAsync(user, call.Timeout, call.Cancellation) is { Code: not ErrorCode.None } unspent)
        {
            return unspent;
        }

        var change = new AccessChanged([], [], [], new([.. specs.Select(ToCredential)]));
        ChangeResult result = await controller.AlterAccessAsync(change, call.Timeout, AuditLog.Uncancelled);
        foreach (CredentialSpec spec in specs)
        {
            string action = spec.SaltedPassword is null ? "DeleteCredential" : "SetCredential";
            string detail = $"{ScramMechanism.Find(spec.Mechanism)} User:{spec.User}";
            audit.ChangedAccess(call, action, Resource.Cluster, result.Code, detail);
        }

        return result;
    }

    /// <summary>Creates or replaces the user's credentials for all mechanisms.</summary>
    public async Task<ChangeResult> SetPasswordAsync(CallContext call, string user, string password)
    {
        const int Iterations = ScramMechanism.MinIterations;
        IEnumerable<CredentialSpec> specs =
            from mechanism in ScramMechanism.All
            let salt = ScramMechanism.NewSalt()
            select new CredentialSpec(
                user, mechanism.Id, Iterations, salt, mechanism.SaltPassword(password, salt, Iterations));

        // Deriving the keys is expensive, so the caller is authorized first.
        return authorizer.Denial(call, AclOperation.Alter, Resource.Cluster) ?? await AlterAsync(call, [.. specs]);
    }

    /// <summary>Deletes all credentials of the user.</summary>
    public async Task<ChangeResult> DeleteAsync(CallContext call, string user)
    {
        var (error, stored) = await ListAsync(call);
        if (stored is null)
            return error;
        CredentialSpec[] specs = [.. stored[user].Select(c => new CredentialSpec(user, c.Mechanism, 0, [], null))];
        return specs.Length > 0
            ? await AlterAsync(call, specs)
            : (ErrorCode.ResourceNotFound, $"Cannot delete '{user}': there is no such user.");
    }

    private static ScramCredential ToCredential(CredentialSpec spec) => spec.SaltedPassword is { } salted
        ? Passwords.Derive(spec.User, ScramMechanism.Find(spec.Mechanism)!, spec.Iterations, spec.Salt, salted)
        : ScramCredential.Absent(spec.User, spec.Mechanism);

    private ChangeResult? Validate(CredentialSpec spec)
    {
        const ErrorCode Unacceptable = ErrorCode.UnacceptableCredential;
        if (spec.User.Length is 0 or > MaxLength || spec.User.Any(char.IsControl))
            return (Unacceptable, $"A user name must have 1 to {MaxLength} printable characters.");
        if (ScramMechanism.Find(spec.Mechanism) is not { } mechanism)
            return (ErrorCode.UnsupportedSaslMechanism, "Use SCRAM-SHA-256 or SCRAM-SHA-512.");
        if (spec.SaltedPassword is null)
        {
            return cluster.Image.Access.FindCredential(spec.User, spec.Mechanism) is null
                ? (ErrorCode.ResourceNotFound, $"The user has no {mechanism} credential.")
                : null;
        }

        if (spec.Iterations is < ScramMechanism.MinIterations or > ScramMechanism.MaxIterations)
            return (Unacceptable, $"Use {ScramMechanism.MinIterations} to {ScramMechanism.MaxIterations} iterations.");

        return spec.Salt.Length is 0 or > MaxLength || spec.SaltedPassword.Length != mechanism.KeyLength
            ? (Unacceptable, $"Use a salt of 1 to {MaxLength} bytes and a salted password of {mechanism.KeyLength}.")
            : null;
    }
}
