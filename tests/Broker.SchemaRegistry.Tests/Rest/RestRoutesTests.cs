using System.Text.Json;
using System.Text.Json.Nodes;
using Broker.SchemaRegistry.Rest;
using Broker.SchemaRegistry.Tests.Support;
using Broker.Schemas;
using static Broker.SchemaRegistry.Tests.Support.Samples;

namespace Broker.SchemaRegistry.Tests.Rest;

public sealed class RestRoutesTests(OneBroker broker) : IClassFixture<OneBroker>
{
    private RestClient Rest => broker.Rest;

    [Fact]
    public async Task Formats_and_policies_are_honored()
    {
        await Rest.RegisterAsync("inner", AvroOf("Inner"));
        await Rest.TextAsync(
            "POST /subjects/outer/versions",
            """{"schema":"[\"Inner\"]","references":[{"name":"Inner","subject":"inner","version":1}]}""");
        int id = await Rest.RegisterAsync("extended", "message M { option (a) = 1; extensions 5; }", "PROTOBUF");

        Assert.Equal(
            $"[{AvroOf("Inner")}]", await Rest.TextAsync("GET /subjects/outer/versions/1/schema?format=resolved"));
        Assert.EndsWith("M {\n}\n", await Rest.TextAsync($"GET /schemas/ids/{id}/schema?format=ignore_extensions"));

        await Rest.TextAsync("PUT /config/outer", """{"validateFields":true}""");
        await Rest.TextAsync("PUT /config/outer", """{"compatibilityPolicy":"lenient"}""");
        await Rest.RefusedAsync(42203, "PUT /config/outer", """{"compatibilityPolicy":"LOGICAL"}""");
        Assert.EndsWith(
            ""","validateFields":true,"compatibilityPolicy":"LENIENT"}""",
            await Rest.TextAsync("DELETE /config/outer"));
        await Rest.RefusedAsync(40408, "GET /config/outer");
    }

    [Fact]
    public async Task A_subject_is_registered_read_checked_and_deleted()
    {
        string first = AvroOf("Life", "a:int"), bad = Body(AvroOf("Life", "a:int", "price:int"));
        int id = await Rest.RegisterAsync("life", first);
        await Rest.RegisterAsync("life", AvroOf("Life", "a:long"));

        Assert.Equal("""["life"]""", await Rest.TextAsync("GET /subjects?subjectPrefix=lif"));
        Assert.Equal("[2]", await Rest.TextAsync("GET /subjects/life/versions?offset=1&limit=5"));
        Assert.Equal(2, (int)(await Rest.JsonAsync("GET /subjects/life/versions/latest"))["version"]!);
        Assert.Equal(first, await Rest.TextAsync("GET /subjects/:.:life/versions/1/schema"));
        Assert.Equal(first, $"{(await Rest.JsonAsync($"GET /schemas/ids/{id}?subject="))["schema"]}");
        Assert.Equal("""[{"subject":"life","version":1}]""", await Rest.TextAsync($"GET /schemas/ids/{id}/versions"));
        Assert.Equal("""["life"]""", await Rest.TextAsync($"GET /schemas/ids/{id}/subjects"));
        Assert.Single((await Rest.JsonAsync("GET /schemas?subjectPrefix=life&latestOnly=true")).AsArray());
        Assert.Equal(id, (int)(await Rest.JsonAsync("POST /subjects/life", Body(first)))["id"]!);
        await Rest.RefusedAsync(40403, "POST /subjects/life", bad);
        await Rest.RefusedAsync(40402, "GET /subjects/life/versions/3");

        JsonNode check = await Rest.JsonAsync("POST /compatibility/subjects/life/versions/latest?verbose=true", bad);
        Assert.False((bool)check["is_compatible"]!);
        Assert.Contains("price", $"{check["messages"]}");
        Assert.Contains("price", $"{await Rest.RefusedAsync(409, "POST /subjects/life/versions", bad)}");
        Assert.Equal(
            """{"is_compatible":true}""",
            await Rest.TextAsync("POST /compatibility/subjects/new/versions/latest", bad));

        Assert.Equal("2", await Rest.TextAsync("DELETE /subjects/life/versions/latest"));
        Assert.True((bool)(await Rest.JsonAsync("GET /subjects/life/versions/2?deleted=true"))["deleted"]!);
        Assert.Equal("[1]", await Rest.TextAsync("DELETE /subjects/life"));
        Assert.Equal("[1,2]", await Rest.TextAsync("DELETE /subjects/life?permanent=true"));
    }

    [Fact]
    public async Task Configs_and_modes_fall_back_to_the_global_ones()
    {
        await Rest.RefusedAsync(40408, "GET /config/set");
        await Rest.RefusedAsync(40409, "GET /mode/set");
        Assert.Equal(
            """{"compatibilityLevel":"BACKWARD"}""", await Rest.TextAsync("GET /config/set?defaultToGlobal=true"));

        Assert.Equal(
            """{"compatibility":"FULL"}""", await Rest.TextAsync("PUT /config/set", """{"compatibility":"full"}"""));
        Assert.Equal("""{"compatibilityLevel":"FULL"}""", await Rest.TextAsync("DELETE /config/set"));
        await Rest.TextAsync("PUT /mode/set", """{"mode":"IMPORT"}""");
        JsonNode imported = await Rest.JsonAsync(
            "POST /subjects/set/versions", """{"schema":"\"long\"","id":5000,"version":4}""");

        Assert.Equal((5000, 4), ((int)imported["id"]!, (int)imported["version"]!));
        Assert.Equal("""{"mode":"IMPORT"}""", await Rest.TextAsync("DELETE /mode/set"));
        Assert.Equal("""{"mode":"READWRITE"}""", await Rest.TextAsync("GET /mode"));
    }

    [Fact]
    public async Task What_stock_serializers_send_is_understood()
    {
        string descriptor = ((ProtobufSchema)ParsedSchema.Parse(SchemaFormat.Protobuf, Proto)).ToBase64Descriptor();
        string body = $$"""
            {"schema":"{{descriptor}}","references":[],"schemaType":"PROTOBUF","metadata":null,"ruleSet":null}
            """;
        JsonNode added = await Rest.JsonAsync("POST /subjects/shop%2Fa%252Fb.proto/versions?normalize=False", body);
        int id = (int)added["id"]!;

        Assert.Equal(id, await Rest.RegisterAsync("as-text", Proto, "PROTOBUF"));
        Assert.Equal("""["shop/a%2Fb.proto"]""", await Rest.TextAsync("GET /subjects?subjectPrefix=shop"));
        Assert.Contains("message Order", $"{(await Rest.JsonAsync($"GET /schemas/ids/{id}"))["schema"]}");
        Assert.Equal(descriptor, $"{(await Rest.JsonAsync($"GET /schemas/ids/{id}?format=serialized"))["schema"]}");
        await Rest.RefusedAsync(404, "GET /associations/resources/-/orders?resourceType=topic");
    }

    [Fact]
    public async Task Metadata_is_stored_and_searched()
    {
        foreach (string major in new[] { "1", "2" })
        {
            object metadata = new { properties = new { major }, tags = (object?)null };
            await Rest.TextAsync(
                "POST /subjects/meta/versions", JsonSerializer.Serialize(new { schema = "\"int\"", metadata }));
        }

        JsonNode found = await Rest.JsonAsync("GET /subjects/meta/metadata?key=major&value=1&deleted=False");

        Assert.Equal(1, (int)found["version"]!);
        Assert.Equal("""{"properties":{"major":"1"}}""", found["metadata"]!.ToJsonString());
    }

    [Theory]
    [InlineData(400, "POST /subjects/bad/versions", "{")]
    [InlineData(400, "POST /subjects/bad/versions", "[]")]
    [InlineData(400, "POST /subjects/bad/versions", """{"schema":"\ud800"}""")]
    [InlineData(400, "GET /subjects?deleted=maybe", null)]
    [InlineData(400, "GET /subjects?limit=all", null)]
    [InlineData(405, "PUT /subjects", null)]
    [InlineData(40401, "GET /subjects/bad/versions", null)]
    [InlineData(40401, "DELETE /subjects/bad", null)]
    [InlineData(40403, "GET /schemas/ids/999999", null)]
    [InlineData(40403, "GET /schemas/ids/x", null)]
    [InlineData(42201, "POST /subjects/bad/versions", "{}")]
    [InlineData(42201, "POST /subjects/bad/versions", """{"schema":{"type":"int"}}""")]
    [InlineData(42201, "POST /subjects/bad/versions", """{"schema":"\"strng\""}""")]
    [InlineData(42201, "POST /subjects/bad/versions", """{"schema":"\"int\"","schemaType":"XML"}""")]
    [InlineData(42201, "POST /subjects/bad/versions", """{"schema":"\"int\"","references":[7]}""")]
    [InlineData(42201, "POST /subjects/bad/versions", """{"schema":"\"int\"","ruleSet":{"domainRules":[{}]}}""")]
    [InlineData(42202, "GET /subjects/bad/versions/0", null)]
    [InlineData(42203, "PUT /config", """{"compatibility":"SIDEWAYS"}""")]
    [InlineData(42204, "PUT /mode", "{}")]
    [InlineData(42205, "PUT /config/bad", """{"alias":"other"}""")]
    [InlineData(42208, "POST /subjects/:.context:bad/versions", """{"schema":"\"int\""}""")]
    [InlineData(42208, "POST /subjects/a%0Ab/versions", """{"schema":"\"int\""}""")]
    public async Task Bad_input_gets_its_error_code(int code, string line, string? body) =>
        Assert.NotEmpty($"{(await Rest.RefusedAsync(code, line, body))["message"]}");

    [Theory]
    [InlineData(40403, "GET /schemas/guids/8f0e4a9c-0000-4000-8000-000000000001")]
    [InlineData(40401, "GET /subjects/:.context:s/versions/latest")]
    [InlineData(404, "GET /contexts/.context/subjects")]
    [InlineData(404, "GET /dek-registry/v1/keks")]
    public async Task An_unsupported_feature_is_named(int code, string line) =>
        Assert.Contains("not supported", $"{(await Rest.RefusedAsync(code, line))["message"]}");

    [Fact]
    public async Task A_body_may_start_with_a_byte_order_mark() => Assert.Equal(
        """{"compatibility":"NONE"}""",
        await Rest.TextAsync("PUT /config/bom", '\uFEFF' + """{"compatibility":"NONE"}"""));

    [Fact]
    public async Task An_oversized_body_is_refused() =>
        await Rest.RefusedAsync(413, "POST /subjects/big/versions", new string(' ', RestCall.MaxBodyBytes + 1));

    [Theory]
    [InlineData("Origin", "https://example.org")]
    [InlineData("Host", "example.org")]
    public async Task Web_pages_are_refused(string header, string value)
    {
        using var page = new RestClient(broker.Cluster[1].SchemaRegistryUrl);
        page.Http.DefaultRequestHeaders.Add(header, value);

        await page.RefusedAsync(403, "GET /subjects");
    }
}
