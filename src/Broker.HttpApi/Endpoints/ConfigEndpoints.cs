using System.ComponentModel;
using System.Text.Json;
using Broker.HttpApi.Errors;
using Broker.HttpApi.Pipeline;
using Broker.Protocol;
using Broker.Server.Services.Configs;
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
        const sbyte Topic = ConfigResource.Topic, Group = ConfigResource.Group, Node = ConfigResource.Broker;
        Describe(
            "Topic",
            routes.MapGet("/topics/{topic}/configs", (ApiCall call, string topic) => GetAsync(call, Topic, topic)),
            routes.MapPatch("/topics/{topic}/configs", (ApiCall call, string topic) => SetAsync(call, Topic, topic)));
        Describe(
            "Group",
            routes.MapGet("/groups/{group}/configs", (ApiCall call, string group) => GetAsync(call, Group, group)),
            routes.MapPatch("/groups/{group}/configs", (ApiCall call, string group) => SetAsync(call, Group, group)));
        Describe(
            "Broker",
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

    private static void Describe(string type, RouteHandlerBuilder get, RouteHandlerBuilder patch)
    {
        get.WithName($"get{type}Configs").WithSummary("List effective configs");
        patch.Accepts<ConfigChange>(JsonBody.MediaType).WithName($"alter{type}Configs").WithSummary("Change configs");
    }

    private static string Find(ApiCall call, string id) =>
        id == "default" ? ""
        : call.Services.Cluster.Image.Brokers.Keys.Any(broker => broker.ToString() == id) ? id
        : throw KafkaErrors.Of(ErrorCode.ResourceNotFound, $"'{id}' is neither a broker id nor 'default'.");

    private static async Task<ConfigList> GetAsync(ApiCall call, sbyte type, string name) => new(
    [
        .. from each in await call.RunAsync(caller => call.Admin.Configs.DescribeAsync(caller, type, name))
        let config = each.Config
        select new ConfigEntry(
            config.Name, config.Value, config.Source == ConfigSynonym.Default, config.IsReadOnly, config.IsSensitive)
        {
            IsOverridden = each.IsOverridden,
        },
    ]);

    private static async Task<NoContent> SetAsync(ApiCall call, sbyte type, string name)
    {
        ConfigChange change = await JsonBody.ReadAsync(call, ApiJson.Default.ConfigChange);
        Dictionary<string, string?> values = ValuesOf(change.Configs);
        return await call.ConfirmAsync(
            call.RunAsync(caller => call.Admin.Configs.AlterAsync(caller, type, name, values)));
    }
}

internal sealed record ConfigList(IReadOnlyList<ConfigEntry> Configs);

internal sealed record ConfigEntry(string Name, string? Value, bool IsDefault, bool IsReadOnly, bool IsSensitive)
{
    public bool IsOverridden { get; init; }
}

internal sealed record ConfigChange(
    [property: Description("Values by name. Null restores the default.")] Dictionary<string, JsonElement> Configs);
