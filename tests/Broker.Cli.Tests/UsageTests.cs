using System.Net;
using System.Net.Sockets;
using Xunit;

namespace Broker.Cli.Tests;

public sealed class UsageTests(CliFixture cli)
{
    [Theory]
    [InlineData("consume t --from yesterday", "--from yesterday")]
    [InlineData("consume t -n -1", "--count -1")]
    [InlineData("consume t --isolation x", "read_committed")]
    [InlineData("consume t -g g --last 1", "group reset")]
    [InlineData("produce t --acks 7", "--acks 7")]
    [InlineData("produce t --header x", "name=value")]
    [InlineData("produce t --encode-key", "--key-separator")]
    [InlineData("schema check s absent.avsc", "absent.avsc: no such file")]
    [InlineData("schema import --from old:8081", "http://host:port")]
    [InlineData("topic create --typo", "unknown option --typo")]
    [InlineData("topic create t -p 0", "--partitions 0")]
    [InlineData("topic delete-records t/-1 --before end", "TOPIC-PARTITION")]
    [InlineData("group reset g -t t --to 01/02/2026", "--to 01/02/2026")]
    [InlineData("group reset g -t t --to 99999999999d", "--to 9")]
    [InlineData("cluster reassign t-0 --replicas x", "--replicas")]
    [InlineData("cluster rebalance --concurrent 0", "--concurrent 0")]
    [InlineData("acl add --principal User:a --topic t --operation 99", "--operation 99")]
    public async Task An_invalid_option_exits_with_2_without_connecting(string command, string message)
    {
        using TcpListener broker = new(IPAddress.Loopback, 0);
        broker.Start();

        CliResult result = await cli.RunAsync([.. command.Split(' '), "-b", $"{broker.LocalEndpoint}"]);

        Assert.Contains(message, result.Error);
        Assert.Equal((2, false), (result.Code, broker.Pending()));
    }

    [Theory]
    [InlineData("produce t")]
    [InlineData("consume t -g g")]
    [InlineData("topic create t")]
    public async Task An_unreachable_cluster_exits_with_1(string command)
    {
        using Socket closed = new(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
        closed.Bind(new IPEndPoint(IPAddress.Loopback, 0));

        CliResult result = await cli.RunAsync([.. command.Split(' '), "-b", $"{closed.LocalEndPoint}"]);

        Assert.Contains($"{closed.LocalEndPoint}", result.Error);
        Assert.Contains("that the brokers are running", result.Error);
        Assert.Equal(1, result.Code);
    }
}
