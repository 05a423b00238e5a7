using System.Collections.Immutable;
using Broker.Metadata.Exchanges.Policies;
using Broker.Metadata.Fields;
using MessagePack;

namespace Broker.Metadata.Exchanges;

/// <summary>An exchange.</summary>
/// <param name="Type">One of this class's constants.</param>
/// <param name="IsDurable">Only compared: every exchange survives a restart.</param>
/// <param name="IsInternal">Only other exchanges may route to it.</param>
/// <param name="Principal">The user whom the metadata budget charges.</param>
[MessagePackObject]
internal sealed record ExchangeDeclaration(
    [property: Key(0)] string VirtualHost,
    [property: Key(1)] string Name,
    [property: Key(2)] string Type,
    [property: Key(3)] bool IsDurable = true,
    [property: Key(4)] bool IsAutoDelete = false,
    [property: Key(5)] bool IsInternal = false,
    [property: Key(6)] FieldTable Arguments = default,
    [property: Key(7)] string? Principal = null) : TopologyRecord
{
    public const string Direct = "direct";
    public const string Fanout = "fanout";
    public const string Topic = "topic";
    public const string Headers = "headers";

    /// <summary>Holds a message for its <c>x-delay</c>, and then routes it as its <c>x-delayed-type</c>.</summary>
    public const string Delayed = "x-delayed-message";

    /// <summary>Selects one binding by a hash of the routing key. The binding keys are weights.</summary>
    public const string ConsistentHash = "x-consistent-hash";

    internal const string AlternateArgument = "alternate-exchange";

    public static ImmutableArray<string> Types { get; } = [Direct, Fanout, Topic, Headers, Delayed, ConsistentHash];

    /// <summary>Gets the messages that match no binding. It need not exist.</summary>
    [IgnoreMember]
    public string? Alternate => Arguments[AlternateArgument].AsText ?? Applied?["x-" + AlternateArgument].AsText;

    [IgnoreMember]
    public bool IsBuiltIn => Name == "" || TopologyNames.IsReserved(Name);

    /// <summary>The type by which it matches its bindings.</summary>
    [IgnoreMember]
    internal string MatchType => Type == Delayed ? Arguments["x-delayed-type"].AsText ?? "" : Type;

    /// <summary>Set in the image, and not stored with the declaration.</summary>
    [IgnoreMember]
    internal AppliedPolicies? Applied { get; init; }

    public override string ToString() => TopologyNames.OfExchange(VirtualHost, Name);
}
