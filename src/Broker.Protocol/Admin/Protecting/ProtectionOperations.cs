using System.Text.Json.Serialization;

namespace Broker.Protocol.Admin.Protecting;

/// <summary>The admin operations that prevent the loss of data by mistake.</summary>
internal static class ProtectionOperations
{
    /// <summary>Lists the protections.</summary>
    public static AdminOperation<ListProtectionsRequest, ListProtectionsResponse> List { get; } = new(
        "ListProtections", ProtectionJson.Default.ListProtectionsRequest,
        ProtectionJson.Default.ListProtectionsResponse)
    {
        IsIdempotent = true,
    };

    public static AdminOperation<ChangeProtectionRequest, ChangeProtectionResponse> Add { get; } =
        Change("AddProtection");

    /// <summary>Also succeeds if there is no such protection.</summary>
    public static AdminOperation<ChangeProtectionRequest, ChangeProtectionResponse> Remove { get; } =
        Change("RemoveProtection");

    /// <summary>Reports what changes would discard or affect, and changes nothing.</summary>
    public static AdminOperation<ReviewChangesRequest, ReviewChangesResponse> Review { get; } = new(
        "ReviewChanges", ProtectionJson.Default.ReviewChangesRequest, ProtectionJson.Default.ReviewChangesResponse)
    {
        IsIdempotent = true,
        MaxRequestBytes = AdminLimits.BulkRequestBytes,
    };

    private static AdminOperation<ChangeProtectionRequest, ChangeProtectionResponse> Change(string name) =>
        new(name, ProtectionJson.Default.ChangeProtectionRequest, ProtectionJson.Default.ChangeProtectionResponse)
        {
            IsIdempotent = true,
        };
}

[JsonSourceGenerationOptions(
    GenerationMode = JsonSourceGenerationMode.Metadata,
    RespectNullableAnnotations = true,
    RespectRequiredConstructorParameters = true)]
[JsonSerializable(typeof(ListProtectionsRequest))]
[JsonSerializable(typeof(ListProtectionsResponse))]
[JsonSerializable(typeof(ChangeProtectionRequest))]
[JsonSerializable(typeof(ChangeProtectionResponse))]
[JsonSerializable(typeof(ReviewChangesRequest))]
[JsonSerializable(typeof(ReviewChangesResponse))]
internal sealed partial class ProtectionJson : JsonSerializerContext;
