using System.Text.Json.Serialization;

namespace Broker.Protocol.Admin.Health;

/// <summary>The admin operations that inspect the cluster. They need Describe on it, and no metadata quorum.</summary>
internal static class HealthOperations
{
    public static AdminOperation<HealthRequest, HealthResponse> Check { get; } =
        new("CheckHealth", Json.HealthRequest, Json.HealthResponse) { IsIdempotent = true };

    public static AdminOperation<CanStopRequest, CanStopResponse> CanStop { get; } =
        new("CanStop", Json.CanStopRequest, Json.CanStopResponse) { IsIdempotent = true };

    public static AdminOperation<HealthRequest, IReadOnlyList<LinkStatus>> DescribeLinks { get; } =
        new("DescribeLinks", Json.HealthRequest, Json.IReadOnlyListLinkStatus) { IsIdempotent = true };

    public static AdminOperation<ReplicasRequest, ReplicasResponse> DescribeReplicas { get; } =
        new("DescribeReplicas", Json.ReplicasRequest, Json.ReplicasResponse) { IsIdempotent = true };

    /// <summary>Describes the broker that receives it. Also needs DescribeConfigs on the cluster.</summary>
    public static AdminOperation<DiagnosticsRequest, DiagnosticsResponse> DescribeDiagnostics { get; } =
        new("DescribeDiagnostics", Json.DiagnosticsRequest, Json.DiagnosticsResponse) { IsIdempotent = true };

    /// <summary>Unlike the others, it needs the metadata quorum, and no ACL.</summary>
    public static AdminOperation<HealthRequest, UnconfirmedBrokers> ListUnconfirmedBrokers { get; } =
        new("ListUnconfirmedBrokers", Json.HealthRequest, Json.UnconfirmedBrokers) { IsIdempotent = true };

    private static HealthJson Json => HealthJson.Default;
}

[JsonSourceGenerationOptions(
    GenerationMode = JsonSourceGenerationMode.Metadata,
    Converters = [typeof(BrokerIdConverter)],
    RespectNullableAnnotations = true,
    RespectRequiredConstructorParameters = true)]
[JsonSerializable(typeof(HealthRequest))]
[JsonSerializable(typeof(HealthResponse))]
[JsonSerializable(typeof(CanStopRequest))]
[JsonSerializable(typeof(CanStopResponse))]
[JsonSerializable(typeof(ReplicasRequest))]
[JsonSerializable(typeof(ReplicasResponse))]
[JsonSerializable(typeof(DiagnosticsRequest))]
[JsonSerializable(typeof(DiagnosticsResponse))]
[JsonSerializable(typeof(UnconfirmedBrokers))]
internal sealed partial class HealthJson : JsonSerializerContext;
