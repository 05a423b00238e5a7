using System.Collections.Immutable;
using Broker.Metadata;
using Broker.Server.Security;

namespace Broker.Server.Services.Configs;

/// <summary>A resource and the config changes that a client requests for it.</summary>
/// <param name="ReplacesAll">Configs that are not named revert to their defaults.</param>
internal sealed record ConfigResource(
    sbyte Type, string Name, bool ReplacesAll, ImmutableArray<ConfigChange> Changes)
{
    /// <summary>Kafka's codes for the resource types.</summary>
    public const sbyte Topic = 2;
    public const sbyte Broker = 4;
    public const sbyte BrokerLogger = 8;
    public const sbyte ClientMetrics = 16;
    public const sbyte Group = 32;

    public const string UnknownType = "Only topics (2), brokers (4), broker loggers (8) and groups (32) have configs.";
    public const string UnnamedGroup = "The group id must not be empty.";

    /// <summary>The resource whose ACLs govern these configs.</summary>
    public static Resource ProtectedBy(sbyte type, string name) => type switch
    {
        Topic => Resource.Topic(name),
        Group => Resource.Group(name),
        _ => Resource.Cluster,
    };
}
