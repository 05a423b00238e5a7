using Broker.Model.Acls;
using Broker.SchemaRegistry.State;
using Broker.Server.Security;

namespace Broker.SchemaRegistry;

/// <summary>Authorizes and audits by subject. A null subject stands for the cluster. Thread-safe.</summary>
internal sealed class SubjectAccess(Authorizer authorizer, AuditLog audit)
{
    public bool Allows(in CallContext call, AclOperation operation, string? subject) =>
        authorizer.Allows(call, operation, ResourceOf(subject));

    public bool CanSee(in CallContext call, string subject) => Allows(call, AclOperation.Describe, subject);

    /// <summary>An id needs Read on any subject that has its schema. False for an unknown id.</summary>
    public bool CanRead(CallContext call, RegistryState state, int id) =>
        state.UsesOf(id).Any(use => Allows(call, AclOperation.Read, use.Subject));

    public void Require(in CallContext call, AclOperation operation, string? subject)
    {
        if (authorizer.Denies(call, operation, ResourceOf(subject)))
            throw Denial(call, operation, subject is null ? "the cluster" : $"subject '{subject}'");
    }

    public StoredSchema RequireSchema(CallContext call, RegistryState state, int id)
    {
        StoredSchema schema = state.Schemas.GetValueOrDefault(id) ?? throw RegistryException.NoSchema(id);
        return !CanRead(call, state, id)
            && authorizer.Denies(call, AclOperation.Read, ResourceOf(state.UsesOf(id).First().Subject))
                ? throw Denial(call, AclOperation.Read, $"a subject of schema {id}")
                : schema;
    }

    /// <summary>Whether the caller may read all direct and indirect references of a schema.</summary>
    public bool CanReadReferences(CallContext call, RegistryState state, int id)
    {
        HashSet<int> seen = [];
        for (Stack<int> pending = new([id]); pending.TryPop(out int next);)
        {
            if (!state.Schemas.TryGetValue(next, out var schema) || (next != id && !CanRead(call, state, next)))
                return false;
            foreach (int used in schema.References.Select(each => each.Id).Where(seen.Add))
                pending.Push(used);
        }

        return true;
    }

    public void RequireReadOrWrite(in CallContext call, string subject, SchemaRequest request)
    {
        if (!Allows(call, AclOperation.Write, subject))
            Require(call, AclOperation.Read, subject);
        RequireReferences(call, request);
    }

    /// <summary>Serializers register the schemas that they refer to, so Write suffices.</summary>
    public void RequireReferences(in CallContext call, SchemaRequest request)
    {
        foreach (ReferenceInfo reference in request.References)
        {
            if (!Allows(call, AclOperation.Write, reference.Subject))
                Require(call, AclOperation.Read, reference.Subject);
        }
    }

    /// <summary>A user of a subject may see which rules apply to it.</summary>
    public void RequireConfigRead(in CallContext call, string? subject)
    {
        if (subject is null || !CanSee(call, subject))
            Require(call, AclOperation.DescribeConfigs, subject);
    }

    public void Audit(in CallContext call, string action, string? subject, string detail) =>
        audit.Changed(call, action, ResourceOf(subject).ToString(), detail);

    private static Resource ResourceOf(string? subject) =>
        subject is null ? Resource.Cluster : Resource.Subject(subject);

    private static RegistryException Denial(in CallContext call, AclOperation operation, string resource) => new(
        RegistryException.Denied,
        $"{call.Principal} lacks {operation} on {resource}. An administrator can grant it with 'broker acl add'.");
}
