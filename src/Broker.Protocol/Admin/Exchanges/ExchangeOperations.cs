using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;

namespace Broker.Protocol.Admin.Exchanges;

/// <summary>The admin operations for exchanges and what they route to.</summary>
internal static class ExchangeOperations
{
    public static AdminOperation<ListDefinitionsRequest, TopologyDefinitions> List { get; } =
        new("ListDefinitions", Json.ListDefinitionsRequest, Json.TopologyDefinitions) { IsIdempotent = true };

    public static AdminOperation<DeclareRequest<VirtualHostDefinition>, DeclarationResponse> DeclareHost { get; } =
        Change("DeclareVirtualHost", Json.DeclareRequestVirtualHostDefinition);

    public static AdminOperation<VirtualHostDefinition, DeclarationResponse> DeleteHost { get; } =
        Change("DeleteVirtualHost", Json.VirtualHostDefinition);

    public static AdminOperation<DeclareRequest<ExchangeDefinition>, DeclarationResponse> Declare { get; } =
        Change("DeclareExchange", Json.DeclareRequestExchangeDefinition);

    public static AdminOperation<RemoveDeclarationRequest, DeclarationResponse> Delete { get; } =
        Change("DeleteExchange", Json.RemoveDeclarationRequest);

    public static AdminOperation<DeclareRequest<QueueDefinition>, DeclarationResponse> DeclareQueue { get; } =
        Change("DeclareQueue", Json.DeclareRequestQueueDefinition);

    public static AdminOperation<RemoveDeclarationRequest, DeclarationResponse> DeleteQueue { get; } =
        Change("DeleteDeclaredQueue", Json.RemoveDeclarationRequest);

    public static AdminOperation<DeclareRequest<BindingDefinition>, DeclarationResponse> Bind { get; } =
        Change("Bind", Json.DeclareRequestBindingDefinition);

    public static AdminOperation<BindingDefinition, DeclarationResponse> Unbind { get; } =
        Change("Unbind", Json.BindingDefinition);

    public static AdminOperation<ChangePoliciesRequest, ChangePoliciesResponse> ChangePolicies { get; } =
        new("ChangePolicies", Json.ChangePoliciesRequest, Json.ChangePoliciesResponse)
        {
            IsIdempotent = true,
            MaxRequestBytes = AdminLimits.BulkRequestBytes,
        };

    /// <summary>Publishes one persistent message, and waits until all its destinations have stored it.</summary>
    public static AdminOperation<PublishRequest, MessageRoute> Publish { get; } =
        new("PublishMessage", Json.PublishRequest, Json.MessageRoute);

    /// <summary>The dry run of <see cref="Publish"/>.</summary>
    public static AdminOperation<PublishRequest, MessageRoute> Route { get; } =
        new("RouteMessage", Json.PublishRequest, Json.MessageRoute) { IsIdempotent = true };

    private static ExchangeJson Json => ExchangeJson.Default;

    private static AdminOperation<T, DeclarationResponse> Change<T>(string name, JsonTypeInfo<T> request)
        where T : class => new(name, request, Json.DeclarationResponse) { IsIdempotent = true };
}

[JsonSourceGenerationOptions(
    GenerationMode = JsonSourceGenerationMode.Metadata,
    RespectNullableAnnotations = true,
    RespectRequiredConstructorParameters = true)]
[JsonSerializable(typeof(ListDefinitionsRequest))]
[JsonSerializable(typeof(TopologyDefinitions))]
[JsonSerializable(typeof(DeclareRequest<VirtualHostDefinition>))]
[JsonSerializable(typeof(DeclareRequest<ExchangeDefinition>))]
[JsonSerializable(typeof(DeclareRequest<QueueDefinition>))]
[JsonSerializable(typeof(DeclareRequest<BindingDefinition>))]
[JsonSerializable(typeof(RemoveDeclarationRequest))]
[JsonSerializable(typeof(DeclarationResponse))]
[JsonSerializable(typeof(ChangePoliciesRequest))]
[JsonSerializable(typeof(ChangePoliciesResponse))]
[JsonSerializable(typeof(PublishRequest))]
[JsonSerializable(typeof(MessageRoute))]
internal sealed partial class ExchangeJson : JsonSerializerContext;
