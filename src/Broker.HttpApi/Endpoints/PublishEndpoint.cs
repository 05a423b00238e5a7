using System.ComponentModel;
using System.Text;
using System.Text.Json;
using Broker.HttpApi.Errors;
using Broker.HttpApi.Pipeline;
using Broker.Protocol.Admin.Exchanges;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Routing;

namespace Broker.HttpApi.Endpoints;

/// <summary>Publishes one message to an exchange.</summary>
internal static class PublishEndpoint
{
    public static void Map(IEndpointRouteBuilder api) =>
        api.MapPost("/exchanges/publish", PublishAsync).Accepts<NewMessage>(JsonBody.MediaType).WithTags("Exchanges")
            .WithName("publishMessage")
            .WithSummary("Publish one message, and list its destinations; dryRun only lists them");

    internal static async Task<MessageRoute> PublishAsync(ApiCall call, bool? dryRun)
    {
        NewMessage message = await JsonBody.ReadAsync(call, ApiJson.Default.NewMessage);
        if (message is { Body: not null, BodyBase64: not null })
            throw ProblemException.Invalid("The body is also given in base64.", "Send it in one field only.");
        PublishRequest request = new(
            message.Exchange, message.RoutingKey, message.VirtualHost, message.Headers, message.ContentType,
            message.MessageId, message.CorrelationId, message.ReplyTo)
        {
            Payload = message.BodyBase64 ?? Encoding.UTF8.GetBytes(message.Body ?? ""),
        };
        return await ExchangeEndpoints.ExplainAsync(
            call.RunAsync(dryRun == true ? ExchangeOperations.Route : ExchangeOperations.Publish, request));
    }
}

internal sealed record NewMessage(
    [property: Description("Empty for the default exchange, whose routing key names a queue.")] string Exchange,
    string RoutingKey = "",
    string VirtualHost = VirtualHostDefinition.DefaultName,
    IReadOnlyDictionary<string, JsonElement>? Headers = null,
    [property: Description("Text of up to 32,767 bytes.")] string? Body = null,
    byte[]? BodyBase64 = null,
    string? ContentType = null,
    string? MessageId = null,
    string? CorrelationId = null,
    string? ReplyTo = null);
