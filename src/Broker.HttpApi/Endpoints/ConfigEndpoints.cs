using System.ComponentModel;
using System.Text.Json;
using Broker.Client.Administration;
using Broker.HttpApi.Errors;
using Broker.HttpApi.Pipeline;
using Broker.Protocol;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.HttpResults;
using Microsoft.AspNetCore.Routing;

namespace Broker.HttpApi.Endpoints;

/// <summary>The configs of topics, groups and brokers.</summary>
internal static class ConfigEndpoints
{
    public static void Map(IEndpointRouteBuilder api)
    {
        RouteGroupBuilder routes = api.MapGroup("").WithTags("Configs");
        const ConfigResourceType Topic = ConfigResourceType.Topic;
        const ConfigResourceType Group = ConfigResourceType.Group;
        const ConfigResourceType Node = ConfigResourceType.Broker;
        Describe(
            Topic,
            routes.MapGet("/topics/{topic}/configs", (ApiCall call, string topic) => GetAsync(call, Topic, topic)),
            routes.MapPatch("/topics/{topic}/configs", (ApiCall call, string topic) => SetAsync(call, Topic, topic)));
        Describe(
            Group,
            routes.MapGet("/groups/{group}/configs", (ApiCall call, string group) => GetAsync(call, Group, group)),
            routes.MapPatch("/groups/{group}/configs", (ApiCall call, string group) => SetAsync(call, Group, group)));
        Describe(
            Node,
            routes.MapGet("/brokers/{id}/configs", (ApiCall call, string id) => GetAsync(call, Node, Find(call, id))),
            routes.MapPatch(
                "/brokers/{id}/configs", (ApiCall call, string id) => SetAsync(call, Node, Find(call, id))));
    }

    public static Dictionary<string, string?> ValuesOf(Dictionary<string, JsonElement> configs) =>
        configs.ToDictionary(config => config.Key, config => ValueOf(config.Key, config.Value));

    private static string? ValueOf(string name, JsonElement value)
    {
        try
        {
            return value.ValueKind is JsonValueKind.Number or JsonValueKind.True or JsonValueKind.False
                ? value.GetRawText()
                : value.GetString();
        }
        catch (InvalidOperationException)
        {
            throw Inputs.Invalid(name, value.GetRawText(), "a string, number, boolean or null");
        }
    }

    private static void Describe(ConfigResourceType type, RouteHandlerBuilder get, RouteHandlerBuilder patch)
    {
        get.WithName($"get{type}Configs").WithSummary("List effective configs");
        patch.Accepts<ConfigChange>(JsonBody.MediaType).WithName($"alter{type}Configs").WithSummary("Change configs");
    }

    private static string Find(ApiCall call, string id) =>
        id == "default" ? ""
        : call.Services.Cluster.Image.Brokers.Keys.Any(broker => broker.ToString() == id) ? id
        : throw KafkaErrors.Of(ErrorCode.ResourceNotFound, $"'{id}' is neither a broker id nor 'default'.");

    private static async Task<ConfigList> GetAsync(ApiCall call, ConfigResourceType type, string name) =>
        new(await call.Client.Configs.DescribeAsync(type, name, call.Token));

    private static async Task<NoContent> SetAsync(ApiCall call, ConfigResourceType type, string name)
    {
        ConfigChange change = await JsonBody.ReadAsync(call, ApiJson.Default.ConfigChange);
        return await call.ChangeAsync(call.Client.Configs.AlterAsync(type, name, ValuesOf(change.Configs), call.Token));
    }
}

internal sealed record ConfigList(IReadOnlyList<ConfigEntry> Configs);

internal sealed record ConfigChange(
    [property: Description("Values by name. Null restores the default.")] Dictionary<string, JsonElement> Configs);
