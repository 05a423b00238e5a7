using System.Runtime.CompilerServices;
using Broker.Model.Acls;
using Broker.Protocol;
using Broker.Server.Configuration;

namespace Broker.Server.Security;

/// <summary>
/// Decides what a caller may do. A super user may do everything; otherwise a matching deny ACL wins over any allow
/// ACL, and the default is to deny. Thread-safe.
/// </summary>
/// <param name="acls">The current ACLs. Returns the same instance until they change.</param>
internal sealed class Authorizer(
    AuthorizationOptions options, Func<IReadOnlyCollection<AclBinding>> acls, AuditLog audit, TimeProvider time)
{
    private const int Everything = int.MaxValue;

    /// <summary>An identical denial, as for each partition of a request, is logged once in this interval.</summary>
    private static readonly TimeSpan RepeatInterval = TimeSpan.FromSeconds(1);

    private readonly ConditionalWeakTable<Principal, Identity> _identities = [];
    private readonly Lock _gate = new();
    private volatile AclIndex _index = new([]);
    private (Principal?, string?, AclOperation, Resource) _lastDenial;
    private long _lastDenialAt;

    public bool IsEnabled => options.IsEnabled;

    private AclIndex Index
    {
        get
        {
            if (ReferenceEquals(_index.Source, acls()))
                return _index;

            lock (_gate)
                return ReferenceEquals(_index.Source, acls()) ? _index : _index = new AclIndex(acls());
        }
    }

    /// <summary>Checks without auditing: for filtering a listing, or when another permission also suffices.</summary>
    public bool Allows(in CallContext call, AclOperation operation, Resource resource) =>
        (Evaluate(call, resource) & AclIndex.Bit(operation)) != 0;

    /// <summary>Checks an operation that the caller attempted, and audits a denial.</summary>
    public bool Denies(in CallContext call, AclOperation operation, Resource resource)
    {
        if (Allows(call, operation, resource))
            return false;

        lock (_gate)
        {
            (Principal?, string?, AclOperation, Resource) denial = (call.Principal, call.Address, operation, resource);
            if (denial == _lastDenial && time.GetElapsedTime(_lastDenialAt) < RepeatInterval)
                return true;
            (_lastDenial, _lastDenialAt) = (denial, time.GetTimestamp());
        }

        audit.Denied(call, operation.ToString(), resource.ToString());
        return true;
    }

    /// <summary>Like <see cref="Denies"/>, with the error to return. Null if the operation is allowed.</summary>
    public (ErrorCode Code, string? Message)? Denial(in CallContext call, AclOperation operation, Resource resource) =>
        Denies(call, operation, resource)
            ? (resource.DenialCode,
                $"{call.Principal} lacks the {operation} permission on this {resource.Type} resource. "
                + "An administrator can grant it with 'broker acl add'.")
            : null;

    public bool CanSeeTopic(in CallContext call, string topic) =>
        Allows(call, AclOperation.Describe, Resource.Topic(topic));

    /// <summary>Whether the operation is allowed on at least one possible topic.</summary>
    public bool AllowsAnyTopic(in CallContext call, AclOperation operation) =>
        Allows(call, operation, Resource.Topic(""))
        || Index.AllowsAny(IdentityOf(call.Principal).Names, call.Address, AclResourceType.Topic, operation);

    /// <summary>The allowed operations as a bit field indexed by <see cref="AclOperation"/> (KIP-430).</summary>
    public int OperationsOn(in CallContext call, Resource resource) =>
        Evaluate(call, resource) & resource.Operations.Sum(AclIndex.Bit);

    private int Evaluate(in CallContext call, Resource resource)
    {
        if (!options.IsEnabled || call.IsAuthorized)
            return Everything;

        Identity identity = IdentityOf(call.Principal);
        return identity.IsSuperUser
            ? Everything
            : Index.Evaluate(identity.Names, call.Address, resource) ?? (options.AllowIfNoAclFound ? Everything : 0);
    }

    private Identity IdentityOf(Principal principal)
    {
        AclIndex index = Index;
        if (_identities.TryGetValue(principal, out Identity? identity) && identity.Version == index.Version)
            return identity;

        string[] users = [.. new[] { principal.ToString(), "User:" + principal.FormerName }.Distinct()];
        string[] names =
            [.. users, .. users.SelectMany(user => index.RolesOf(user)), .. principal.Roles.Select(Role)];
        identity = new Identity(names, names.Intersect(options.SuperUsers).Any(), index.Version);
        _identities.AddOrUpdate(principal, identity);
        return identity;
    }

    private static string Role(string name) => "Role:" + name;

    private sealed record Identity(string[] Names, bool IsSuperUser, object Version);
}
