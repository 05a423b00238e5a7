using System.Diagnostics;
using Broker.Client;
using Broker.Model;
using Broker.Testing;
using Xunit;

namespace Broker.Cli.Tests.Commands.Records;

public sealed class ConsumeCommandTests(CliFixture cli)
{
    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [Theory]
    [InlineData("--from earliest -e -n 4 --isolation read_uncommitted", "a\nb\nc\naborted\n")]
    [InlineData("--from beginning -e", "a\nb\nc\n")]
    [InlineData("--last 1 --isolation read_uncommitted", "aborted\n")]
    [InlineData("--last 2 --isolation read_committed", "b\nc\n")]
    [InlineData("--from -9 -e --isolation read_committed", "a\nb\nc\n")]
    [InlineData("--group markers -e --isolation read_committed", "a\nb\nc\n")]
    public async Task It_exits_at_a_log_end_that_is_a_transaction_marker(string options, string expected)
    {
        string topic = await cli.NewTopicAsync();
        await using BrokerClient client = await cli.Cluster.ConnectAsync(Token);
        await using var producer = client.CreateProducer<string, string>(new() { TransactionalId = topic });
        string[][] transactions = [["a", "b"], ["c"], [.. Enumerable.Repeat("aborted", 100)]];
        foreach (string[] values in transactions)
        {
            await using IBrokerTransaction transaction = await producer.BeginTransactionAsync(Token);
            await Task.WhenAll(values.Select(value => producer.SendAsync(topic, null, value, Token)));
            await (values[0] == "aborted" ? transaction.AbortAsync() : transaction.CommitAsync(Token));
        }

        while ((await client.Transactions.DescribeAsync(topic, Token)).State == "PrepareAbort")
            await Task.Delay(10, Token);

        Assert.Equal(expected, (await cli.RunAsync(["consume", topic, .. options.Split(' ')])).Success());
    }

    [Fact]
    public async Task It_reports_the_records_that_an_open_transaction_hides()
    {
        string topic = await cli.NewTopicAsync();
        (await cli.PipeAsync("a\n", "produce", topic)).Success();
        await using BrokerClient client = await cli.Cluster.ConnectAsync(Token);
        await using var producer = client.CreateProducer<string, string>(
            new() { TransactionalId = topic, TransactionTimeout = TimeSpan.FromMinutes(5) });
        await using IBrokerTransaction transaction = await producer.BeginTransactionAsync(Token);
        await producer.SendAsync(topic, null, "open", Token);

        CliResult result = await cli.RunAsync("consume", topic, "--from", "earliest", "-e");

        Assert.Equal((0, "a\n"), (result.Code, result.Output));
        Assert.Contains("an open transaction hides the records from offset 1 on", result.Error);
    }

    [Fact]
    public async Task A_group_reports_records_that_were_deleted_before_it_read_them()
    {
        // The loss would make the shared cluster unhealthy.
        await using TestCluster cluster = await TestCluster.StartAsync(1, Token);
        await cluster.CreateTopicAsync("orders", 1, Token);
        (await cli.PipeAsync("a\nb\nc\nd\n", "produce", "orders", "-b", cluster.BootstrapServers)).Success();
        Assert.Equal("a\n", (await RunAsync("consume orders -g billing -n 1")).Success());
        await using BrokerClient client = await cluster.ConnectAsync(Token);
        await client.Admin.DeleteRecordsAsync(new("orders", 0), new Offset(3), Token);

        Assert.Matches(@"lag 1  oldest .*  skipped 2\n", (await RunAsync("group describe billing")).Success());
        Assert.Matches(@"(?m)^billing +Empty +\w+ +consumer +1 +1 ", (await RunAsync("group list")).Success());
        CliResult result = await RunAsync("consume orders -g billing -n 1");

        Assert.Equal((0, "d\n"), (result.Code, result.Output));
        Assert.Contains("offset 1 is not in the log. Unread records may have been lost.", result.Error);
        Assert.Contains("skipped 2", (await RunAsync("group describe billing")).Success());
        Assert.Contains("group 'billing' (2 records were deleted", (await RunAsync("cluster health")).Output);

        Task<CliResult> RunAsync(string line) => cli.RunAsync([.. line.Split(' '), "-b", cluster.BootstrapServers]);
    }

    [Fact]
    public async Task A_group_commits_only_printed_records()
    {
        string topic = await cli.NewTopicAsync(2);
        using Process closed = cli.Start("consume", topic, "--group", topic);
        closed.StandardOutput.Close();
        await using BrokerClient client = await cli.Cluster.ConnectAsync(Token);
        await using var producer = client.CreateProducer<string, string>();
        foreach (char value in "abc")
            await producer.SendAsync(new(topic, null, $"{value}") { Partition = 1 }, Token);
        Assert.Equal(0, await CliFixture.WaitForExitAsync(closed));

        Assert.Equal("a\n", (await cli.RunAsync("consume", topic, "-g", topic, "-n", "1")).Success());
        Assert.Equal("b\nc\n", (await cli.RunAsync("consume", topic, "-g", topic, "-e")).Success());
        Assert.Equal(new Offset(3), (await client.Groups.ListOffsetsAsync(topic, Token))[new(topic, 1)]);
    }

    [Fact]
    public async Task A_group_does_not_commit_the_record_during_which_its_output_closes()
    {
        string topic = await cli.NewTopicAsync();
        string largerThanPipe = new('x', 500_000);
        (await cli.PipeAsync($"a\n{largerThanPipe}\nc\n", "produce", topic)).Success();
        using Process consume = cli.Start("consume", topic, "--group", topic);

        await consume.StandardOutput.ReadBlockAsync(new char[3], Token);
        consume.StandardOutput.Close();

        Assert.Equal(0, await CliFixture.WaitForExitAsync(consume));
        await using BrokerClient client = await cli.Cluster.ConnectAsync(Token);
        Assert.Equal(new Offset(1), (await client.Groups.ListOffsetsAsync(topic, Token))[new(topic, 0)]);
    }

    [Fact]
    public async Task It_exits_when_its_output_closes_although_no_record_follows()
    {
        string topic = await cli.NewTopicAsync();
        (await cli.PipeAsync("a\n", "produce", topic)).Success();
        using Process consume = cli.Start("consume", topic, "--from", "beginning");

        string? first = await consume.StandardOutput.ReadLineAsync(TestContext.Current.CancellationToken);
        consume.StandardOutput.Close();

        Assert.Equal(("a", 0), (first, await CliFixture.WaitForExitAsync(consume)));
    }
}
