using System.Text.Json.Serialization;

namespace Broker.Protocol.Admin.Draining;

/// <summary>The admin operations that decommission a broker.</summary>
internal static class DrainOperations
{
    /// <summary>Returns when the drain is committed. The metadata leader then moves the broker's replicas.</summary>
    public static AdminOperation<DrainRequest, DrainResponse> Start { get; } =
        new("StartDrain", DrainJson.Default.DrainRequest, DrainJson.Default.DrainResponse) { IsIdempotent = true };

    /// <summary>Clears the draining mark. Moves that have started continue.</summary>
    public static AdminOperation<DrainRequest, DrainResponse> Cancel { get; } =
        new("CancelDrain", DrainJson.Default.DrainRequest, DrainJson.Default.DrainResponse) { IsIdempotent = true };

    /// <summary>Returns the progress of a drain, or the plan for one that has not started.</summary>
    public static AdminOperation<DrainRequest, DrainStatus> Describe { get; } =
        new("DescribeDrain", DrainJson.Default.DrainRequest, DrainJson.Default.DrainStatus) { IsIdempotent = true };
}

[JsonSourceGenerationOptions(
    GenerationMode = JsonSourceGenerationMode.Metadata,
    Converters = [typeof(BrokerIdConverter)],
    RespectNullableAnnotations = true,
    RespectRequiredConstructorParameters = true)]
[JsonSerializable(typeof(DrainRequest))]
[JsonSerializable(typeof(DrainResponse))]
[JsonSerializable(typeof(DrainStatus))]
internal sealed partial class DrainJson : JsonSerializerContext;
