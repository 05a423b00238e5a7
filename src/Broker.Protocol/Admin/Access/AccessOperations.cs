using System.Text.Json.Serialization;

namespace Broker.Protocol.Admin.Access;

/// <summary>The admin operations on access control.</summary>
internal static class AccessOperations
{
    /// <summary>Lists the work that the broker does with the permissions of a user.</summary>
    public static AdminOperation<AccessDependenciesRequest, AccessDependenciesResponse> ListDependencies { get; } = new(
        "ListAccessDependencies",
        AccessJson.Default.AccessDependenciesRequest,
        AccessJson.Default.AccessDependenciesResponse)
    {
        IsIdempotent = true,
    };

    /// <summary>Reports whether ACLs hide resources from the caller, which makes an export partial.</summary>
    internal static AdminOperation<VisibilityRequest, Visibility> DescribeVisibility { get; } =
        new("DescribeVisibility", AccessJson.Default.VisibilityRequest, AccessJson.Default.Visibility)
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
[JsonSerializable(typeof(VisibilityRequest))]
[JsonSerializable(typeof(Visibility))]
internal sealed partial class AccessJson : JsonSerializerContext;
