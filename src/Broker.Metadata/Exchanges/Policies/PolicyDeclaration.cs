using Broker.Metadata.Fields;
using MessagePack;

namespace Broker.Metadata.Exchanges.Policies;

/// <summary>Creates or replaces a policy. It takes effect through <see cref="PoliciesApplied"/> records.</summary>
/// <param name="IsOperator">Operator policies have their own names, and are merged with the others.</param>
/// <param name="ApplyTo">Such as <c>all</c>, <c>queues</c> or <c>exchanges</c>.</param>
/// <param name="Definition">With RabbitMQ's keys, which lack the <c>x-</c> of arguments.</param>
[MessagePackObject]
internal sealed record PolicyDeclaration(
    [property: Key(0)] string VirtualHost,
    [property: Key(1)] string Name,
    [property: Key(2)] bool IsOperator,
    [property: Key(3)] string Pattern = "",
    [property: Key(4)] string ApplyTo = PolicyRules.All,
    [property: Key(5)] int Priority = 0,
    [property: Key(6)] FieldTable Definition = default) : TopologyRecord
{
    /// <summary>The user whom the metadata budget charges.</summary>
    [Key(7)]
    public string? Principal { get; init; }

    /// <summary>The user who set it, as in <see cref="QueueDeclaration.Creator"/>.</summary>
    [Key(8)]
    public string Creator { get; init; } = "";

    [IgnoreMember]
    public (string Host, string Name, bool IsOperator) Id => (VirtualHost, Name, IsOperator);

    public bool HasSameEffectAs(PolicyDeclaration? other) => other is not null
        && (Pattern, ApplyTo, Priority, Definition) == (other.Pattern, other.ApplyTo, other.Priority, other.Definition);

    public override string ToString() => $"{(IsOperator ? "operator " : "")}policy '{Name}' in vhost '{VirtualHost}'";
}
