using Broker.Model.Acls;

namespace Broker.Protocol.Admin.Protecting;

/// <summary>A change for a dry run.</summary>
/// <param name="Action">
/// <see cref="Delete"/> or <see cref="Purge"/> for a topic or queue; <see cref="Configure"/> for those, a group or a
/// broker; <see cref="Create"/> for a virtual host, team or ACL.
/// </param>
/// <param name="Kind">One of the constants from <see cref="Topic"/> to <see cref="AclEntry"/>.</param>
/// <param name="Name">For a broker its id, or empty for the configs of all brokers. Ignored for an ACL.</param>
/// <param name="Configs">The configs to set. A null value resets one to its default.</param>
/// <param name="Acl">The ACL to create.</param>
public sealed record ProposedChange(
    string Action, string Kind, string Name, IReadOnlyDictionary<string, string?>? Configs = null,
    AclBinding? Acl = null)
{
    public const string Delete = "delete";
    public const string Purge = "purge";
    public const string Configure = "configure";
    public const string Create = "create";

    public const string Topic = "topic";
    public const string Queue = "queue";
    public const string Group = "group";
    public const string Broker = "broker";
    public const string VirtualHost = "vhost";
    public const string Team = "team";
    public const string AclEntry = "acl";
}
