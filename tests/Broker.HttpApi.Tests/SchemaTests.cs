using System.Text.Json.Nodes;
using Broker.Client.SchemaRegistry;
using Broker.Schemas;

namespace Broker.HttpApi.Tests;

[Collection(nameof(SharedCluster))]
public sealed class SchemaTests(ApiCluster cluster) : IDisposable
{
    private const string Shop =
        """syntax = "proto3"; message Order { int32 id = 1; } message Refund { int32 id = 1; }""";

    private readonly SchemaRegistryClient _registry = new(cluster.Cluster.SchemaRegistryUrl);

    private ApiClient Api => cluster.Api;

    public void Dispose() => _registry.Dispose();

    [Fact]
    public async Task Json_is_encoded_with_the_selected_schema_and_decoded_for_readers_and_workers()
    {
        await Api.OkAsync("POST queues", "{'name':'typed','partitions':1}");
        int first = await RegisterAsync("typed-value", Order(""));
        int second = await RegisterAsync("typed-value", Order(",{'name':'note','type':'string','default':'none'}"));
        int shop = await RegisterAsync("typed-shop", Shop, SchemaType.Protobuf);

        await Api.ProduceAsync(
            "typed", "{'value':{'id':1},'valueEncoding':'schema','key':'plain'}", "{'value':{'id':2},'valueVersion':1}",
            "{'value':{'id':3},'valueSubject':'typed-shop','valueMessage':'Refund'}",
            $"{{'value':null,'valueSchemaId':{first},'key':{{'id':4}},'keySchemaId':{first}}}");

        JsonNode read = await Api.OkAsync("GET topics/typed/records?encoding=schema");
        JsonNode received = await Api.OkAsync(
            "POST queues/typed/receive", "{'limit':1,'waitMs':60000,'encoding':'schema','original':true}");
        Assert.Equal(
            ["""{"id":1,"note":"none"}""", """{"id":2}""", """{"id":3}""", null],
            read["records"]!.AsArray().Select(record => record!["value"]?.ToJsonString()));
        Assert.Equal([$"{second}", $"{first}", $"{shop}", "<null>"], Column(read["records"], "valueSchemaId"));
        Assert.Equal(["text", "<null>", "<null>", "schema"], Column(read["records"], "keyEncoding"));
        Assert.Equal("Refund", $"{read["records"]![2]!["valueMessage"]}");
        Assert.DoesNotMatch("Error|Original", read["records"]!.ToJsonString());
        Assert.Equal("none", $"{received["records"]![0]!["value"]!["note"]}");
        Assert.Equal(Framed(second, [2, 8, .. "none"u8]), $"{received["records"]![0]!["valueOriginal"]}");
    }

    [Fact]
    public async Task A_page_is_produced_again_with_its_bytes_unless_it_was_edited()
    {
        await Api.CreateAsync("unknown-fields");
        int id = await RegisterAsync("unknown-fields-value", Shop, SchemaType.Protobuf);
        string original = Framed(id, [0, 8, 7, 16, 1]);
        await Api.ProduceAsync("unknown-fields", $"{{'valueBase64':'{original}'}}");
        string page = (await Api.SendAsync("GET topics/unknown-fields/records?encoding=schema")).Text;

        await Api.OkAsync("POST topics/unknown-fields/records", page.Replace("{\"id\":7}", "{ \"id\": 7 }"));
        await Api.OkAsync("POST topics/unknown-fields/records", page.Replace("{\"id\":7}", "{\"id\":8}"));

        JsonNode stored = await Api.OkAsync("GET topics/unknown-fields/records?encoding=base64");
        Assert.Equal([original, original, Framed(id, [0, 8, 8])], Column(stored["records"], "value"));
    }

    [Fact]
    public async Task Undecodable_records_are_returned_with_the_reason()
    {
        await Api.CreateAsync("mixed");
        int id = await RegisterAsync("mixed-value", "{}", SchemaType.Json);
        string[] values =
        [
            Framed(id, [.. "{"u8]),
            Framed(id, [.. Enumerable.Repeat((byte)'[', 62), .. Enumerable.Repeat((byte)']', 62)]),
            "/wA=",
            .. Enumerable.Range(1, 21).Select(unknown => Framed(1_000_000 + unknown, [0xFF])),
            Framed(id, [.. "1"u8]),
        ];
        await Api.ProduceAsync("mixed", values.Select(value => $"{{'valueBase64':'{value}'}}"));

        JsonNode page = await Api.OkAsync("GET topics/mixed/records?encoding=schema");

        string[] errors = Column(page["records"], "valueError");
        Assert.Contains($"does not match schema {id}", errors[0]);
        Assert.Contains("nested too deeply", errors[1]);
        Assert.Contains("does not start with a schema id", errors[2]);
        Assert.Contains("1000001 not found", errors[3]);
        Assert.Contains("not looked up", errors[^2]);
        Assert.Equal([.. values[2..^1], "1"], Column(page["records"], "value")[2..]);
    }

    [Fact]
    public async Task A_record_with_a_schema_GUID_in_a_header_is_not_decoded()
    {
        await Api.CreateAsync("guids");
        string value = Framed(await RegisterAsync("guids-value", "{}", SchemaType.Json), [.. "1"u8]);
        await Api.ProduceAsync(
            "guids", $"{{'valueBase64':'{value}','headers':[{{'key':'__value_schema_id','value':'guid'}}]}}");

        JsonNode page = await Api.OkAsync("GET topics/guids/records?encoding=schema");

        Assert.Contains("header __value_schema_id", Assert.Single(Column(page["records"], "valueError")));
    }

    [Theory]
    [InlineData("{'value':{'id':'x'},'valueEncoding':'schema'}", 400, "$.id")]
    [InlineData("{'value':{},'valueSubject':'absent'}", 404, "SUBJECT_NOT_FOUND")]
    [InlineData("{'value':{},'valueSchemaId':999999}", 404, "SCHEMA_NOT_FOUND")]
    [InlineData("{'value':{},'valueSchemaId':1,'valueSubject':'a'}", 400, "excludes a subject")]
    [InlineData("{'value':'a','valueEncoding':'text','valueVersion':1}", 400, "another encoding")]
    [InlineData("{'value':'a','valueBase64':'YQ=='}", 400, "one field only")]
    [InlineData("{'value':1,'headers':[{'key':'h','value':1,'encoding':'schema'}]}", 400, "text, json or base64")]
    public async Task A_bad_record_is_named_and_nothing_is_written(string record, int status, string cause)
    {
        await Api.SendAsync("POST topics", "{'name':'strict','partitions':1}");
        await RegisterAsync("strict-value", Order(""));

        Reply reply = await Api.SendAsync("POST topics/strict/records", $"{{'records':[{{'value':1}},{record}]}}");

        Assert.StartsWith("records[1]: ", $"{reply.Problem(status, cause)["detail"]}");
        Assert.Empty(await Api.ReadAllAsync("strict"));
    }

    [Fact]
    public async Task Json_lines_may_be_blank_and_errors_name_their_line()
    {
        await Api.CreateAsync("lines");
        Task<Reply> PostAsync(string lines) =>
            Api.SendContentAsync("POST topics/lines/records", new StringContent(lines, null, "application/jsonl"));

        (await PostAsync("{\"value\":1}\n\n{\"value\":}\n")).Problem(400, "line 3");
        Assert.Equal(200, (await PostAsync("\uFEFF\r\n{\"value\":1}\r\n \r\n{\"offset\":7}\r\n\r\n")).Status);

        Assert.Equal(["1", "<null>"], await Api.ReadAllAsync("lines"));
    }

    [Fact]
    public async Task A_long_schema_is_one_string_as_the_API_document_says()
    {
        string text = $$"""{"description":"{{new string('é', 20_000)}}"}""";
        int id = await RegisterAsync("long-text", text, SchemaType.Json);

        JsonNode found = await Api.OkAsync($"GET schemas/{id}");
        JsonNode described = (await Api.OkAsync("GET openapi.json"))["components"]!["schemas"]!["SchemaText"]!;

        Assert.Equal(text, $"{found["schema"]!["schema"]}");
        Assert.Equal("string", $"{described["properties"]!["schema"]!["type"]}");
    }

    [Fact]
    public async Task A_version_is_checked_and_then_registered()
    {
        const string Route = "POST subjects/added%2Fa/versions", Check = Route + "?dryRun=true";
        static string Body(string type) =>
            $"{{'type':'PROTOBUF','schema':'message M {{ optional {type} a = 1; }}{new string(' ', 40_000)}'}}";

        Assert.Null((await Api.OkAsync(Check, Body("bool")))["version"]);
        (await Api.SendAsync("GET subjects/added%2Fa")).Problem(404, "not found");
        Assert.Equal(1, (int)(await Api.OkAsync(Route, Body("bool")))["version"]!);
        Assert.Equal(1, (int)(await Api.OkAsync(Check, Body("bool")))["version"]!);
        Assert.Contains("M.a", $"{(await Api.OkAsync(Check, Body("string")))["incompatibilities"]}");
        (await Api.SendAsync(Route, Body("string"))).Problem(409, "M.a");
        (await Api.SendAsync(Check, Body("strng"))).Problem(400, "strng");
        (await Api.SendAsync(Route, "{'schema':'1','type':'XML'}")).Problem(400, "PROTOBUF");
        (await Api.SendAsync(Route, "{'schema':'1','references':[null]}")).Problem(400, "reference");
        (await Api.SendAsync(Route, "{'schema':null}")).Problem(400, "schema");
    }

    [Fact]
    public async Task Subjects_and_versions_are_described()
    {
        await _registry.SetCompatibilityAsync("view/a", CompatibilityLevel.None, Token);
        int id = await RegisterAsync("view/a", "{'type':'enum','name':'Viewed','symbols':['A']}");
        await RegisterAsync("view/a", "'int'");
        await RegisterAsync("view/a", "'long'");
        await RegisterAsync("view/b", "'int'");
        await _registry.DeleteVersionAsync("view/a", 2, token: Token);
        await _registry.DeleteSubjectAsync("view/b", token: Token);

        Assert.Equal(
            """[{"name":"view/a","latestVersion":3,"versionCount":2,"deleted":false,"""
            + "\"type\":\"AVRO\",\"compatibility\":\"NONE\",\"mode\":\"READWRITE\"}]",
            (await Api.OkAsync("GET subjects?search=view/"))["items"]!.ToJsonString());
        JsonNode all = await Api.OkAsync("GET subjects?search=view/&deleted=true");
        Assert.Equal(["false", "true"], Column(all["items"], "deleted"));
        JsonNode page = await Api.OkAsync("GET subjects/view%2Fa/versions?limit=2");
        Assert.Equal(["3", "2"], Column(page["items"], "version"));
        page = await Api.OkAsync($"GET subjects/view%2Fa/versions?after={page["next"]}");
        Assert.Equal(["1"], Column(page["items"], "version"));
        Assert.Equal(1, (int)(await Api.OkAsync("GET subjects/view%2Fa/versions/latest"))["previous"]!);
        Assert.Equal(["view/a"], Column((await Api.OkAsync($"GET schemas/{id}"))["versions"], "subject"));
        (await Api.SendAsync("GET subjects/view%2Fa/versions/0")).Problem(400, "latest");
    }

    private static string Order(string fields) =>
        $"{{'type':'record','name':'Order','fields':[{{'name':'id','type':'long'}}{fields}]}}";

    private static string Framed(int id, byte[] payload) => Convert.ToBase64String(WireFormat.Frame(id, payload));

    private Task<int> RegisterAsync(string subject, string text, SchemaType type = SchemaType.Avro) =>
        _registry.RegisterAsync(subject, new(type, text.Replace('\'', '"')), token: Token);
}
