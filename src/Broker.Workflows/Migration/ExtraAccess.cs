using Broker.Client;
using Broker.Protocol;
using Broker.Workflows.Migration.Groups;
using Broker.Workflows.Migration.Planning;
using Broker.Workflows.Setup;

namespace Broker.Workflows.Migration;

/// <summary>
/// Finds the users and ACLs that only the target has. The source may have revoked one since it was copied, so each is a
/// problem unless it is the caller's own, or concerns nothing that moves.
/// </summary>
/// <param name="Principals">Those that the source knows.</param>
/// <param name="Topics">The selected ones.</param>
/// <param name="Groups">The source's.</param>
internal sealed record ExtraAccess(
    HashSet<string?> Principals, string[] Topics, string[] Groups, string[] Prefixes, string? Caller)
{
    private const string Everyone = "User:*";

    public static async Task<Findings> FindAsync(ClusterPair clusters, TargetSetup setup)
    {
        Findings findings = new();
        bool hasAcls = setup.Sections.ContainsKey(ResourceKinds.Acls);
        List<Resource> wanted = setup.Sections.GetValueOrDefault(ResourceKinds.Acls, []);
        List<Resource> users = setup.Sections.GetValueOrDefault(ResourceKinds.Users, []);
        try
        {
            Resource[] acls = hasAcls ? [.. await clusters.Target.ReadAsync(ResourceKinds.Acls)] : [];
            Resource[] extra = [.. acls.ExceptBy(wanted.Select(each => each.Name), each => each.Name)];
            ExtraAccess moved = new(
                [Everyone, .. wanted.Select(TargetSetup.PrincipalOf), .. users.Select(user => $"User:{user.Name}")],
                [.. (await clusters.TopicsAsync()).Select(each => each.Name)],
                extra.Any(acl => acl["group"] is not null)
                    ? [.. (await GroupPositions.ListAsync(clusters.Source, "source")).Keys]
                    : [],
                clusters.Selection.Prefixes,
                clusters.Caller);
            foreach (Resource acl in extra)
                Add($"ACL '{acl.Name}'", moved.Concerns(acl));

            // A source without SCRAM users has other logins, which the target's users may replace.
            foreach (string name in users is [] ? [] : (await clusters.Target.ReadAsync(ResourceKinds.Users))
                .Select(each => each.Name).Except(users.Select(each => each.Name)))
            {
                // Without ACLs, a login alone grants access.
                Add($"user '{name}'", $"User:{name}" != clusters.Caller && wanted.Select(TargetSetup.PrincipalOf)
                    .DefaultIfEmpty(Everyone).Any(principal => principal == Everyone || principal == $"User:{name}"));
            }
        }
        catch (RequestException e) when (ClusterState.IsUnavailable(e))
        {
            if (e.Code == ErrorCode.ClusterAuthorizationFailed)
                findings.Problems.Add($"the target's own users and ACLs cannot be read: {e.Message}");
        }

        return findings;

        void Add(string label, bool isProblem) => (isProblem ? findings.Problems : findings.Notes).Add(
            $"{label} is only in the target" + (isProblem ? "; remove it there, or add it to the source" : ""));
    }

    /// <summary>Whether an ACL changes the access of a principal that moves, or to a resource that moves.</summary>
    public bool Concerns(Resource acl)
    {
        string? principal = TargetSetup.PrincipalOf(acl), name = ResourceKinds.Acls.ScopeName(acl);
        if (principal == Caller)
            return false;
        if (Principals.Contains(principal) || name is null or "*" || acl["role"] is not null)
            return true;
        return acl["topic"] == name ? Topics.Any(Covers)
            : acl["group"] is not null ? Groups.Any(Covers)
            : Prefixes is [] || Prefixes.Any(at => Covers(at) || name.StartsWith(at, StringComparison.Ordinal));

        bool Covers(string other) => acl["prefixed"] is null && acl["vhost"] is null
            ? other == name
            : other.StartsWith(name, StringComparison.Ordinal);
    }
}
