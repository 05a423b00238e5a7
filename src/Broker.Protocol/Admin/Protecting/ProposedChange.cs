using System.Text.Json.Serialization;
using Broker.Model.Acls;
using Broker.Protocol.Admin.Exchanges;

namespace Broker.Protocol.Admin.Protecting;

/// <summary>A change for a dry run.</summary>
/// <param name="Action">
/// <see cref="Delete"/> or <see cref="Purge"/> for a topic or queue; <see cref="Configure"/> for those, a group or a
/// broker; <see cref="Create"/> for a virtual host, team or ACL; <see cref="Create"/> or <see cref="Delete"/> for an
/// exchange, declared queue, binding or policy. Creating a policy replaces the one with its name.
/// </param>
/// <param name="Kind">One of the constants from <see cref="Topic"/> to <see cref="Subject"/>.</param>
/// <param name="Name">
/// For a broker its id, or empty for the configs of all brokers. Ignored if the change has an ACL or a definition.
/// </param>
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

    /// <summary>Changes nothing. It is refused unless the caller has <see cref="Operation"/>.</summary>
    public const string Authorize = "authorize";

    /// <summary>A <see cref="Purge"/> of a topic that overrides its protections.</summary>
    internal const string PurgeProtected = "purge-protected";

    public const string Topic = "topic";
    public const string Queue = "queue";
    public const string Group = "group";
    public const string Broker = "broker";
    public const string VirtualHost = "vhost";
    public const string Team = "team";
    public const string AclEntry = "acl";
    public const string Exchange = "exchange";
    public const string DeclaredQueue = "declared-queue";
    public const string Binding = "binding";
    public const string Policy = "policy";
    public const string OperatorPolicy = "operator-policy";
    public const string Subject = "subject";

    /// <summary>For <see cref="Authorize"/>: the permission on an exchange or a subject.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public AclOperation? Operation { get; init; }

    /// <summary>The virtual host of the exchange, declared queue or policy to delete; null for the default.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? Host { get; init; }

    /// <summary>For a deletion: does not look up its readers and consumers, which takes a request for each.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool SkipsUsage { get; init; }

    /// <summary>For the deletion of a topic or queue: also finds <see cref="ChangeReview.NeedsForce"/>.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool ChecksContents { get; init; }

    /// <summary>The exchange to create.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public ExchangeDefinition? ExchangeDefinition { get; init; }

    /// <summary>The declared queue to create.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public QueueDefinition? QueueDefinition { get; init; }

    /// <summary>The binding to create or delete.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public BindingDefinition? BindingDefinition { get; init; }

    /// <summary>The policy to create or replace. It states itself whether it is an operator policy.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public PolicyDefinition? PolicyDefinition { get; init; }
}
