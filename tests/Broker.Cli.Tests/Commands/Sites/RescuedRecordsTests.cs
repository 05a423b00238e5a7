using System.Text;
using System.Text.RegularExpressions;
using Broker.Cli.Tests.Contracts;
using Broker.Client;
using Broker.Model;
using Broker.Protocol.Records;
using Xunit;

namespace Broker.Cli.Tests.Commands.Sites;

/// <summary>The manual's commands put the records back that a failover has lost.</summary>
[Trait("Tier", "Default")]
public sealed class RescuedRecordsTests(CliFixture cli)
{
    private const string Topic = "orders";

    private static readonly TopicPartition[] Partitions = [new(Topic, 0), new(Topic, 1)];

    /// <summary>Each has a key, a value and headers.</summary>
    private static readonly (byte[]? Key, byte[]? Value, (string Name, byte[]? Value)[] Headers)[] Records =
    [
        (Text("alice"), Text("""{"total": 9.50}"""), [("trace", Text("1")), ("trace", Text("2")), ("none", null)]),
        ([0xFF, 0], [0xC3, 0x28, 0x0A], [("binary", [0x80]), ("empty", []), ("", Text("unnamed"))]),
        (Text("deleted"), null, []),
        (null, [], []),
        ([], Text("\uFEFFone\r\ntwo\u2028\U0001F4E6"), [("caf\u00e9", Text("null"))]),

        // Values with a schema id. The first is also valid UTF-8.
        (Text("avro"), [0, 0, 0, 0, 1, 2, 0x41], []),
        ([0, 0, 0, 0, 2, 0x54], [0, 0, 0, 0, 0xC8, 0, 0x08, 0x96, 0x01], []),
        (Text("job"), Text("resize"),
        [
            (QueueHeaders.GroupId, Text("17")), (QueueHeaders.Priority, Text("9")),
            (QueueHeaders.Delay, Text("60000")), (QueueHeaders.MessageId, Text("m-1")),
        ]),
    ];

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Keys_values_headers_partitions_and_timestamps_return()
    {
        await using var east = new ServedBroker(cli) { With = ["site.name=east"] };
        await using var west =
            new ServedBroker(cli) { Store = east.Store, With = ["site.name=west", "site.standby=true"] };
        await east.StartAsync();
        await west.StartAsync();
        await using BrokerClient client = BrokerClient.Create(ClientOptions.For($"{east.Address},{west.Address}"));
        await client.Admin.CreateTopicAsync(Topic, new() { Partitions = Partitions.Length }, Token);
        await UntilReadyAsync(east);
        long point = await east.NextPointAsync();
        await ProduceAsync(client);
        string[] lost = await ReadAsync(client);
        Assert.Equal(Records.Length, lost.Length);
        await east.KillAsync();
        (await west.RunAsync("site", "failover", "--to=west", $"--point={point}", "--yes")).Success();
        Assert.Empty(await ReadAsync(client));

        string rescued = (await east.RunAsync("site", "rescue", "--topic", Topic)).Success();
        string manual = await File.ReadAllTextAsync(Path.Combine(Checkout.Root, "docs/operate/second-site.md"), Token);
        Match command = Assert.Single(Regex.Matches(manual, @"(?m)^broker (produce .*) -b \S+ < lost\.jsonl$"));
        CliResult result = await cli.PipeAsync(rescued, [.. command.Groups[1].Value.Split(' '), "-b", west.Address]);

        Assert.Equal(lost, await ReadAsync(client));
        Assert.Equal((0, $"{Records.Length} records acknowledged\n"), (result.Code, result.Error));
    }

    private static byte[] Text(string text) => Encoding.UTF8.GetBytes(text);

    private static async Task ProduceAsync(BrokerClient client)
    {
        await using Producer producer = client.CreateProducer(new ProducerOptions());
        foreach ((int index, var record) in Records.Index())
        {
            ProducerRecord sent = new()
            {
                Topic = Topic,
                Partition = index % Partitions.Length,
                Timestamp = DateTimeOffset.UtcNow.AddMinutes(-index),
                Key = record.Key is null ? default(ReadOnlyMemory<byte>?) : record.Key,
                Value = record.Value is null ? default(ReadOnlyMemory<byte>?) : record.Value,
                Headers = [.. record.Headers.Select(header => KeyValuePair.Create(header.Name, header.Value))],
            };
            await producer.SendAsync(sent, Token);
        }
    }

    /// <summary>Everything about each record except its offset.</summary>
    private static async Task<string[]> ReadAsync(BrokerClient client)
    {
        var ends = await client.Partitions.ListOffsetsAsync(
            Partitions, StartPosition.Latest, Isolation.ReadCommitted, Token);
        await using var consumer = client.CreateConsumer<byte[], byte[]>(new());
        await consumer.AssignAsync(Partitions.ToDictionary(each => each, _ => StartPosition.Earliest), Token);
        var records = await consumer.ReadUntilAsync(ends, Token).ToListAsync(Token);
        return
        [
            .. from record in records
               orderby record.Partition.Partition
               select $"{record.Partition} {record.Timestamp:O} {Hex(record.Key)} {Hex(record.Value)} "
                   + string.Join(' ', record.Headers.Select(header => $"{header.Key}={Hex(header.Value)}")),
        ];

        static string Hex(byte[]? bytes) => bytes is null ? "null" : $"[{Convert.ToHexString(bytes)}]";
    }

    private static async Task UntilReadyAsync(ServedBroker host)
    {
        using var limit = new CancellationTokenSource(TimeSpan.FromMinutes(2));
        while ((await host.RunAsync("site", "status")).Code != 0)
            await Task.Delay(200, limit.Token);
    }
}
