using System.Text.Json.Serialization;

namespace Broker.Protocol.Admin.Replicas;

/// <summary>The admin operations for a topic's replication factor.</summary>
internal static class ReplicationOperations
{
    /// <summary>Checks all reassignments, and starts them together. After an error, repeat it.</summary>
    public static AdminOperation<SetReplicationRequest, ReplicationChange> Set { get; } =
        new("SetReplicationFactor", Json.SetReplicationRequest, Json.ReplicationChange) { IsIdempotent = true };

    /// <summary>Lists the topic's reassignments in progress.</summary>
    public static AdminOperation<DescribeReplicationRequest, ReplicationChange> Describe { get; } =
        new("DescribeReplication", Json.DescribeReplicationRequest, Json.ReplicationChange) { IsIdempotent = true };

    private static ReplicationJson Json => ReplicationJson.Default;
}

[JsonSourceGenerationOptions(
    GenerationMode = JsonSourceGenerationMode.Metadata,
    RespectNullableAnnotations = true,
    RespectRequiredConstructorParameters = true)]
[JsonSerializable(typeof(SetReplicationRequest))]
[JsonSerializable(typeof(DescribeReplicationRequest))]
[JsonSerializable(typeof(ReplicationChange))]
internal sealed partial class ReplicationJson : JsonSerializerContext;
