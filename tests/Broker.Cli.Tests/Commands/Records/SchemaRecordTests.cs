using System.Text;
using System.Text.Json.Nodes;
using Broker.Client;
using Broker.Client.SchemaRegistry;
using Broker.HttpApi;
using Broker.Model;
using Broker.Schemas;
using Broker.Server.Http;
using Microsoft.Extensions.Logging.Abstractions;
using Xunit;

namespace Broker.Cli.Tests.Commands.Records;

public sealed class SchemaRecordTests(CliFixture cli) : IDisposable
{
    private const string Order = """
        {"type":"record","name":"Order","fields":[{"name":"id","type":"long"},{"name":"note","type":["null","string"]}]}
        """;

    private const string Shop =
        """syntax = "proto3"; message Order { int32 id = 1; } message Refund { int32 id = 1; }""";

    private readonly SchemaRegistryClient _registry = new(cli.Cluster.SchemaRegistryUrl);

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    public void Dispose() => _registry.Dispose();

    [Fact]
    public async Task Json_lines_are_encoded_until_one_does_not_match_and_are_decoded_again()
    {
        string topic = await cli.NewTopicAsync();
        await _registry.RegisterAsync($"{topic}-value", new(SchemaType.Avro, Order), token: Token);
        await _registry.RegisterAsync($"{topic}-key", new(SchemaType.Avro, "\"string\""), token: Token);
        const string Good = "\"a\"\t{\"id\":9007199254740993,\"note\":null}\n\"b\"\t{\"id\":2,\"note\":\"x\"}\n";

        CliResult produced = await cli.PipeAsync(
            Good + "\n\"c\"\t{\"id\":\"x\",\"note\":null}\n",
            "produce", topic, "-k", @"\t", "--encode", "--encode-key");
        (await cli.PipeAsync("k:plain\n", "produce", topic, "-k", ":")).Success();
        CliResult consumed =
            await cli.RunAsync("consume", topic, "-g", topic, "-e", "--decode", "--format", "keyvalue");

        Assert.Matches(@"line 4: the value does not match schema \d+: \$\.id.* 2 records were written", produced.Error);
        Assert.Equal(2, produced.Code);
        Assert.Equal(Good + "k\tplain\n", consumed.Success());
        Assert.Matches("^warning: .*offset 2: the value is not decoded: .*schema id\n$", consumed.Error);
    }

    [Fact]
    public async Task A_big_decimal_is_printed_as_a_number()
    {
        string topic = await cli.NewTopicAsync();
        await _registry.RegisterAsync(
            $"{topic}-value", new(SchemaType.Avro, """{"type":"bytes","logicalType":"big-decimal"}"""), token: Token);
        (await cli.PipeAsync("6.5\n", "produce", topic, "--encode")).Success();
        string[] consume = ["consume", topic, "--from", "earliest", "-e", "--decode"];

        Assert.Equal("6.5\n", (await cli.RunAsync(consume)).Success());
    }

    [Theory]
    [InlineData("schema", "--decode")]
    [InlineData("json", null)]
    public async Task Records_pass_through_the_command_line_and_the_HTTP_API_unchanged(string encoding, string? decode)
    {
        string[] topics = [await cli.NewTopicAsync(), await cli.NewTopicAsync(), await cli.NewTopicAsync()];
        int avro =
            await _registry.RegisterAsync($"{topics[0]}-a", new(SchemaType.Avro, """["null","int"]"""), token: Token);
        int proto = await _registry.RegisterAsync($"{topics[0]}-p", new(SchemaType.Protobuf, Shop), token: Token);
        int json = await _registry.RegisterAsync($"{topics[0]}-j", new(SchemaType.Json, "{}"), token: Token);
        byte[]?[] payloads =
        [
            null, [], [0xFF, 0], "é \"quoted\"\n"u8.ToArray(), "\"text\""u8.ToArray(), """{"a": 1.10}"""u8.ToArray(),
            WireFormat.Frame(avro, [0]), WireFormat.Frame(avro, [2, 84]), WireFormat.Frame(avro, [9]),
            WireFormat.Frame(proto, [2, 2, 8, 7]), WireFormat.Frame(proto, [0, 8, 7, 16, 1]),
            WireFormat.Frame(json, "{ \"a\":\n1.10 }"u8), WireFormat.Frame(int.MaxValue, [1]),
        ];
        await using BrokerClient client = await cli.Cluster.ConnectAsync(Token);
        await using (Producer producer = client.CreateProducer(new ProducerOptions()))
        {
            foreach (byte[]? bytes in payloads)
            {
                ProducerRecord record = new() { Topic = topics[0], Key = bytes, Headers = [new("h", bytes)] };
                await await producer.EnqueueAsync(bytes is null ? record : record with { Value = bytes }, Token);
            }
        }

        await using HttpServer server = await HttpApiServer.StartAsync(
            new(new HostAndPort("127.0.0.1", 0), () => cli.Cluster[1].Node, NullLoggerFactory.Instance), Token);
        using HttpClient http = new(new SocketsHttpHandler { UseProxy = false });
        http.BaseAddress = new Uri($"http://{server.BoundAddress}/api/v1/topics/");

        string[] options = decode is null ? [] : [decode];
        string lines =
            (await cli.RunAsync(["consume", topics[0], "--last", "99", "--format", "json", .. options])).Success();
        using ByteArrayContent body = new(Encoding.Latin1.GetBytes(lines));
        body.Headers.ContentType = new("application/x-ndjson");
        using HttpResponseMessage written = await http.PostAsync($"{topics[1]}/records", body, Token);
        Assert.True(written.IsSuccessStatusCode, await written.Content.ReadAsStringAsync(Token));
        byte[] page = await http.GetByteArrayAsync($"{topics[1]}/records?encoding={encoding}", Token);
        (await cli.PipeAsync(Encoding.Latin1.GetString(page), "produce", topics[2], "--input", "json")).Success();

        JsonNode[] stored = await Task.WhenAll(topics.Select(async topic =>
            JsonNode.Parse(await http.GetStringAsync($"{topic}/records?encoding=base64", Token))!["records"]!));
        Assert.Equal(payloads.Length, stored[0].AsArray().Count);
        Assert.All(stored, records => Assert.Equal(stored[0].ToJsonString(), records.ToJsonString()));
        Assert.Equal(decode is not null, lines.Contains("\"value\":{\"id\":7},\"valueEncoding\":\"schema\""));
        Assert.Equal(decode is not null, lines.Contains($"\"valueError\":\"schema {int.MaxValue} is not available"));
    }
}
