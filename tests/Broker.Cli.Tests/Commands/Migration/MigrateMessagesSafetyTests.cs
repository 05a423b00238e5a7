using System.Text;
using Broker.Cli.Migration.RabbitMq;
using Broker.Client;
using Broker.Client.Access;
using Broker.Model.Acls;
using Broker.Protocol.Admin.Exchanges;
using Broker.Testing;
using RabbitMQ.Client;
using Xunit;
using static Broker.Cli.Tests.Setup.SetupRuns;

namespace Broker.Cli.Tests.Commands.Migration;

/// <summary>What a move refuses, and what its exit code means. The Interop suite adds kills, and RabbitMQ.</summary>
[Trait("Tier", "Default")]
public sealed class MigrateMessagesSafetyTests(CliFixture cli) : IAsyncLifetime
{
    private const string Queue = "jobs";
    private const int Count = 10;

    private TestCluster _source = null!;
    private TestCluster _target = null!;
    private IConnection[] _connections = [];
    private IChannel _from = null!;
    private IChannel _to = null!;

    public async ValueTask InitializeAsync()
    {
        TestClusterOptions options = new() { Brokers = 1, Amqp = true, HttpApi = true };
        TestCluster[] both =
            await Task.WhenAll(TestCluster.StartAsync(options, Token), TestCluster.StartAsync(options, Token));
        (_source, _target) = (both[0], both[1]);
        _connections = await Task.WhenAll(both.Select(each =>
            new ConnectionFactory { Uri = each[1].AmqpUrl, VirtualHost = "/" }.CreateConnectionAsync(Token)));
        _from = await _connections[0].CreateChannelAsync(new(true, true), Token);
        _to = await _connections[1].CreateChannelAsync(new(true, true), Token);
    }

    public async ValueTask DisposeAsync()
    {
        foreach (IConnection connection in _connections)
            await connection.DisposeAsync();
        await _source.DisposeAsync();
        await _target.DisposeAsync();
    }

    [Theory]
    [InlineData("x-max-length", 4, "drop-head", 4, "max-length of 4")]
    [InlineData("x-max-length", 4, "reject-publish", 4, "max-length of 4")]
    [InlineData("x-max-length-bytes", 35, "drop-head", 3, "max-length-bytes of 35")]
    [InlineData("x-message-ttl", 0, "drop-head", 0, "after 0 ms (message-ttl)")]
    [InlineData("x-message-ttl", 60_000, "drop-head", 0, "after 60000 ms (message-ttl)")]
    [InlineData("x-expires", 200_000, "drop-head", 0, "after 200000 ms (expires)")]
    [InlineData("x-delivery-limit", 0, "drop-head", 0, "delivery-limit is 0")]
    public async Task Messages_that_could_be_dropped_are_never_taken(
        string argument, int value, string overflow, uint moved, string problem)
    {
        await FillAsync();
        await DeclareAsync(_to, new() { ["x-queue-type"] = "quorum", [argument] = value, ["x-overflow"] = overflow });

        foreach (CliResult run in (CliResult[])[await MoveAsync(), await MoveAsync()])
        {
            Assert.Equal(3, run.Code);
            Assert.Contains(problem, run.Output);
        }

        Assert.Equal(moved, await _to.MessageCountAsync(Queue, Token));
        await AssertUntouchedAsync(Count - moved);
    }

    [Theory]
    [InlineData("x-message-ttl", 200_000, "--accept-data-loss")]
    [InlineData("x-expires", 3_600_000)]
    public async Task A_lifetime_that_does_not_stop_the_move_is_reported(string name, int ms, params string[] options)
    {
        await FillAsync();
        await DeclareAsync(_to, new() { [name] = ms });

        CliResult run = await MoveAsync(options);

        run.Success();
        Assert.Contains($"'jobs' discards its messages after {ms} ms", run.Error);
        Assert.Equal((uint)Count, await _to.MessageCountAsync(Queue, Token));
    }

    [Fact]
    public async Task A_user_who_may_not_write_takes_no_message()
    {
        await FillAsync();
        await using TestCluster secure = await TestCluster.StartSecureAsync(new() { Brokers = 1 }, Token);
        await using BrokerClient admin = await secure.ConnectAsync(Token);
        await admin.Exchanges.DeclareQueueAsync(new QueueDefinition(Queue), token: Token);
        await admin.Users.SetPasswordAsync("mover", "a-long-password", token: Token);
        await admin.Acls.CreateAsync([new("User:mover", AclOperation.Describe, AclResourceType.Topic, Queue)], Token);
        await using BrokerClient mover = await BrokerClient.ConnectAsync(
            secure.ClientOptions with { Sasl = new() { Username = "mover", Password = "a-long-password" } }, Token);
        await using RabbitSource source = new($"{_source[1].AmqpUrl}");
        BacklogMove move = new(source, null, mover, new(mover, "/"), []) { Progress = _ => { } };

        Assert.Contains("may not write", Assert.Single(await move.RunAsync(onlyCounts: false, Token)).Problem);
        await AssertUntouchedAsync(Count);
    }

    [Fact]
    public async Task Properties_that_a_client_library_would_change_arrive_byte_for_byte()
    {
        // Headers with an empty array and an empty table, priority 0, a binary correlation id, and timestamp 0.
        byte[] properties =
        [
            0x2c, 0x40, 0, 0, 0, 14, 1, (byte)'a', (byte)'A', 0, 0, 0, 0, 1, (byte)'t', (byte)'F', 0, 0, 0, 0,
            0, 2, 0xff, 0xfe, 0, 0, 0, 0, 0, 0, 0, 0,
        ];
        await DeclareAsync(_from);
        await DeclareAsync(_to);
        await using (SourceConnection raw = new())
        {
            await raw.OpenAsync(new($"{_source[1].AmqpUrl}"), "test", Token);
            byte[] publish = [0, 60, 0, 40, 0, 0, 0, .. SourceFrames.ShortString(Queue), 0];
            await raw.SendAsync([1, 0, 1, 0, 0, 0, (byte)publish.Length, .. publish, 0xce]);
            await raw.SendAsync(SourceFrames.Content(properties, [], raw.MaxFrameBytes));
        }

        (await MoveAsync()).Success();

        ConsumedRecord stored = await _target.WaitForRecordAsync(Queue, _ => true, token: Token);
        Assert.Equal(properties, stored.Headers.Last().Value![^properties.Length..]);
    }

    [Fact]
    public async Task A_lost_user_id_is_a_problem()
    {
        await DeclareAsync(_from);
        await DeclareAsync(_to);
        await _from.BasicPublishAsync("", Queue, true, new BasicProperties { UserId = "guest" }, default, Token);

        CliResult run = await MoveAsync();

        Assert.Equal(3, run.Code);
        Assert.Contains("1 moved message(s) lost the user-id", run.Output);
        Assert.Equal(1u, await _to.MessageCountAsync(Queue, Token));
    }

    [Fact]
    public async Task Queues_that_the_target_cannot_store_are_named()
    {
        await FillAsync();
        await _to.QueueDeclareAsync(Queue, durable: false, exclusive: true, autoDelete: true, cancellationToken: Token);
        await _to.QueueDeclareAsync("new", true, false, false, cancellationToken: Token);
        await _from.QueueDeclareAsync("old", true, false, false, cancellationToken: Token);
        await _from.BasicPublishAsync("", "old", "a"u8.ToArray(), Token);

        CliResult run = await MoveAsync("--from-api", $"{_source[1].HttpUrl}");

        Assert.Equal(3, run.Code);
        Assert.Matches("jobs +0 +0 +10 +skipped", run.Output);
        Assert.Matches("old +0 +0 +1 +skipped", run.Output);
        Assert.Contains("the source lacks them: 'new'", run.Error);
    }

    private static Task<QueueDeclareOk> DeclareAsync(IChannel channel, Dictionary<string, object?>? arguments = null) =>
        channel.QueueDeclareAsync(Queue, true, false, false, arguments, cancellationToken: Token);

    private async Task FillAsync()
    {
        await DeclareAsync(_from, new() { ["x-queue-type"] = "quorum" });
        for (int i = 0; i < Count; i++)
            await _from.BasicPublishAsync("", Queue, Encoding.UTF8.GetBytes($"{i,10}"), Token);
    }

    private async Task AssertUntouchedAsync(uint remaining)
    {
        Assert.Equal(remaining, await _from.MessageCountAsync(Queue, Token));
        while (await _from.BasicGetAsync(Queue, autoAck: true, Token) is { } got)
            Assert.False(got.Redelivered);
    }

    private Task<CliResult> MoveAsync(params string[] options) => cli.RunAsync(
        ["migrate", "messages", "--from", $"{_source[1].AmqpUrl}", "-b", _target.BootstrapServers, .. options]);
}
