using System.Collections.Immutable;
using Broker.Metadata;
using Broker.Server.Security;

namespace Broker.Server.Services.Configs;

/// <summary>A resource whose configs a client wants changed.</summary>
/// <param name="ReplacesAll">What is not named goes back to its default.</param>
internal sealed record ConfigResource(
    sbyte Type, string Name, bool ReplacesAll, ImmutableArray<ConfigChange> Changes)
{
    /// <summary>The numbers that Kafka has for what has configs.</summary>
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
