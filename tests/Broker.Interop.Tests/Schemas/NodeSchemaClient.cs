using System.Text.Json;
using System.Text.Json.Nodes;
using Broker.Interop.Tests.Clients;
using Xunit;

namespace Broker.Interop.Tests.Schemas;

/// <summary>kafkajs with the serdes of @confluentinc/schemaregistry.</summary>
internal sealed class NodeSchemaClient(string bootstrap, Func<string> urls) : ISchemaClient, IDisposable
{
    private readonly ScriptProcess _script =
        new(StockClients.Node, Path.Combine(Tree.Suite, "node", "schemaregistry.mjs"));

    public string Name => "node";

    public Task WriteAsync(SchemaTopic topic, int version, Order order) => CallAsync("write", topic, new()
    {
        ["order"] = JsonSerializer.SerializeToNode(order, JsonSerializerOptions.Web),
        ["version"] = version,
        ["money"] = Shop.Money.Descriptor.File.SerializedData.ToBase64(),
        ["events"] = (version == 1 ? Shop.V1.Events.Descriptor : Shop.V2.Events.Descriptor).File.SerializedData
            .ToBase64(),
    });

    public async Task<Order[]> ReadAsync(SchemaTopic topic, int count) =>
        (await CallAsync("read", topic, new() { ["count"] = count }))["orders"]
        .Deserialize<Order[]>(JsonSerializerOptions.Web)!;

    public void Dispose() => _script.Dispose();

    private async Task<JsonNode> CallAsync(string verb, SchemaTopic topic, JsonObject request)
    {
        (request["verb"], request["topic"]) = (verb, $"{topic}");
        (request["bootstrap"], request["urls"]) = (bootstrap, urls());
        JsonNode response = await _script.AskAsync(request);
        Assert.True(response["error"] is null, $"{verb} {topic}: {response["error"]}\n{_script.Errors}");
        return response;
    }
}
