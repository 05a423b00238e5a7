using System.Net.ServerSentEvents;
using System.Text;
using System.Text.Json.Nodes;
using Broker.Client;
using Broker.Protocol.Compression;

namespace Broker.HttpApi.Tests;

[Collection(nameof(SharedCluster))]
public sealed class RecordTests(ApiCluster cluster)
{
    private ApiClient Api => cluster.Api;

    [Fact]
    public async Task Every_encoding_is_stored_exactly_and_read_back_without_loss()
    {
        await Api.CreateAsync("encodings");
        await Api.ProduceAsync(
            "encodings", @"{'key':'k','value':'é\n\ud83d\ude00'}", "{'value':{'n': 12345678901234567890.0}}",
            @"{'value':'\/wA=','valueEncoding':'base64'}", "{'key':'','value':null}", "{'value':''}",
            "{'value':'a','valueEncoding':'json'}", "{'value':'','valueEncoding':'base64'}",
            "{'value':'null','headers':[{'key':'h','value':'1'},{'key':'h'},{'key':'e','value':''}]}");

        JsonNode? text = (await Api.OkAsync("GET topics/encodings/records"))["records"];
        JsonNode? json = (await Api.OkAsync("GET topics/encodings/records?encoding=json"))["records"];
        JsonNode? raw = (await Api.OkAsync("GET topics/encodings/records?encoding=base64"))["records"];

        Assert.Equal(
            ["é\n😀", "{\"n\": 12345678901234567890.0}", "/wA=", "<null>", "", "\"a\"", "", "null"],
            Column(text, "value"));
        Assert.Equal(["k", "<null>", "<null>", ""], Column(text, "key")[..4]);
        Assert.Equal(["1", "<null>", ""], Column(text![7]!["headers"], "value"));
        Assert.Equal("text json base64 <null> text json text text", string.Join(' ', Column(json, "valueEncoding")));
        Assert.Equal("12345678901234567890.0", $"{json![1]!["value"]!["n"]}");
        Assert.Equal("w6kK8J+YgA==", Column(raw, "value")[0]);
    }

    [Fact]
    public async Task Large_values_span_pages_and_keep_their_characters()
    {
        await Api.CreateAsync("large");
        string[] values = [.. Enumerable.Range(0, 4).Select(i => i + new string('€', 250_000))];
        await Api.ProduceAsync("large", values.Select(value => $"{{'value':'{value}'}}"));

        Assert.Equal(values, await Api.ReadAllAsync("large"));
    }

    [Fact]
    public async Task Keys_go_where_a_Kafka_producer_puts_them_also_after_partitions_are_added()
    {
        await Api.CreateAsync("keys", 2);
        string cursor = $"cursor={(await Api.OkAsync("GET topics/keys/records"))["cursor"]}";
        await Api.OkAsync("PATCH topics/keys", "{'partitions':7}");
        string[] keys = [.. Enumerable.Range(10, 40).Select(i => $"key-{i}")];

        JsonNode sent = await Api.ProduceAsync("keys", keys.Select(key => $"{{'key':'{key}','value':'{key}'}}"));

        Assert.Equal(keys, (await Api.ReadAllAsync("keys", cursor, limit: 3)).Order());
        await using Producer producer = cluster.Sdk.CreateProducer();
        RecordPosition[] expected = await Task.WhenAll(
            keys.Select(key => producer.SendAsync(new() { Topic = "keys", Key = Encoding.UTF8.GetBytes(key) }, Token)));
        Assert.Equal(expected.Select(each => $"{each.Partition.Partition}"), Column(sent["offsets"], "partition"));
    }

    [Fact]
    public async Task A_read_starts_at_an_offset_or_a_time()
    {
        await Api.OkAsync("POST topics", "{'name':'starts','partitions':1,'configs':{'retention.ms':-1}}");
        await Api.ProduceAsync("starts", Enumerable.Range(1, 4).Select(i => $"{{'value':{i},'timestamp':{i}000}}"));

        foreach ((string start, string values) in new Dictionary<string, string>
        {
            ["from=1"] = "234",
            ["from=-1&partition=0"] = "4",
            ["from=-9"] = "1234",
            ["from=latest"] = "",
            ["time=2001"] = "34",
            ["time=1970-01-01T01:00:02+01:00"] = "234",
            ["time=5000"] = "",
        })
        {
            Assert.Equal(values, string.Concat(await Api.ReadAllAsync("starts", start)));
        }

        await cluster.Sdk.Admin.DeleteRecordsAsync(new("starts", 0), new(2), Token);
        (await Api.SendAsync("GET topics/starts/records?from=1")).Problem(400, "2 to 4");
        (await Api.SendAsync("GET topics/starts/records?from=50")).Problem(400, "2 to 4");
    }

    [Fact]
    public async Task Aborted_records_are_hidden_by_default()
    {
        await Api.CreateAsync("aborted");
        await using Producer producer =
            cluster.Sdk.CreateProducer(new() { TransactionalId = "t", Compression = CompressionType.Gzip });
        await using (await producer.BeginTransactionAsync(Token))
            await producer.SendAsync(new() { Topic = "aborted", Value = "no"u8.ToArray() }, Token);
        await Api.ProduceAsync("aborted", "{'value':'yes'}");

        Assert.Equal(
            ["yes"], Column((await Api.OkAsync("GET topics/aborted/records?waitMs=60000"))["records"], "value"));
        Assert.Equal(["no", "yes"], await Api.ReadAllAsync("aborted", "isolation=read_uncommitted"));
    }

    [Fact]
    public async Task A_read_from_latest_gets_all_of_a_transaction_that_was_open()
    {
        await Api.CreateAsync("open");
        await using Producer producer = cluster.Sdk.CreateProducer(new() { TransactionalId = "open" });
        await using var transaction = await producer.BeginTransactionAsync(Token);
        await producer.SendAsync(new() { Topic = "open", Value = "first"u8.ToArray() }, Token);
        JsonNode start = await Api.OkAsync("GET topics/open/records?from=latest");
        await producer.SendAsync(new() { Topic = "open", Value = "second"u8.ToArray() }, Token);
        await transaction.CommitAsync(Token);

        JsonNode page = await Api.OkAsync($"GET topics/open/records?cursor={start["cursor"]}&waitMs=60000");
        Assert.Equal(["first", "second"], Column(page["records"], "value"));
    }

    [Fact]
    public async Task Long_polls_and_tails_deliver_new_records_and_a_tail_resumes()
    {
        await Api.CreateAsync("live", 3);
        await Api.ProduceAsync("live", "{'value':'old'}");
        using HttpResponseMessage tail = await Api.OpenAsync("GET topics/live/tail?encoding=json");
        await using var events = SseParser.Create(await tail.Content.ReadAsStreamAsync(Token))
            .EnumerateAsync(Token).GetAsyncEnumerator(Token);
        await events.MoveNextAsync();
        string cursor = events.Current.EventId!;
        Task<JsonNode> poll = Api.OkAsync($"GET topics/live/records?cursor={cursor}&waitMs=60000");

        await Api.ProduceAsync("live", "{'value':[1,\n2]}");

        Assert.Equal(["[1,\n2]"], Column((await poll)["records"], "value"));
        while (!events.Current.Data.Contains("[1, 2]"))
            Assert.True(await events.MoveNextAsync());
        using HttpResponseMessage resumed = await Api.With("Last-Event-ID", cursor).OpenAsync("GET topics/live/tail");
        await Api.OkAsync("DELETE topics/live");
        Assert.Matches(@"(?s)\[1,\\n2\].*event: problem", await resumed.Content.ReadAsStringAsync(Token));
        await Api.CreateAsync("live");
        await Api.ProduceAsync("live", "{'value':'new'}");
        (await Api.SendAsync($"GET topics/live/records?cursor={cursor}")).Problem(409, "created again");
    }

    [Fact]
    public async Task A_partly_refused_request_reports_each_record()
    {
        await Api.OkAsync("POST topics", "{'name':'partly','partitions':1,'configs':{'max.message.bytes':2000}}");

        Reply reply = await Api.SendAsync(
            "POST topics/partly/records", $"{{'records':[{{'value':'a'}},{{'value':'{new string('b', 3000)}'}}]}}");

        Assert.Equal(["succeeded", "failed"], Column(reply.Problem(413, "max.message.bytes")["results"], "status"));
        Assert.Equal(["a"], await Api.ReadAllAsync("partly"));
    }
}
