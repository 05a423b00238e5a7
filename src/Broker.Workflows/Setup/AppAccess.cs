using System.Text.RegularExpressions;
using Broker.Metadata;
using Broker.Model.Acls;
using static Broker.Model.Acls.AclOperation;
using static Broker.Model.Acls.AclResourceType;

namespace Broker.Workflows.Setup;

/// <summary>The ACLs of an application, as <c>broker app add</c> and setup files grant them.</summary>
/// <param name="Prefix">The start of all names that the application owns.</param>
/// <param name="Reads">Other topics that it consumes.</param>
/// <param name="Writes">Other topics that it produces to.</param>
internal sealed partial record AppAccess(string User, string? Prefix, string[] Reads, string[] Writes)
{
    /// <summary>Only its creator can read a temporary queue, whatever the ACLs allow.</summary>
    private const string Temporary = GeneratedTopics.TemporaryPrefix;

    /// <summary>The group and dead-letter topic of an AMQP subscription are named after its container.</summary>
    private const string Durable = SubscriptionConfigs.DurablePrefix;
    private const string NonDurable = SubscriptionConfigs.NonDurablePrefix;

    private static readonly string[] BrokerNames = ["__", Temporary, Durable, NonDurable];

    /// <summary>Why these ACLs must not be granted; null if they may.</summary>
    public string? Mistake => this switch
    {
        { User: AclBinding.Wildcard or "ANONYMOUS" } => $"'{User}' stands for other clients too; choose another name",
        { Prefix: { } prefix } when !TopicName().IsMatch(prefix) =>
            $"the prefix '{prefix}' must start a topic's name: use letters, digits, '.', '_' and '-'",
        { Prefix: { } prefix } when Array.Find(BrokerNames, own => Overlap(own, prefix)) is { } own =>
            $"the prefix '{prefix}' overlaps the broker's own names, which start with '{own}'; choose another",
        _ when Reads.Concat(Writes).FirstOrDefault(topic => !TopicName().IsMatch(topic)) is { } invalid =>
            $"'{invalid}' is not a topic's name; name each topic to read or write in full",
        _ => null,
    };

    public AclBinding[] Acls =>
    [
        .. Prefix is null ? [] : Owned(Prefix).Select(acl => acl with { PatternType = AclPatternType.Prefixed }),
        .. Reads.SelectMany(topic => Shared(topic, Read)).Union(Writes.SelectMany(topic => Shared(topic, Write))),
    ];

    /// <summary>Whether some name starts with both prefixes.</summary>
    public static bool Overlap(string one, string other) =>
        one.StartsWith(other, StringComparison.Ordinal) || other.StartsWith(one, StringComparison.Ordinal);

    [GeneratedRegex(@"\A[A-Za-z0-9._-]{1,249}\z")]
    private static partial Regex TopicName();

    private AclBinding[] Owned(string prefix) =>
    [
        Allow(All, Topic, prefix),
        Allow(All, AclResourceType.Group, prefix),
        Allow(All, TransactionalId, prefix),
        Allow(All, Topic, AclBinding.SubjectPrefix + prefix),
        Allow(All, Topic, AclBinding.ExchangePrefix + prefix),
        Allow(All, AclResourceType.Group, Durable + prefix),
        Allow(All, AclResourceType.Group, NonDurable + prefix),
        Allow(Read, Topic, Durable + prefix),
        Allow(Delete, Topic, Durable + prefix),
        Allow(Write, TransactionalId, Durable + prefix),
        Allow(Create, Topic, Temporary),
        Allow(Read, Topic, Temporary),
        Allow(Write, Topic, Temporary),
        Allow(Read, AclResourceType.Group, Temporary),
    ];

    // The topic's owner registers its schemas, so a writer only looks them up.
    private AclBinding[] Shared(string topic, AclOperation operation) =>
    [
        Allow(operation, Topic, topic),
        Allow(Read, Topic, $"{AclBinding.SubjectPrefix}{topic}-key"),
        Allow(Read, Topic, $"{AclBinding.SubjectPrefix}{topic}-value"),
    ];

    private AclBinding Allow(AclOperation operation, AclResourceType type, string name) =>
        new($"User:{User}", operation, type, name);
}
