namespace Broker.HttpApi.Tests;

[Collection(nameof(SharedCluster))]
public sealed class BadRequestTests(ApiCluster cluster) : IAsyncLifetime
{
    private const string Produce = "POST topics/bad/records";

    private ApiClient Api => cluster.Api;

    public async ValueTask InitializeAsync() => await Api.SendAsync("POST topics", "{'name':'bad','partitions':1}");

    public async ValueTask DisposeAsync() => Assert.Empty(await Api.ReadAllAsync("bad"));

    [Theory]
    [InlineData("GET nothing", null, 404, "no route")]
    [InlineData("PUT topics", "{}", 405, "GET, POST")]
    [InlineData("POST topics", null, 415, "Content-Type")]
    [InlineData("POST topics", "", 400, "empty")]
    [InlineData("POST topics", "null", 400, "name (required)")]
    [InlineData("POST topics", "{'name':", 400, "line 1")]
    [InlineData("POST topics", "{'name':null}", 400, "$.name")]
    [InlineData("POST topics", "{'name':'a','name':'b'}", 400, "repeated")]
    [InlineData("POST topics", "{'name':'a','partition':1}", 400, "not a known field")]
    [InlineData("POST topics", "{'name':'a','partitions':1.5}", 400, "integer")]
    [InlineData("POST topics", "{'name':'a','partitions':0}", 400, "INVALID_PARTITIONS")]
    [InlineData("POST topics", "{'name':'a','replicationFactor':65537}", 400, "replicationFactor")]
    [InlineData("POST topics", "{'name':'a','configs':{'x':[]}}", 400, "a string, number")]
    [InlineData("POST topics", @"{'name':'\ud800'}", 400, "Unicode")]
    [InlineData("POST topics", "{'name':'a b'}", 400, "INVALID_TOPIC")]
    [InlineData("POST topics", "{'name':'bad'}", 409, "TOPIC_ALREADY_EXISTS")]
    [InlineData("GET topics?limit=0", null, 400, "1 to 1000")]
    [InlineData("GET topics?limit=x", null, 400, "integer")]
    [InlineData("GET topics?limit=1&limit=2", null, 400, "repeated")]
    [InlineData("GET topics/none/records", null, 404, "does not exist")]
    [InlineData("GET topics/bad/records?ofset=1", null, 400, "partition, from")]
    [InlineData("GET topics/bad/records?partition=-1", null, 404, "0 to 0")]
    [InlineData("GET topics/bad/records?cursor=abcdefgh", null, 400, "cursor")]
    [InlineData("GET topics/bad/records?from=1&time=1", null, 400, "more than once")]
    [InlineData("GET topics/bad/records?time=01/02/2030", null, 400, "Unix milliseconds")]
    [InlineData("GET topics/bad/tail?encoding=1", null, 400, "text, json, base64")]
    [InlineData("PATCH topics/bad/configs", "{'configs':{'retention.ms':'soon'}}", 400, "retention.ms")]
    [InlineData("GET brokers/9/configs", null, 404, "broker id")]
    [InlineData("GET groups/none", null, 404, "GROUP_ID_NOT_FOUND")]
    [InlineData("POST groups/g/offsets/reset", "{'topic':'bad','to':'latest','offset':1}", 400, "one of")]
    [InlineData("PUT reassignments/bad/x", "{'replicas':[1]}", 400, "integer")]
    [InlineData("PUT reassignments/bad/0", "{'replicas':[9]}", 400, "9")]
    [InlineData("DELETE reassignments/bad/0", null, 404, "NO_REASSIGNMENT")]
    [InlineData("PUT users/u", "{'password':''}", 400, "empty")]
    [InlineData("DELETE acls", null, 400, "every ACL")]
    [InlineData("GET acls", null, 409, "authorizer.class.name")]
    [InlineData(Produce, "{'records':[]}", 400, "1 to 10000")]
    [InlineData(Produce, "{'records':[null]}", 400, "null")]
    [InlineData(Produce, "{'records':[{'key':'k'}]}", 400, "value (required)")]
    [InlineData(Produce, "{'records':[{'value':1}]} x", 400, "MALFORMED_JSON")]
    [InlineData(Produce, "{'records':[{'value':1},{'value':'!','valueEncoding':'base64'}]}", 400, "records[1]")]
    [InlineData(Produce, "{'records':[{'value':1},{'value':1,'partition':1}]}", 404, "records[1]")]
    [InlineData(Produce, @"{'records':[{'value':'\ud800'}]}", 400, "Unicode")]
    [InlineData(Produce, "{'records':[{'value':1,'headers':[null]}]}", 400, "header")]
    [InlineData(Produce, "{'records':[{'value':1,'timestamp':-5}]}", 400, "timestamp")]
    public async Task An_error_has_a_cause_and_a_remedy(string request, string? body, int status, string text) =>
        (await Api.SendAsync(request, body)).Problem(status, text);

    [Fact]
    public async Task Size_nesting_and_media_type_are_limited()
    {
        static string Repeat(string item, int count) => string.Join(',', Enumerable.Repeat(item, count));
        string large = $"{{'records':[{{'value':'{new string('x', 8 << 20)}'}}]}}";
        string headers = $"{{'records':[{{'value':1,'headers':[{Repeat("{'key':''}", 260_000)}]}}]}}";
        var latin1 = new ByteArrayContent([0x22, 0xE9, 0x22]) { Headers = { ContentType = new("application/json") } };

        (await Api.SendAsync(Produce, large)).Problem(413, "8388608");
        (await Api.With("Transfer-Encoding", "chunked").SendAsync(Produce, large)).Problem(413, "8388608");
        (await Api.SendAsync(Produce, $"{{'records':[{Repeat("{'value':1}", 10_001)}]}}")).Problem(413, "10000");
        (await Api.SendAsync(Produce, headers)).Problem(413, "JSON values");
        (await Api.SendAsync(Produce, "{'records':[{'value':" + new string('[', 100_000))).Problem(400, "64 deep");
        (await Api.SendAsync("POST topics", $"{{'name':'{new string('x', 40_000)}'}}")).Problem(400, "too long");
        (await Api.SendContentAsync(Produce, new StringContent("{}"))).Problem(415, "application/json");
        (await Api.SendContentAsync(Produce, latin1)).Problem(400, "UTF-8");
    }

    [Theory]
    [InlineData("Host", "other.example", "FOREIGN_HOST")]
    [InlineData("Host", "127.0.0.1.other.example", "FOREIGN_HOST")]
    [InlineData("Origin", "http://other.example", "CROSS_SITE")]
    [InlineData("Origin", "http://127.0.0.1:1", "CROSS_SITE")]
    [InlineData("Origin", "null", "CROSS_SITE")]
    [InlineData("Sec-Fetch-Site", "same-site", "CROSS_SITE")]
    public async Task Other_sites_are_refused_but_probes_are_not(string header, string value, string code)
    {
        ApiClient foreign = Api.With(header, value);

        (await foreign.SendAsync(Produce, "{'records':[{'value':1}]}")).Problem(403, code);
        (await foreign.SendAsync("GET /")).Problem(403, code);
        Assert.Equal("ready\n", (await foreign.SendAsync("GET /health/ready")).Text);
    }

    [Fact]
    public async Task The_own_origin_is_served_with_a_strict_policy()
    {
        Reply reply =
            await Api.With("Host", "localhost:7").With("Origin", "http://localhost:7").SendAsync("GET session");

        Assert.Equal("User:ANONYMOUS", $"{reply.Json["principal"]}");
        Assert.StartsWith("default-src 'none'", reply.Headers.GetValues("Content-Security-Policy").Single());
    }
}
