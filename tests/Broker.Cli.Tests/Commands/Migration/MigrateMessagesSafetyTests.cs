using System.Security.Cryptography;
using System.Text;
using Broker.Client;
using Broker.Client.Access;
using Broker.Client.Administration;
using Broker.Model.Acls;
using Broker.Testing;
using Broker.Workflows.Migration.RabbitMq;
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
    [InlineData("x-message-ttl", 9000, "drop-head", 0, "after 9000 ms (message-ttl)")]
    public async Task Messages_that_could_be_dropped_are_never_taken(
        string argument, int value, string overflow, uint moved, string problem)
    {
        await FillAsync();
        await DeclareAsync(_to, new() { [argument] = value, ["x-overflow"] = overflow });

        foreach (CliResult run in (CliResult[])[await MoveWithApiAsync(), await MoveWithApiAsync()])
        {
            Assert.Equal(3, run.Code);
            Assert.Contains(problem, run.Output);
        }

        Assert.Equal(moved, await _to.MessageCountAsync(Queue, Token));
        await AssertUntouchedAsync(Count - moved);
    }

    [Theory]
    [InlineData("x-message-ttl", 9999)]
    [InlineData("x-message-ttl", 120_000)]
    [InlineData("x-expires", 200_000)]
    public async Task An_accepted_lifetime_is_reported(string name, int ms)
    {
        await FillAsync();
        await DeclareAsync(_to, new() { [name] = ms });

        CliResult run = await MoveAsync("--queue", Queue, "--accept-data-loss", Queue);

        run.Success();
        Assert.Contains($"'jobs' discards its messages after {ms} ms", run.Error);
        Assert.Equal((uint)Count, await _to.MessageCountAsync(Queue, Token));
    }

    [Theory]
    [InlineData("x-expires", "after 200000 ms (expires)")]
    [InlineData("x-max-length", "sets delivery-limit to -1")]
    public async Task Any_rule_that_could_drop_a_message_is_refused(string argument, string problem)
    {
        await FillAsync("quorum");
        await DeclareAsync(_to, new() { [argument] = 200_000 });

        CliResult run = await MoveWithApiAsync();

        Assert.Equal(3, run.Code);
        Assert.Contains(problem, run.Output);
        Assert.Contains("add --accept-data-loss jobs", (await MoveAsync("--accept-data-loss", "other")).Output);
        Assert.Equal(3, (await MoveAsync("--dry-run", "--no-data-loss")).Code);
        await AssertUntouchedAsync(Count);
    }

    [Fact]
    public async Task A_limit_that_only_a_policy_of_the_source_sets_is_refused()
    {
        await FillAsync("quorum");
        await DeclareAsync(_to);
        await using BrokerClient source = await _source.ConnectAsync(Token);
        await source.ApplyAsync("policies: [{name: p, pattern: ^jobs, definition: {delivery-limit: 0}}]", Accepting);

        Assert.Contains("only --from-api shows", (await MoveAsync()).Output);
        Assert.Contains("delivery-limit of 0", (await MoveWithApiAsync()).Output);
        await AssertUntouchedAsync(Count);
    }

    [Theory]
    [InlineData(1000, 0, Count)]
    [InlineData(55, 3, 3)]
    public async Task A_used_queue_is_filled_up_to_its_byte_limit(int limit, int code, uint moved)
    {
        await FillAsync();
        await DeclareAsync(_to, new() { ["x-max-length-bytes"] = limit });
        for (int i = 0; i < 2; i++)
            await _to.BasicPublishAsync("", Queue, new byte[10], Token);

        Assert.Equal(code, (await MoveWithApiAsync()).Code);

        Assert.Equal(2 + moved, await _to.MessageCountAsync(Queue, Token));
        await AssertUntouchedAsync(Count - moved);
    }

    [Fact]
    public async Task A_stop_waits_until_a_message_without_a_return_is_stored()
    {
        Dictionary<string, object?> arguments = new() { ["x-queue-type"] = "quorum", ["x-delivery-limit"] = 1 };
        await DeclareAsync(_from, arguments);
        await DeclareAsync(_to, arguments);
        await _from.BasicPublishAsync("", Queue, RandomNumberGenerator.GetBytes(2000), Token);
        await _from.BasicRejectAsync((await _from.BasicGetAsync(Queue, false, Token))!.DeliveryTag, true, Token);
        await LimitAsync(_source, "1000");
        await LimitAsync(_target, "1000");
        await using BrokerClient client = await _target.ConnectAsync(Token);
        await using RabbitSource source = new($"{_source[1].AmqpUrl}", TimeProvider.System);
        using CancellationTokenSource stop = new();
        TaskCompletionSource retrying = new(TaskCreationOptions.RunContinuationsAsynchronously);
        BacklogMove move = new(source, null, client, new(client, "/"), []) { Progress = Observe, Consent = new(Queue) };

        Task<IReadOnlyList<QueueMove>> run = move.RunAsync(onlyCounts: false, stop.Token);
        await Task.WhenAny(run, retrying.Task);
        await LimitAsync(_target, "9000");

        Assert.Equal(1, Assert.Single(await run).Moved);
        Assert.Equal((true, 1u), (stop.IsCancellationRequested, await _to.MessageCountAsync(Queue, Token)));

        void Observe(string line)
        {
            if (line.Contains("cannot restart the delivery count", StringComparison.Ordinal))
                stop.Cancel();
            if (line.Contains("It retries", StringComparison.Ordinal))
                retrying.TrySetResult();
        }

        static async Task LimitAsync(TestCluster cluster, string bytes)
        {
            await using BrokerClient admin = await cluster.ConnectAsync(Token);
            Dictionary<string, string?> limit = new() { ["max.message.bytes"] = bytes };
            await admin.Configs.AlterAsync(ConfigResourceType.Topic, Queue, limit, Token);
        }
    }

    [Fact]
    public async Task A_move_needs_only_Write_and_takes_no_message_without_it()
    {
        await FillAsync();
        await using TestCluster secure = await TestCluster.StartSecureAsync(new() { Brokers = 1 }, Token);
        await using BrokerClient admin = await secure.ConnectAsync(Token);
        await admin.ApplyAsync("declaredQueues: [{name: jobs, arguments: {x-expires: 3600000}}]");
        await admin.Users.SetPasswordAsync("mover", "a-long-password", token: Token);
        await admin.Acls.CreateAsync([new("User:mover", AclOperation.Describe, AclResourceType.Topic, Queue)], Token);
        await using BrokerClient mover = await BrokerClient.ConnectAsync(
            secure.ClientOptions with { Sasl = new() { Username = "mover", Password = "a-long-password" } }, Token);
        await using RabbitSource source = new($"{_source[1].AmqpUrl}", TimeProvider.System);
        BacklogMove move = new(source, null, mover, new(mover, "/"), []) { Progress = _ => { }, Consent = new(Queue) };

        Assert.Contains("may not write", Assert.Single(await move.RunAsync(onlyCounts: false, Token)).Problem);
        await AssertUntouchedAsync(Count);

        await FillAsync();
        await admin.Acls.CreateAsync([new("User:mover", AclOperation.Write, AclResourceType.Topic, Queue)], Token);
        QueueMove allowed = Assert.Single(await move.RunAsync(onlyCounts: false, Token));
        Assert.Equal((null, Count), (allowed.Problem, allowed.Moved));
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

        (await MoveAsync("--queue", Queue, "--accept-data-loss", Queue)).Success();

        ConsumedRecord stored = await _target.WaitForRecordAsync(Queue, _ => true, token: Token);
        Assert.Equal(properties, stored.Headers.Last().Value![^properties.Length..]);
    }

    [Fact]
    public async Task A_move_of_all_queues_fails_if_the_source_cannot_list_them()
    {
        await FillAsync();
        await DeclareAsync(_to);

        CliResult run = await MoveAsync("--accept-data-loss", Queue);

        Assert.Equal(3, run.Code);
        Assert.Contains("--from-api", run.Error);
        Assert.Equal((uint)Count, await _to.MessageCountAsync(Queue, Token));
    }

    [Fact]
    public async Task A_lost_user_id_is_a_problem()
    {
        await DeclareAsync(_from);
        await DeclareAsync(_to);
        await _from.BasicPublishAsync("", Queue, true, new BasicProperties { UserId = "guest" }, default, Token);

        CliResult run = await MoveAsync("--queue", Queue, "--accept-data-loss", Queue);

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

        CliResult run = await MoveWithApiAsync();

        Assert.Equal(3, run.Code);
        Assert.Matches("jobs +0 +0 +10 +skipped", run.Output);
        Assert.Matches("old +0 +0 +1 +skipped", run.Output);
        Assert.Contains("the source lacks them: 'new'", run.Error);
    }

    private static Task<QueueDeclareOk> DeclareAsync(IChannel channel, Dictionary<string, object?>? arguments = null) =>
        channel.QueueDeclareAsync(Queue, true, false, false, arguments, cancellationToken: Token);

    private async Task FillAsync(string type = "classic")
    {
        await DeclareAsync(_from, type == "classic" ? null : new() { ["x-queue-type"] = type });
        for (int i = 0; i < Count; i++)
            await _from.BasicPublishAsync("", Queue, Encoding.UTF8.GetBytes($"{i,10}"), Token);
    }

    private async Task AssertUntouchedAsync(uint remaining)
    {
        Assert.Equal(remaining, await _from.MessageCountAsync(Queue, Token));
        while (await _from.BasicGetAsync(Queue, autoAck: true, Token) is { } got)
            Assert.False(got.Redelivered);
    }

    private Task<CliResult> MoveWithApiAsync() => MoveAsync("--from-api", $"{_source[1].HttpUrl}");

    private Task<CliResult> MoveAsync(params string[] options) => cli.RunAsync(
        ["migrate", "messages", "--from", $"{_source[1].AmqpUrl}", "-b", _target.BootstrapServers, .. options]);
}
