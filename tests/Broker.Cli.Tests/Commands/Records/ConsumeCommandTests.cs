using System.Diagnostics;
using Broker.Client;
using Broker.Model;
using Xunit;

namespace Broker.Cli.Tests.Commands.Records;

public sealed class ConsumeCommandTests(CliFixture cli)
{
    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [Theory]
    [InlineData("--from earliest -e -n 4", "a\nb\nc\naborted\n")]
    [InlineData("--from beginning -e --isolation read_committed", "a\nb\nc\n")]
    [InlineData("--last 1", "aborted\n")]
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
