using System.Text.Json.Serialization;

namespace Broker.Protocol.Admin.Lag;

/// <summary>The admin operation for the lag of consumer groups and queues.</summary>
internal static class LagOperations
{
    public static AdminOperation<ListLagsRequest, LagList> List { get; } =
        new("ListLags", LagJson.Default.ListLagsRequest, LagJson.Default.LagList) { IsIdempotent = true };
}

[JsonSourceGenerationOptions(
    GenerationMode = JsonSourceGenerationMode.Metadata,
    RespectNullableAnnotations = true,
    RespectRequiredConstructorParameters = true)]
[JsonSerializable(typeof(ListLagsRequest))]
[JsonSerializable(typeof(LagList))]
internal sealed partial class LagJson : JsonSerializerContext;
