using System.Text.Json.Serialization;

namespace Broker.Protocol.Admin.Tracing;

/// <summary>The admin operation that finds a message.</summary>
internal static class TraceOperations
{
    /// <summary>Scans for about a second. The broker keeps no state, so a client cancels by not continuing.</summary>
    public static AdminOperation<TraceRequest, TracePage> Trace { get; } =
        new("TraceMessage", TraceJson.Default.TraceRequest, TraceJson.Default.TracePage) { IsIdempotent = true };
}

[JsonSourceGenerationOptions(
    GenerationMode = JsonSourceGenerationMode.Metadata,
    RespectNullableAnnotations = true,
    RespectRequiredConstructorParameters = true)]
[JsonSerializable(typeof(TraceRequest))]
[JsonSerializable(typeof(TracePage))]
internal sealed partial class TraceJson : JsonSerializerContext;
