using Broker.Client.Security;
using Broker.Model.Acls;
using Broker.Protocol;
using Broker.Testing;
using Microsoft.Extensions.Hosting;
using Xunit;
using static Broker.Client.Hosting.Tests.Replies.Echo;

namespace Broker.Client.Hosting.Tests.Replies;

[Trait("Tier", "Default")]
public sealed class RequestTests
{
    private readonly Echo _echo = new();

    [Fact]
    public async Task Each_request_gets_its_own_reply_while_every_broker_is_killed_in_turn()
    {
        await using TestCluster cluster = await TestCluster.StartAsync(brokers: 3, Token);
        using IHost host = await _echo.StartAsync(cluster.ClientOptions);
        await using BrokerClient client = await cluster.ConnectAsync(Token);
        await using (var requester = client.CreateRequester<string, string>())
        {
            (int replies, bool isDone) = (0, false);
            Task callers = Task.WhenAll(Enumerable.Range(0, 8).Select(async caller =>
            {
                for (int i = 0; !Volatile.Read(ref isDone); i++, Interlocked.Increment(ref replies))
                    Assert.Equal($"R{caller}-{i}", await requester.RequestAsync(Queue, $"r{caller}-{i}", Limit, Token));
            }));
            foreach (TestBroker broker in cluster.Brokers)
            {
                await ProgressAsync();
                await broker.KillAsync();
                await ProgressAsync();
                await cluster.HealAsync(Token);
            }

            Volatile.Write(ref isDone, true);
            await callers;

            Task ProgressAsync()
            {
                int target = Volatile.Read(ref replies) + 50;
                return UntilAsync(() => Task.FromResult(callers.IsCompleted || Volatile.Read(ref replies) > target));
            }
        }

        await UntilAsync(async () => await LeftoversAsync(cluster) is []);
        await cluster.WaitForEmptyQueueAsync(Queue, Token);
    }

    [Fact]
    public async Task A_reply_without_a_leader_delays_no_other_and_is_sent_after_the_outage()
    {
        await using TestCluster cluster = await TestCluster.StartAsync(brokers: 3, Token);
        using IHost host = await _echo.StartAsync(cluster.ClientOptions);
        await using BrokerClient client = await cluster.ConnectAsync(Token);
        await using var requester = client.CreateRequester<string, string>();
        Assert.Equal("A", await requester.RequestAsync(Queue, "a", Limit, Token));
        await cluster.CreateTopicAsync("single", new TopicSettings { Partitions = 1, ReplicationFactor = 1 }, Token);
        await cluster.KillLeaderAsync("single", token: Token);

        await using var producer = client.CreateProducer<string, string>();
        foreach (string stalled in new[] { "stalled", "fail" })
        {
            await producer.SendAsync(
                new(Queue, null, stalled) { Headers = [new("amqp.reply-to", "single"u8.ToArray())] }, Token);
            await UntilAsync(() => Task.FromResult(_echo.Seen.Contains(stalled)));
        }

        for (int i = 0; i < 100; i++)
            Assert.Equal($"R{i}", await requester.RequestAsync(Queue, $"r{i}", Limit, Token));

        await cluster.HealAsync(Token);
        await cluster.WaitForRecordAsync("single", reply => reply.Value is [(byte)'S', ..], Token);
        await cluster.WaitForRecordAsync("single", reply => reply.Value is null, Token);
        await cluster.WaitForEmptyQueueAsync(Queue, Token);
        Assert.Equal(0, (await client.Queues.DescribeUsageAsync(Queue, Token))!.DeadLetters);
    }

    [Fact]
    public async Task Failures_reach_the_requester_and_are_no_dead_letters()
    {
        await using TestCluster cluster = await TestCluster.StartAsync(brokers: 1, Token);
        using IHost host = await _echo.StartAsync(cluster.ClientOptions, retries: error => error is IOException);
        await using BrokerClient client = await cluster.ConnectAsync(Token);
        await using var requester = client.CreateRequester<string, string>();

        Assert.Equal("System.IO.InvalidDataException: no such product", await FailureAsync("fail"));
        Assert.Contains("MESSAGE_TOO_LARGE", await FailureAsync("huge"));
        Assert.Equal("FLAKY", await requester.RequestAsync(Queue, "flaky", Limit, Token));
        Assert.Null(await requester.RequestAsync(Queue, "nothing", Limit, Token));
        Assert.Equal("", await requester.RequestAsync(Queue, "", Limit, Token));
        Assert.Equal(new('A', 900_000), await requester.RequestAsync(Queue, new('a', 900_000), Limit, Token));
        await using var numbers = client.CreateRequester<string, long>();
        await Assert.ThrowsAsync<RecordDeserializationException>(() => numbers.RequestAsync(Queue, "a", Limit, Token));

        await cluster.WaitForEmptyQueueAsync(Queue, Token);
        Assert.Single(_echo.Seen, "fail");
        Assert.Equal(0, (await client.Queues.DescribeUsageAsync(Queue, Token))!.DeadLetters);

        async Task<string> FailureAsync(string request) => (await Assert.ThrowsAsync<RemoteHandlerException>(
            () => requester.RequestAsync(Queue, request, Limit, Token))).Message;
    }

    [Fact]
    public async Task A_reply_that_exceeds_the_memory_of_the_broker_is_an_error_and_not_an_outage()
    {
        TestClusterOptions options =
            new() { Brokers = 1, ConfigureEnvironment = (_, real) => real with { Limits = new(96 << 20, 4096) } };
        await using TestCluster cluster = await TestCluster.StartAsync(options, Token);
        using IHost host = await _echo.StartAsync(cluster.ClientOptions);
        await using BrokerClient client = await cluster.ConnectAsync(Token);
        await using var requester = client.CreateRequester<string, string>();

        var failure =
            await Assert.ThrowsAsync<RemoteHandlerException>(() => requester.RequestAsync(Queue, "huge", Limit, Token));

        Assert.Contains("too large for the broker's memory", failure.Message, StringComparison.Ordinal);
        Assert.Equal("A", await requester.RequestAsync(Queue, "a", Limit, Token));
    }

    [Fact]
    public async Task A_malformed_request_and_a_failure_in_middleware_are_the_reply()
    {
        await using TestCluster cluster = await TestCluster.StartAsync(brokers: 1, Token);
        using IHost host = await _echo.StartAsync(cluster.ClientOptions, configure: broker =>
            broker.AddSerde(Serdes.StrictJson<string>()).AddHandlerMiddleware<FailedCommit>());
        await using BrokerClient client = await cluster.ConnectAsync(Token);
        await using var requester = client.CreateRequester<string, string>();

        foreach ((string request, string cause) in new[] { ("{", "Deserialization"), ("\"a\"", "not committed") })
        {
            var error = await Assert.ThrowsAsync<RemoteHandlerException>(
                () => requester.RequestAsync(Queue, request, Limit, Token));
            Assert.Contains(cause, error.Message);
        }
    }

    [Fact]
    public async Task A_request_that_has_timed_out_is_not_handled_later()
    {
        await using TestCluster cluster = await TestCluster.StartAsync(brokers: 1, Token);
        await using BrokerClient client = await cluster.ConnectAsync(Token);
        await client.Queues.CreateAsync(Queue, token: Token);
        await using var requester = client.CreateRequester<string, string>();
        await UntilAsync(async () => (await Assert.ThrowsAsync<TimeoutException>(
            () => requester.RequestAsync(Queue, "old", TimeSpan.FromMilliseconds(300), Token)))
            .Message.Contains("check that a handler reads the queue", StringComparison.Ordinal));

        await Task.Delay(TimeSpan.FromMilliseconds(310), Token);
        using IHost host = await _echo.StartAsync(cluster.ClientOptions);

        Assert.Equal("NEW", await requester.RequestAsync(Queue, "new", Limit, Token));
        await cluster.WaitForEmptyQueueAsync(Queue, Token);
        Assert.Equal(["new"], _echo.Seen);
        Assert.Equal(0, (await client.Queues.DescribeUsageAsync(Queue, Token))!.DeadLetters);
    }

    [Fact]
    public async Task The_reply_to_a_requester_that_has_left_creates_nothing()
    {
        await using TestCluster cluster = await TestCluster.StartAsync(brokers: 1, Token);
        using IHost host = await _echo.StartAsync(cluster.ClientOptions);
        await using BrokerClient client = await cluster.ConnectAsync(Token);
        var requester = client.CreateRequester<string, string>();
        Task<string> waiting = requester.RequestAsync(Queue, "wait", Limit, Token);
        await UntilAsync(() => Task.FromResult(!_echo.Seen.IsEmpty));

        await requester.DisposeAsync();
        await Assert.ThrowsAsync<ObjectDisposedException>(() => waiting);
        await Assert.ThrowsAsync<ObjectDisposedException>(() => requester.RequestAsync(Queue, "a", Limit, Token));
        _echo.Gate.SetResult();

        await cluster.WaitForEmptyQueueAsync(Queue, Token);
        Assert.Empty(await LeftoversAsync(cluster));
        Assert.Equal(0, (await client.Queues.DescribeUsageAsync(Queue, Token))!.DeadLetters);
    }

    [Fact]
    public async Task The_queue_of_a_lost_requester_expires_and_a_requester_that_returns_creates_it_again()
    {
        TestClusterOptions options = new() { Brokers = 1 };
        options.Settings["group.share.heartbeat.interval.ms"] = "200";
        options.Settings["group.share.session.timeout.ms"] = "1000";
        await using TestCluster cluster = await TestCluster.StartAsync(options, Token);
        using IHost host = await _echo.StartAsync(cluster.ClientOptions);
        await using BrokerClient admin = await cluster.ConnectAsync(Token);
        using CuttableNetwork network = new();
        await using BrokerClient client = BrokerClient.Create(
            cluster.ClientOptions with { OpenTunnel = network.OpenAsync, Clock = network.Clock });
        await using var requester = client.CreateRequester<string, string>();
        Assert.Equal("A", await requester.RequestAsync(Queue, "a", Limit, Token));
        string replies = (await LeftoversAsync(cluster)).Distinct().Single();
        const string Expiry = "broker.queue.unused.expiry.ms";
        Assert.Equal("60000", (await admin.Admin.DescribeTopicConfigsAsync(replies, Token))[Expiry]);

        network.Cut();
        await admin.Admin.AlterTopicConfigsAsync(
            replies, new Dictionary<string, string?> { [Expiry] = "3000" }, [], Token);
        await UntilAsync(async () => await LeftoversAsync(cluster) is []);

        network.Restore(after: TimeSpan.FromMinutes(1));
        Assert.Equal("B", await requester.RequestAsync(Queue, "b", Limit, Token));
    }

    [Fact]
    public async Task A_reply_that_is_read_after_a_pause_does_not_prove_that_its_queue_still_exists()
    {
        await using TestCluster cluster = await TestCluster.StartAsync(brokers: 1, Token);
        using IHost host = await _echo.StartAsync(cluster.ClientOptions);
        await using BrokerClient admin = await cluster.ConnectAsync(Token);
        using CuttableNetwork network = new();
        await using BrokerClient client = BrokerClient.Create(cluster.ClientOptions with { Clock = network.Clock });
        await using var requester = client.CreateRequester<string, string>();
        Task<string> paused = requester.RequestAsync(Queue, "wait", Limit, Token);
        await UntilAsync(() => Task.FromResult(_echo.Seen.Contains("wait")));

        network.Restore(after: TimeSpan.FromSeconds(31));
        _echo.Gate.SetResult();
        Assert.Equal("WAIT", await paused);
        await admin.Admin.DeleteTopicAsync((await LeftoversAsync(cluster)).Distinct().Single(), force: true, Token);

        Assert.Equal("B", await requester.RequestAsync(Queue, "b", Limit, Token));
    }

    [Fact]
    public async Task With_ACLs_each_side_needs_only_its_documented_permissions()
    {
        await using TestCluster cluster = await TestCluster.StartSecureAsync(new() { Brokers = 1 }, Token);
        await using BrokerClient root = await cluster.ConnectAsync(Token);
        await root.Queues.CreateAsync(Queue, token: Token);
        ClientOptions server = await AddUserAsync(
            "server", (AclOperation.Read, AclResourceType.Topic, Queue),
            (AclOperation.Read, AclResourceType.Group, Queue),
            (AclOperation.Write, AclResourceType.Topic, "temp-queue."));
        ClientOptions caller = await AddUserAsync(
            "caller", (AclOperation.Write, AclResourceType.Topic, Queue),
            (AclOperation.Create, AclResourceType.Topic, "temp-queue."),
            (AclOperation.Read, AclResourceType.Topic, "temp-queue."));
        using IHost host = await _echo.StartAsync(server);
        await using BrokerClient client = BrokerClient.Create(caller);

        await using (var requester = client.CreateRequester<string, string>())
        {
            var denial = await Assert.ThrowsAsync<RequestException>(
                () => requester.RequestAsync(Queue, "a", Limit, Token));
            Assert.Equal(ErrorCode.GroupAuthorizationFailed, denial.Code);
            Assert.Empty(_echo.Seen);

            await AddUserAsync("caller", (AclOperation.Read, AclResourceType.Group, "temp-queue."));
            Assert.Equal("B", await requester.RequestAsync(Queue, "b", Limit, Token));
        }

        Assert.Empty(await LeftoversAsync(cluster));

        async Task<ClientOptions> AddUserAsync(string name, params (AclOperation, AclResourceType, string)[] grants)
        {
            if (grants.Length > 1)
                await root.Users.SetPasswordAsync(name, "secret", token: Token);
            await root.Acls.CreateAsync(
                [
                    .. grants.Select(each => new AclBinding($"User:{name}", each.Item1, each.Item2, each.Item3)
                    {
                        PatternType = AclPatternType.Prefixed,
                    }),
                ],
                Token);
            SaslOptions login = cluster.Security!.Admin with { Username = name, Password = "secret" };
            return cluster.ClientOptions with { Sasl = login };
        }
    }

    private sealed class FailedCommit : IHandlerMiddleware
    {
        public async Task InvokeAsync(HandlerContext context, Func<Task> next, CancellationToken token)
        {
            await next();
            throw new InvalidOperationException("not committed");
        }
    }
}
