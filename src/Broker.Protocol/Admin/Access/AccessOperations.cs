using System.Text.Json.Serialization;

namespace Broker.Protocol.Admin.Access;

/// <summary>The admin operations on access control.</summary>
public static class AccessOperations
{
    /// <summary>Lists the work that the broker does with the permissions of a user.</summary>
    public static AdminOperation<AccessDependenciesRequest, AccessDependenciesResponse> ListDependencies { get; } = new(
        "ListAccessDependencies",
        AccessJson.Default.AccessDependenciesRequest,
        AccessJson.Default.AccessDependenciesResponse)
    {
        IsIdempotent = true,
    };
}

[JsonSourceGenerationOptions(
    GenerationMode = JsonSourceGenerationMode.Metadata,
    RespectNullableAnnotations = true,
    RespectRequiredConstructorParameters = true)]
[JsonSerializable(typeof(AccessDependenciesRequest))]
[JsonSerializable(typeof(AccessDependenciesResponse))]
internal sealed partial class AccessJson : JsonSerializerContext;
