using System.Runtime.CompilerServices;
using Broker.Metadata;
using Broker.Metadata.Exchanges;
using Broker.Model.Acls;
using Broker.Protocol;
using Broker.Server.Configuration;
using Broker.Server.Configuration.Live;
using Broker.Server.Health;

namespace Broker.Server.Security;

/// <summary>
/// Decides what a caller may do. A super user may do everything; otherwise a matching deny ACL wins over any allow
/// ACL, and the default is to deny. No ACL opens another user's temporary queue for reading. Thread-safe.
/// </summary>
/// <param name="acls">The current ACLs. Returns the same instance until they change.</param>
internal sealed class Authorizer(
    AuthorizationOptions own, Func<IReadOnlyCollection<AclBinding>> acls, AuditLog audit, TimeProvider time)
{
    private const int Everything = int.MaxValue;
    private const int MaxQuotedLength = 255;

    /// <summary>An identical denial, as for each partition of a request, is logged once in this interval.</summary>
    private static readonly TimeSpan RepeatInterval = TimeSpan.FromSeconds(1);

    private readonly ConditionalWeakTable<Principal, Identity> _identities = [];
    private readonly AccessWatchers _watchers = new();
    private readonly Lock _gate = new();
    private volatile Rules _rules = new(new([]), own);
    private (Principal?, string?, AclOperation, Resource) _lastDenial;
    private long _lastDenialAt;

    public bool IsEnabled => Options is { IsEnabled: true } or { RefusesAnonymous: true };

    /// <summary>Read it before authorizing. The decision holds while this returns the same instance.</summary>
    public object? Version => IsEnabled ? Index.Version : null;

    /// <summary>The current image, for its virtual hosts and declared queues.</summary>
    public Func<ClusterImage> Image { get; init; } = () => ClusterImage.Empty;

    /// <summary>Resolves the cluster's options, which replace the broker's own.</summary>
    public AgreedAccess? Agreed { get; init; }

    /// <summary>The same instance until the options change.</summary>
    public AuthorizationOptions Options => Agreed?.At(Image()).Authorization ?? own;

    private IReadOnlyDictionary<string, string> Hosts => Image().Topology.Hosts;

    private AclIndex Index => Current.Index;

    // Other options get a new index too, because its version is what invalidates earlier decisions.
    private Rules Current
    {
        get
        {
            if (_rules is var known && IsCurrent(known))
                return known;

            lock (_gate)
                return IsCurrent(_rules) ? _rules : _rules = new(Follow(_rules.Index), Options);

            bool IsCurrent(Rules rules) => rules.Index is var index && ReferenceEquals(rules.Options, Options) &&
                ReferenceEquals(index.Source, acls()) && (!index.HasHostAcls || ReferenceEquals(index.Hosts, Hosts));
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
    /// <param name="isNameKnown">
    /// False if the broker looked the name up. The error then has it only if the caller may describe the resource.
    /// </param>
    public (ErrorCode Code, string? Message)? Denial(
        in CallContext call, AclOperation operation, Resource resource, bool isNameKnown = true) =>
        Denies(call, operation, resource)
            ? (resource.DenialCode, Explain(call, operation, resource, isNameKnown))
            : null;

    /// <summary>A topic's copy chooses offsets, keeps other writers out, and moves the log start.</summary>
    public (ErrorCode Code, string? Message)? DenialOfCopy(in CallContext call, string topic) =>
        Denial(call, AclOperation.Write, Resource.Topic(topic))
        ?? Denial(call, AclOperation.Alter, Resource.Topic(topic))
        ?? Denial(call, AclOperation.Delete, Resource.Topic(topic));

    /// <summary>The message of a <see cref="Denial"/>.</summary>
    public string Explain(in CallContext call, AclOperation operation, Resource resource, bool isNameKnown)
    {
        // A request can have a long name once, and get an error for each of many partitions.
        string subject = resource.Name.Length <= MaxQuotedLength
            && (isNameKnown || Allows(call, AclOperation.Describe, resource))
                ? resource.ToString()
                : $"a {resource.TypeName} resource";
        return $"{call.Principal} lacks the {operation} permission on {subject}. "
            + (IsRefused(call, Options) ? "The cluster requires a login, which this broker's configuration lacks."
                : !IsReserved(call, operation, resource) ? "An administrator can grant it with 'broker acl add'."
                : TemporaryNames.LacksOwner(resource.Name) ? "Its prefix is reserved for temporary queues."
                : "It is temporary, and belongs to the user who created it.");
    }

    /// <summary>Whether the operation is left to the creator of a temporary queue, whatever the ACLs allow.</summary>
    public bool IsReserved(in CallContext call, AclOperation operation, Resource resource) =>
        (LimitOf(call, resource) & AclIndex.Bit(operation)) == 0;

    /// <summary>Whether listings show the topic. A responder can describe a temporary one only by its name.</summary>
    public bool CanSeeTopic(in CallContext call, string topic) =>
        Allows(call, AclOperation.Describe, Resource.Topic(topic))
        && (!TemporaryNames.IsOfOther(topic, call.Principal) || IsOperator(call));

    /// <summary>Whether health may name a resource to a caller that has Describe on the cluster.</summary>
    public bool CanSee(in CallContext call, Affected resource) => resource.Type switch
    {
        Affected.Topic or Affected.Queue or Affected.Unknown => CanSeeTopic(call, resource.Name),
        Affected.Group => Allows(call, AclOperation.Describe, Resource.Group(resource.Name)),
        Affected.TransactionalId => Allows(call, AclOperation.Describe, Resource.TransactionalId(resource.Name)),
        Affected.Subject => Allows(call, AclOperation.Describe, Resource.Subject(resource.Name)),

        // That permission lists these anyway. A newer broker may report a type whose ACLs are unknown here.
        _ => resource.Type is Affected.Broker or Affected.Team or Affected.Principal,
    };

    /// <summary>Whether the same ACLs apply to both topics, so that every user has the same access to them.</summary>
    public bool HaveSameAcls(string topic, string other) => Index.MatchSamePatterns(topic, other)
        && !Index.HasDeclaredAclOn(WithDeclaredQueue(Resource.Topic(topic)));

    /// <inheritdoc cref="AclIndex.IsAssignedOutside"/>
    public bool IsAssignedOutside(string vhost, string topic) => Index.IsAssignedOutside(vhost, topic);

    /// <summary>
    /// Runs an action after each change of the ACLs or users. Authorize again after this call, so that no change is
    /// missed. Null if no change can affect the caller.
    /// </summary>
    /// <param name="changed">Runs on any thread, possibly just after the disposal. It must not block or throw.</param>
    public IDisposable? Watch(in CallContext call, Action changed) =>
        IsEnabled && !call.IsAuthorized ? _watchers.Add(changed) : null;

    public void NotifyWatchers() => _watchers.Notify();

    /// <summary>Whether the operation is allowed on at least one possible topic.</summary>
    public bool AllowsAnyTopic(in CallContext call, AclOperation operation) =>
        AllowsAny(call, operation, Resource.Topic(""));

    /// <summary>Likewise, for the names that start with a prefix.</summary>
    public bool AllowsAny(in CallContext call, AclOperation operation, Resource prefix) =>
        Allows(call, operation, prefix)
        || (!IsRefused(call, Options)
            && (Index.AllowsAny(IdentityOf(call.Principal).Names, call.Address, prefix.Type, operation, prefix.Name)
                || Index.AllowsAnyDeclared(
                    IdentityOf(call.Principal).Names, call.Address, prefix.Type, operation, prefix.Declared.Host)));

    /// <summary>Whether the operation is allowed on a whole prefix, and not only on the name that equals it.</summary>
    public bool AllowsAll(in CallContext call, AclOperation operation, Resource prefix) =>
        (Evaluate(call, prefix, asPrefix: true) & AclIndex.Bit(operation)) != 0;

    /// <summary>Whether an ACL denies the operation, as opposed to none allowing it.</summary>
    public bool HasDenyAcl(in CallContext call, AclOperation operation, Resource resource) =>
        !Allows(call, operation, resource)
        && Index.Denies(IdentityOf(call.Principal).Names, call.Address, resource, operation);

    /// <summary>The allowed operations as a bit field indexed by <see cref="AclOperation"/> (KIP-430).</summary>
    public int OperationsOn(in CallContext call, Resource resource) =>
        Evaluate(call, resource) & resource.Operations.Sum(AclIndex.Bit);

    private int Evaluate(in CallContext call, Resource resource, bool asPrefix = false)
    {
        AuthorizationOptions options = Options;
        if (IsRefused(call, options))
            return 0;
        if (!options.IsEnabled || call.IsAuthorized)
            return Everything;

        Identity identity = IdentityOf(call.Principal);
        if (identity.IsSuperUser)
            return Everything;
        AclIndex index = Index;
        if (index.HasDeclaredAcls && !asPrefix)
            resource = WithDeclaredQueue(resource);
        int? allowed = index.Evaluate(identity.Names, call.Address, resource, asPrefix);
        return (allowed ?? (options.AllowIfNoAclFound ? Everything : 0)) & LimitOf(call, resource);
    }

    private AclIndex Follow(AclIndex known)
    {
        (IReadOnlyCollection<AclBinding> current, AccessRules rules) = (acls(), Image().Access);
        return ReferenceEquals(current, rules.Acls) && rules.AclsSince(known.Source) is { } difference
            ? new(known, difference, current, Hosts)
            : new(current, Hosts);
    }

    private static bool IsRefused(in CallContext call, AuthorizationOptions options) =>
        options.RefusesAnonymous && !call.IsAuthorized && call.Principal == Principal.Anonymous;

    /// <summary>A topic is created together with its declaration, so a decision about that topic stays valid.</summary>
    private Resource WithDeclaredQueue(Resource resource) =>
        resource is { Declared.Host: null, Type: AclResourceType.Topic or AclResourceType.Group }
        && Image().FindQueue(resource.Name)?.Declaration is { } queue
            ? resource with { Declared = (queue.VirtualHost, DelayQueues.TopicStemOf(queue)) }
            : resource;

    /// <summary>The most that ACLs can allow.</summary>
    private int LimitOf(in CallContext call, Resource resource)
    {
        if (resource.Type == AclResourceType.Topic && TemporaryNames.LacksOwner(resource.Name))
            return Everything & ~AclIndex.Bit(AclOperation.Create);
        if (resource.Type is not (AclResourceType.Topic or AclResourceType.Group)
            || !TemporaryNames.IsOfOther(resource.Name, call.Principal))
        {
            return Everything;
        }

        // What a responder's producer uses.
        int limit = resource.Type == AclResourceType.Topic
            ? AclIndex.Bit(AclOperation.Write) | AclIndex.Bit(AclOperation.Describe) | AclIndex.Bit(AclOperation.Create)
            : 0;
        if (IsOperator(call))
            limit |= AclIndex.Bit(AclOperation.Describe) | AclIndex.Bit(AclOperation.DescribeConfigs);

        // Deleting a queue also removes its group's configs.
        if (Allows(call, AclOperation.Alter, Resource.Cluster) || Allows(call, AclOperation.Delete, Resource.Cluster))
            limit |= AclIndex.Bit(AclOperation.Delete) | AclIndex.Bit(AclOperation.AlterConfigs);
        return limit;
    }

    private bool IsOperator(in CallContext call) => Allows(call, AclOperation.Describe, Resource.Cluster);

    private Identity IdentityOf(Principal principal)
    {
        (AclIndex index, AuthorizationOptions options) = Current;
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

    private sealed record Rules(AclIndex Index, AuthorizationOptions Options);

    private sealed record Identity(string[] Names, bool IsSuperUser, object Version);
}
