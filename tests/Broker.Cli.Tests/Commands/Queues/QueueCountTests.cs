using System.Diagnostics.Metrics;
using System.Globalization;
using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using Broker.Client;
using Broker.Client.Queues;
using Broker.Model;
using Broker.Protocol.Admin;
using Broker.Testing;
using RabbitMQ.Client;
using Xunit;

namespace Broker.Cli.Tests.Commands.Queues;

/// <summary>Every interface shows the same true count, whatever else takes offsets in a queue's log.</summary>
[Trait("Tier", "Default")]
public sealed class QueueCountTests(QueueCountTests.Brokers brokers, CliFixture cli)
    : IClassFixture<QueueCountTests.Brokers>
{
    private const int Jobs = 3;

    private readonly string _name = $"q{Guid.NewGuid():N}";
    private readonly List<IAsyncDisposable> _open = [];

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    private TestCluster Cluster => brokers.Cluster;

    private BrokerClient Client => brokers.Client;

    private string Letters => $"{_name}.dlq";

    /// <summary>Each situation ends with three jobs.</summary>
    [Theory]
    [InlineData("commits and aborts")]
    [InlineData("redrive")]
    [InlineData("open transaction")]
    [InlineData("repeats")]
    [InlineData("purge")]
    [InlineData("deleted records")]
    [InlineData("leader change")]
    [InlineData("restart")]
    [InlineData("partitions")]
    [InlineData("length limit")]
    [InlineData("transient")]
    [InlineData("share group")]
    public async Task Every_interface_counts_three_jobs(string situation)
    {
        int inFlight = await ArrangeAsync(situation);
        (bool hasGroup, bool isQueue) = (situation != "transient", situation != "share group");
        QueueName found = await Client.Queues.FindAsync(new(_name), Token);
        string id = found.Id;
        await using IConnection amqp = await ConnectAsync();
        await using IChannel channel = await amqp.CreateChannelAsync(null, Token);
        List<(string Interface, long? Jobs)> counts = [];

        QueueSummary listed = Assert.Single((await Client.Queues.ListCountsAsync(new(Id: id), Token)).Queues);
        counts.Add(("SDK list", listed.Backlog));
        counts.Add(("SDK list, in flight", listed.InFlight + Jobs - inFlight));
        counts.Add(("HTTP describe", (long?)(await GetAsync($"api/v1/queues/{id}"))["backlog"]));
        JsonNode usage = (await GetAsync($"api/v1/queues?usage=true&search={_name}"))["items"]!.AsArray()
            .Single(each => (string?)each!["id"] == id)!["queueUsage"]!;
        counts.Add(("HTTP list", (long?)usage["ready"] + inFlight));
        if (situation == "redrive")
        {
            counts.Add(("CLI describe", (long?)(await RunAsync("describe", _name))["backlog"]));
            counts.Add(("CLI list", (long?)(await RunAsync("list"))["queues"]!.AsArray()
                .Single(each => (string?)each!["id"] == id)!["backlog"]));
        }

        if (hasGroup)
        {
            counts.Add(("lag", (await Client.Queues.ListOffsetsAsync(id, Token)).Sum(each => each.Backlog)));
            counts.Add(("metric", ReadMetric()));
        }

        if (found.VirtualHost is not null)
        {
            JsonNode managed = await GetAsync($"api/queues/%2F/{_name}");
            counts.Add(("management API", (long?)managed["messages"]));
            counts.Add(("management API, ready", (long?)managed["messages_ready"] + inFlight));
        }

        if (isQueue)
            counts.Add(("declare-ok", (await channel.QueueDeclarePassiveAsync(_name, Token)).MessageCount + inFlight));
        if (isQueue && hasGroup)
            counts.Add(("deletion check", await CountInRefusalAsync("unfinished job")));
        long removed = !isQueue ? await Client.Queues.PurgeAsync(id, token: Token)
            : situation is "partitions" or "restart" ? await channel.QueueDeleteAsync(_name, false, false, false, Token)
            : await channel.QueuePurgeAsync(_name, Token);
        counts.Add(("purge or deletion", removed + inFlight));
        foreach (IAsyncDisposable each in _open)
            await each.DisposeAsync();

        Assert.True(counts.TrueForAll(each => each.Jobs == Jobs), string.Join(", ", counts));
    }

    [Theory]
    [InlineData("dlq", false)]
    [InlineData("dlq", true)]
    [InlineData("failed", true)]
    public async Task Every_interface_counts_three_dead_letters(string suffix, bool changesLeader)
    {
        string topic = $"{_name}.{suffix}";
        await CreateAsync(new());
        if (topic != Letters)
        {
            await Cluster.CreateTopicAsync(topic, 1, Token);
            await Client.Queues.ConfigureAsync(
                _name, new Dictionary<string, string?> { ["errors.deadletterqueue.topic.name"] = topic }, Token);
        }

        await WriteMixedAsync(topic);
        if (changesLeader)
            await RestartLeaderAsync(topic);

        List<long?> counts =
        [
            (await Client.Queues.DescribeUsageAsync(_name, Token))!.DeadLetters,
            (await Client.Queues.ListCountsAsync(new(Id: _name), Token)).Queues.Single().DeadLetters,
            (long?)(await GetAsync($"api/v1/queues/{_name}"))["deadLetters"],
        ];
        if (topic == Letters)
        {
            counts.Add(await CountInRefusalAsync("dead letter"));
            counts.Add(await Client.Queues.PurgeAsync(topic, token: Token));
        }

        Assert.True(counts.TrueForAll(count => count == Jobs), string.Join(", ", counts));
    }

    [Fact]
    public async Task A_refused_deletion_counts_the_records_that_another_group_has_not_read()
    {
        await CreateAsync(new());
        await WriteMixedAsync(_name);
        await Client.Queues.PurgeAsync(_name, token: Token);
        await Client.Groups.ResetAsync($"{_name}-audit", [new(new(_name, 0), null, Offset.Zero)], Token);

        Assert.Equal(Jobs, await CountInRefusalAsync("record"));
    }

    [Fact]
    public async Task A_transient_queue_has_neither_the_policies_nor_the_dead_letters_of_a_group_with_its_name()
    {
        await ArrangeAsync("transient");
        await Client.Queues.ConfigureAsync(
            _name, new Dictionary<string, string?> { ["share.record.ttl.ms"] = "5000" }, Token);

        QueueUsage usage = (await Client.Queues.DescribeUsageAsync(_name, Token))!;

        await _open[0].DisposeAsync();
        Assert.Equal((null, null), (usage.Policies?.TtlMs, usage.DeadLetters));
    }

    /// <returns>How many of the jobs are in flight.</returns>
    private async Task<int> ArrangeAsync(string situation)
    {
        switch (situation)
        {
            case "redrive":
                await CreateAsync(new());
                await SendAsync(Jobs);
                await using (var worker = Client.CreateQueueConsumer<string, string>(new() { GroupId = _name }))
                {
                    worker.Subscribe(_name);
                    await foreach (var job in worker.ReadAsync(Token).Take(Jobs))
                        await job.RejectAsync(token: Token);
                }

                await UntilAsync(async () => await EndAsync(new(Letters, 0)) == new Offset(Jobs));
                await Client.Queues.RedriveAsync(_name, new() { MaxRecords = 1 }, Token);
                await Client.Queues.RedriveAsync(_name, new(), Token);
                await UntilStableAsync(_name);
                return 0;
            case "open transaction":
                await DeclareAsync();
                await TransactAsync(_name, commits: true);
                var producer = Client.CreateProducer<string, string>(new() { TransactionalId = $"{_name}-open" });
                _open.AddRange(await producer.BeginTransactionAsync(Token), producer);
                await producer.SendAsync(_name, null, "open", Token);
                await TransactAsync(_name, commits: false);
                await TransactAsync(_name, commits: true);
                return 2;
            case "repeats":
                await CreateAsync(new() { DeduplicationWindow = TimeSpan.FromMinutes(5) });
                await SendAsync(3 * Jobs);
                return 0;
            case "purge":
                await CreateAsync(new());
                await WriteMixedAsync(_name);
                Assert.Equal(Jobs, await Client.Queues.PurgeAsync(_name, token: Token));
                break;
            case "deleted records":
                await CreateAsync(new());
                await WriteMixedAsync(_name);
                await Client.Admin.DeleteRecordsAsync(new(_name, 0), null, Token);
                break;
            case "partitions":
                await CreateAsync(new() { Partitions = Jobs });
                for (int partition = 0; partition < Jobs; partition++)
                    await TransactAsync(_name, commits: true, partition);
                return 0;
            case "length limit":
                await CreateAsync(new() { MaxLength = Jobs });
                for (int i = 0; i < Jobs; i++)
                    await TransactAsync(_name, commits: true);
                await Assert.ThrowsAnyAsync<BrokerException>(() => SendAsync(1));
                return 0;
            case "transient":
                IConnection owner = await ConnectAsync();
                _open.Add(owner);
                IChannel channel = await owner.CreateChannelAsync(null, Token);
                await channel.QueueDeclareAsync(_name, false, false, true, cancellationToken: Token);
                await channel.TxSelectAsync(Token);
                for (int i = 0; i < Jobs; i++)
                    await channel.BasicPublishAsync("", _name, "job"u8.ToArray(), Token);
                await channel.TxCommitAsync(Token);
                return 0;
            case "share group":
                await Cluster.CreateTopicAsync($"{_name}-events", 1, Token);
                await Client.Queues.ConfigureAsync(
                    _name, new Dictionary<string, string?> { ["share.isolation.level"] = "read_committed" }, Token);
                await Client.Queues.ResetAsync(_name, [new(new($"{_name}-events", 0), null, Offset.Zero)], Token);
                await WriteMixedAsync($"{_name}-events");
                await RestartLeaderAsync($"{_name}-events");
                return 0;
            default:
                await DeclareAsync();
                break;
        }

        await WriteMixedAsync(_name);
        if (situation == "leader change")
            await RestartLeaderAsync(_name);
        if (situation == "restart")
        {
            await Task.WhenAll(Cluster.Brokers.Select(broker => broker.StopAsync()));
            await Cluster.HealAsync(Token);
            await AwaitLeaderAsync(_name);
        }

        return 0;
    }

    private Task<bool> CreateAsync(QueueSettings settings) =>
        Client.Queues.CreateAsync(_name, settings with { Partitions = settings.Partitions ?? 1 }, Token);

    /// <summary>The management API shows only declared queues.</summary>
    private async Task DeclareAsync()
    {
        await using IConnection connection = await ConnectAsync();
        await using IChannel channel = await connection.CreateChannelAsync(null, Token);
        await channel.QueueDeclareAsync(_name, true, false, false, cancellationToken: Token);
    }

    /// <summary>Three records, among commit markers, aborted records and abort markers.</summary>
    private async Task WriteMixedAsync(string topic)
    {
        foreach (bool commits in (bool[])[true, false, true, true, false])
            await TransactAsync(topic, commits);
    }

    /// <summary>Writes one record, and waits for its marker.</summary>
    private async Task TransactAsync(string topic, bool commits, int partition = 0)
    {
        await using var producer = Client.CreateProducer<string, string>(new() { TransactionalId = _name });
        await using var transaction = await producer.BeginTransactionAsync(Token);
        RecordPosition sent = await producer.SendAsync(new(topic, null, "job") { Partition = partition }, Token);
        await (commits ? transaction.CommitAsync(Token) : transaction.AbortAsync());
        await UntilAsync(async () => await EndAsync(new(topic, partition)) > sent.Offset + 1);
    }

    /// <summary>The records have three different message ids.</summary>
    private async Task SendAsync(int records)
    {
        await using var producer = Client.CreateProducer<string, string>(new());
        ProducerRecord<string, string> record = new(_name, null, "job");
        for (int i = 0; i < records; i++)
            await producer.SendAsync(record.WithMessageId($"{i % Jobs}"), Token);
    }

    private async Task RestartLeaderAsync(string topic)
    {
        await (await Cluster.WaitForLeaderAsync(topic, 0, Token)).RestartAsync(Token);
        await Cluster.HealAsync(Token);
        await AwaitLeaderAsync(topic);
    }

    /// <summary>Also waits for the coordinators, without which a list is incomplete.</summary>
    private async Task AwaitLeaderAsync(string topic)
    {
        await Cluster.WaitForLeaderAsync(topic, 0, Token);
        await UntilAsync(async () => (await Client.Queues.ListAsync(Token)).Groups.Any(group => group.Id == _name));
    }

    private Task UntilStableAsync(string topic) => UntilAsync(async () =>
        await EndAsync(new(topic, 0), Isolation.ReadCommitted) == await EndAsync(new(topic, 0)));

    private async Task<Offset> EndAsync(TopicPartition partition, Isolation isolation = Isolation.ReadUncommitted) =>
        (await Client.Partitions.ListOffsetsAsync([partition], StartPosition.Latest, isolation, Token))[partition];

    private static async Task UntilAsync(Func<Task<bool>> condition)
    {
        while (!await condition())
            await Task.Delay(10, Token);
    }

    private Task<IConnection> ConnectAsync() =>
        new ConnectionFactory { Uri = Cluster[1].AmqpUrl, VirtualHost = "/" }.CreateConnectionAsync(Token);

    private async Task<JsonNode> GetAsync(string path) =>
        JsonNode.Parse(await brokers.Http.GetStringAsync(new Uri(Cluster[1].HttpUrl, $"/{path}"), Token))!;

    private async Task<JsonNode> RunAsync(params string[] arguments) =>
        (await cli.RunAsync(["queue", .. arguments, "--format", "json", "-b", Cluster.BootstrapServers])).Json();

    /// <summary>The sum over all brokers.</summary>
    private long ReadMetric()
    {
        long sum = 0;
        using var listener = new MeterListener();
        listener.InstrumentPublished = (instrument, _) =>
        {
            if (instrument.Name == "broker.queue.backlog")
                listener.EnableMeasurementEvents(instrument);
        };
        listener.SetMeasurementEventCallback<long>(
            (_, value, tags, _) => sum += tags.ToArray().Contains(new("group", _name)) ? value : 0);
        listener.Start();
        listener.RecordObservableInstruments();
        return sum;
    }

    private async Task<long> CountInRefusalAsync(string noun)
    {
        var refusal = await Assert.ThrowsAsync<RequestException>(() => Client.Queues.DeleteAsync(_name, Token));
        return long.Parse(Regex.Match(refusal.Message, $@"(\d+) {noun}").Groups[1].Value, CultureInfo.InvariantCulture);
    }

    public sealed class Brokers : IAsyncLifetime
    {
        public TestCluster Cluster { get; private set; } = null!;

        public BrokerClient Client { get; private set; } = null!;

        public HttpClient Http { get; } = new(new SocketsHttpHandler { UseProxy = false });

        public async ValueTask InitializeAsync()
        {
            Cluster = await TestCluster.StartAsync(new TestClusterOptions { Amqp = true, HttpApi = true }, Token);
            Client = await Cluster.ConnectAsync(Token);
        }

        public async ValueTask DisposeAsync()
        {
            Http.Dispose();
            await Client.DisposeAsync();
            await Cluster.DisposeAsync();
        }
    }
}
