using System.Text.Encodings.Web;
using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.Json.Serialization;
using Broker.HttpApi.Pipeline;
using Broker.Metadata.Exchanges;
using Broker.Protocol.Admin;
using Broker.Protocol.Admin.Exchanges;
using Microsoft.AspNetCore.Http;

namespace Broker.HttpApi.Management;

/// <summary>One authenticated request to the management API.</summary>
internal sealed partial class ManagementCall(ApiCall call, Dictionary<string, string> parameters)
{
    /// <summary>Tools print a body as it is, so quotes are not escaped.</summary>
    public static readonly JsonWriterOptions Writing = new() { Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping };

    public ApiCall Api => call;

    /// <summary>Null if the route covers all virtual hosts.</summary>
    public string? Host => parameters.GetValueOrDefault(":vhost");

    public string Name => this["name"];

    public string this[string parameter] => parameters[$":{parameter}"];

    public static async Task WriteAsync(HttpContext http, JsonNode body, int status = StatusCodes.Status200OK)
    {
        (http.Response.StatusCode, http.Response.ContentType) = (status, JsonBody.MediaType);
        await using Utf8JsonWriter json = new(http.Response.Body, Writing);
        body.WriteTo(json);
    }

    /// <summary>Whether the name is that of a delayed exchange's queue.</summary>
    public static bool IsHidden(string queue) => queue.StartsWith(DelayQueues.Prefix, StringComparison.Ordinal);

    public string? Query(string name) => call.Http.Request.Query[name] is [.., { Length: > 0 } value] ? value : null;

    public bool Has(string flag) => string.Equals(Query(flag), "true", StringComparison.OrdinalIgnoreCase);

    /// <summary>
    /// What the caller may describe in the route's virtual host, which must exist. As with RabbitMQ's plugin, a delayed
    /// exchange has no queue.
    /// </summary>
    public Task<TopologyDefinitions> ListAsync(DefinitionKinds kinds, string? name = null, string? source = null) =>
        ListAsync(new ListDefinitionsRequest(Host) { Filter = new(kinds, name, source) });

    /// <summary>Lists the route's queue, with its bindings and policies.</summary>
    public Task<TopologyDefinitions> ListQueueAsync() => ListAsync(new ListDefinitionsRequest(Host) { Queue = Name });

    /// <summary>An empty body is an empty object.</summary>
    public async Task<Fields> ReadAsync()
    {
        using var body = new JsonBody(call);
        await body.ReceiveAsync(call.Limits.MaxRequestBytes, anyType: true);
        return Fields.Of(body.Bytes.IsEmpty
            ? JsonElement.Parse("{}")
            : body.Parse(BodyJson.Default.JsonElement, hasRecords: false));
    }

    /// <returns>Whether it is new.</returns>
    public async Task<bool> DeclareAsync<T>(
        AdminOperation<DeclareRequest<T>, DeclarationResponse> operation, T definition)
        where T : class => (await call.RunAsync(operation, new(definition))).Changed;

    public async Task DeleteAsync<T>(AdminOperation<T, DeclarationResponse> operation, T request)
        where T : class => EndDeletion((await call.RunAsync(operation, request)).Changed);

    public void End(bool isCreated) =>
        call.Http.Response.StatusCode = isCreated ? StatusCodes.Status201Created : StatusCodes.Status204NoContent;

    public void EndDeletion(bool existed) => End(existed ? false : throw ManagementErrors.NotFound());

    /// <summary>Applies the <c>columns</c> parameter. Null is a missing object.</summary>
    public Task RespondAsync(JsonObject? body) =>
        WriteAsync(call.Http, ResultList.Select(body ?? throw ManagementErrors.NotFound(), Query("columns")));

    private async Task<TopologyDefinitions> ListAsync(ListDefinitionsRequest request)
    {
        TopologyDefinitions all = await call.RunAsync(ExchangeOperations.List, request);
        if (Host is not null && request.Queue is null && all.VirtualHosts is [])
            throw ManagementErrors.NotFound();
        return all with
        {
            Queues = [.. all.Queues.Where(each => !IsHidden(each.Name))],
            Bindings =
            [
                .. all.Bindings
                    .Where(each => each.DestinationType != BindingDefinition.Queue || !IsHidden(each.Destination)),
            ],
        };
    }

    [JsonSerializable(typeof(JsonElement))]
    private sealed partial class BodyJson : JsonSerializerContext;
}
