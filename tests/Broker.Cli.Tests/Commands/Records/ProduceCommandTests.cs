using System.Diagnostics;
using System.Text.RegularExpressions;
using Broker.Cli.Tests.Contracts;
using Broker.Testing;
using Xunit;

namespace Broker.Cli.Tests.Commands.Records;

public sealed class ProduceCommandTests(CliFixture cli)
{
    [Fact]
    public async Task Bytes_nulls_and_repeated_headers_survive_a_json_round_trip()
    {
        (string source, string copy) = (await cli.NewTopicAsync(2), await cli.NewTopicAsync(2));
        (await cli.PipeAsync(
            "a\tcaf\u00e9\nb\tNULL\nNULL\t\n", "produce", source, "-k", @"\t", "--null-marker", "NULL",
            "--partition", "1", "--header", "h=1", "--header", "h=2", "--header", "outbox-id=3")).Success();

        string json = await ConsumeAsync(source, "json");
        Assert.Contains("""6Q==","headers":[{"key":"h","value":"1"},{"key":"h","value":"2"},{"key":"outbox-id""", json);
        Assert.Contains("\"key\":\"b\",\"headers\"", json);
        Assert.Matches("\\d,\"value\":\"\",", json);

        (await cli.PipeAsync(json, "produce", copy, "--input", "json")).Success();
        Assert.Equal(json.Replace(source, copy), await ConsumeAsync(copy, "json"));
    }

    [Theory]
    [InlineData("\na:1\r\n\r\n \t\n\u00c2\u00a0\nb:2\n\n\u001a", ":", "1\n2\n")]
    [InlineData("a\t1\n\n\t\nb\t2\n", "\t", "1\n\n2\n")]
    [InlineData("1\n\n2\n", null, "1\n\n2\n")]
    public async Task A_blank_line_is_skipped_unless_it_is_a_record(string input, string? separator, string values)
    {
        string topic = await cli.NewTopicAsync();
        string[] keys = separator is null ? [] : ["-k", separator];
        (await cli.PipeAsync(input, ["produce", topic, .. keys])).Success();

        Assert.Equal(values, await ConsumeAsync(topic, "value"));
    }

    [Fact]
    public async Task Lines_that_end_in_carriage_returns_cause_a_warning() => Assert.Matches(
        "line 1: a carriage return.*\n1 record ",
        (await cli.PipeAsync("a\rb\r", "produce", await cli.NewTopicAsync())).Error);

    [Fact]
    public async Task Exported_json_is_refused_without_an_input_format()
    {
        (string source, string copy) = (await cli.NewTopicAsync(), await cli.NewTopicAsync());
        (await cli.PipeAsync("a:1\nb:2\n", "produce", source, "-k", ":")).Success();
        string json = await ConsumeAsync(source, "json");

        CliResult result = await cli.PipeAsync(json, "produce", copy, "--format", "json");

        Assert.Equal(2, result.Code);
        Assert.Matches("^broker: standard input, line 1: .*pass --input json.* 0 records were written", result.Error);
        Assert.Contains("line 2: ", (await cli.PipeAsync($"\n{json}", "produce", copy, "--dry-run")).Error);
        Assert.Equal("2 records acknowledged\n", (await cli.PipeAsync(json, "produce", copy, "--input=lines")).Error);
        Assert.Equal(json, await ConsumeAsync(copy, "value"));
    }

    [Theory]
    [InlineData("topic create NAME", true)]
    [InlineData("topic create NAME -c retention.ms=-1", false)]
    [InlineData("topic create NAME -c cleanup.policy=compact", false)]
    [InlineData("topic create NAME -c message.timestamp.type=LogAppendTime", false)]
    [InlineData("topic list", true)]
    [InlineData("queue create NAME --ttl 1h", false)]
    [InlineData("queue declare NAME --arg x-message-ttl=60000", true)]
    public async Task A_record_that_would_be_deleted_at_once_needs_consent(string creation, bool isRefused)
    {
        string topic = $"t{Guid.NewGuid():N}";
        const string Old = """{"key":"k","value":"v","timestamp":1000}""";
        (await cli.RunAsync(creation.Replace("NAME", topic).Split(' '))).Success();

        CliResult result = await cli.PipeAsync(Old, "produce", topic, "--input=json");

        Assert.Equal((isRefused ? 2 : 0, isRefused), (result.Code, result.Error.Contains($"-data-loss {topic}")));
        (await cli.PipeAsync(Old, "produce", topic, "--input=json", "--accept-data-loss", topic)).Success();
    }

    [Theory]
    [InlineData("a a a", "^3 records ")]
    [InlineData("a a b c", "^warning: standard input, line 3: .*'a' and 'b'.*\n4 records ")]
    public async Task Json_records_of_several_topics_cause_one_warning(string topics, string expected)
    {
        string input = string.Join('\n', topics.Split(' ').Select(each => $$"""{"topic":"{{each}}","value":"v"}"""));

        CliResult result = await cli.PipeAsync(input, "produce", await cli.NewTopicAsync(), "--input", "json");

        Assert.Equal(0, result.Code);
        Assert.Matches(expected, result.Error);
    }

    [Fact]
    public void The_manual_passes_input_json_wherever_it_produces_json_records()
    {
        string[] commands =
        [
            .. from page in Directory.GetFiles(Path.Combine(Checkout.Root, "docs"), "*.md", SearchOption.AllDirectories)
               from line in File.ReadLines(page)
               where Regex.IsMatch(line, @"(--format json|site rescue).*\| *broker produce |broker produce .*\.jsonl")
               select line[line.IndexOf("broker produce ", StringComparison.Ordinal)..],
        ];

        Assert.NotEmpty(commands);
        Assert.All(commands, command => Assert.Contains("--input json", command));
    }

    [Fact]
    public async Task An_invalid_line_reports_its_number_and_the_count_written()
    {
        string topic = await cli.NewTopicAsync();
        CliResult result = await cli.PipeAsync("a:1\nb:2\nc\nd:4\n", "produce", topic, "-k", ":");

        Assert.Equal(2, result.Code);
        Assert.Matches("line 3: .*no key separator.* 2 records were written", result.Error);
        Assert.Equal("1\n2\n", await ConsumeAsync(topic, "value"));
    }

    [Fact]
    public async Task A_partition_that_the_topic_lacks_is_reported_with_its_remedies()
    {
        CliResult result = await cli.PipeAsync(
            """{"partition":4,"value":"a"}""", "produce", await cli.NewTopicAsync(3), "--input", "json");

        Assert.Equal(2, result.Code);
        Assert.Matches("has 3 partitions, so partition 4 does not exist.*--repartition. 0 records", result.Error);
    }

    [Fact]
    public async Task The_wait_for_a_missing_topic_is_reported_and_ends_with_its_creation()
    {
        CancellationToken token = TestContext.Current.CancellationToken;
        var options = new TestClusterOptions { Brokers = 1, Settings = { ["auto.create.topics.enable"] = "false" } };
        await using TestCluster cluster = await TestCluster.StartAsync(options, token);
        using Process produce = cli.Start("produce", "late", "-b", cluster.BootstrapServers);
        await produce.StandardInput.WriteLineAsync("first");
        produce.StandardInput.Close();

        Assert.Contains("waiting for topic 'late'", await produce.StandardError.ReadLineAsync(token));
        await cluster.CreateTopicAsync("late", 1, token);

        Assert.Equal(0, await CliFixture.WaitForExitAsync(produce));
        Assert.Equal(
            "1 record acknowledged\n", CliFixture.WithoutWaits(await produce.StandardError.ReadToEndAsync(token)));
    }

    [Fact]
    public async Task An_interruption_during_an_outage_ends_the_command_and_reports_the_count()
    {
        CancellationToken token = TestContext.Current.CancellationToken;
        await using TestCluster cluster = await TestCluster.StartAsync(1, token);
        await cluster.CreateTopicAsync("orders", 1, token);
        using Process produce = cli.Start("produce", "orders", "--format", "json", "-b", cluster.BootstrapServers);
        await produce.StandardInput.WriteLineAsync("first");
        Assert.Contains("offset", await produce.StandardOutput.ReadLineAsync(token));
        await cluster[1].KillAsync();

        // More than the pipe holds, so the command has read some of it.
        for (int i = 0; i < 300; i++)
            await produce.StandardInput.WriteLineAsync(new string('x', 1000));
        using Process signal = Process.Start("sh", ["-c", $"kill -TERM {produce.Id}"]);

        Assert.Equal(130, await CliFixture.WaitForExitAsync(produce));
        Assert.Contains(
            "Interrupted: 1 record acknowledged. Later records may have been written too.",
            await produce.StandardError.ReadToEndAsync(token));
    }

    [Fact]
    public async Task An_interruption_reports_a_record_that_was_rejected_before_it()
    {
        CancellationToken token = TestContext.Current.CancellationToken;
        await using TestCluster cluster = await TestCluster.StartAsync(3, token);
        (await cli.RunAsync("topic", "create", "orders", "-p", "3", "-r", "1", "-c", "max.message.bytes=1024",
            "-b", cluster.BootstrapServers)).Success();
        TestBroker[] leaders = await Task.WhenAll(
            Enumerable.Range(0, 3).Select(partition => cluster.WaitForLeaderAsync("orders", partition, token)));
        Assert.Distinct(leaders);
        string healthy = leaders[1].Options.Listeners[0].Advertised.ToString();
        using Process produce = cli.Start("produce", "orders", "--input", "json", "--format", "json", "-b", healthy);
        await WriteAsync(0, "first");
        Assert.Contains("offset", await produce.StandardOutput.ReadLineAsync(token));

        // The rejection of line 2 is delayed until the command has read all lines. Line 4 gets no response.
        using IDisposable outage = leaders[2].PartitionClients();
        using (leaders[0].PartitionClients())
        {
            await WriteAsync(0, new string('x', 2000));
            await WriteAsync(1, "third");
            await WriteAsync(2, "fourth");
            await WriteAsync(1, "fifth");
            (await cli.RunAsync("consume", "orders", "--partition", "1", "--from", "beginning", "-n", "2",
                "-b", healthy)).Success();
        }

        Assert.Contains("offset", await produce.StandardOutput.ReadLineAsync(token));
        using Process signal = Process.Start("sh", ["-c", $"kill -TERM {produce.Id}"]);

        Assert.Equal(130, await CliFixture.WaitForExitAsync(produce));
        Assert.Matches(
            "line 2: .*MESSAGE_TOO_LARGE.* 2 records were written, 1 of them from later lines.\nInterrupted",
            await produce.StandardError.ReadToEndAsync(token));

        Task WriteAsync(int partition, string value) =>
            produce.StandardInput.WriteLineAsync($$"""{"partition":{{partition}},"value":"{{value}}"}""");
    }

    [Fact]
    public async Task A_rejected_record_ends_the_command_while_its_input_is_open()
    {
        using Process produce = cli.Start("produce", await cli.NewTopicAsync());
        await produce.StandardInput.WriteAsync($"small\n{new string('x', 2 << 20)}\n");

        Assert.Equal(1, await CliFixture.WaitForExitAsync(produce));
        Assert.Matches(
            "line 2: .*MESSAGE_TOO_LARGE.* 1 record",
            await produce.StandardError.ReadToEndAsync(TestContext.Current.CancellationToken));
    }

    [Fact]
    public async Task A_whole_file_is_one_record()
    {
        string topic = await cli.NewTopicAsync();
        string file = Path.Combine(AppContext.BaseDirectory, "broker.runtimeconfig.json");
        CliResult result = await cli.RunAsync("produce", topic, "--file", file, "--input", "whole");

        Assert.Equal("1 record acknowledged\n", result.Error);
        Assert.Equal(File.ReadAllText(file) + "\n", await ConsumeAsync(topic, "value"));
    }

    private async Task<string> ConsumeAsync(string topic, string format) =>
        (await cli.RunAsync("consume", topic, "--from", "beginning", "-e", "--format", format)).Success();
}
