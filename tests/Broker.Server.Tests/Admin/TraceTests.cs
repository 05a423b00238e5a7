using Broker.Client;
using Broker.Client.Queues;
using Broker.Model;
using Broker.Model.Acls;
using Broker.Protocol;
using Broker.Protocol.Admin.Tracing;
using Broker.Testing;
using Xunit;

namespace Broker.Server.Tests.Admin;

[Trait("Tier", "Default")]
public sealed class TraceTests
{
    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [Fact]
    public async Task A_job_is_followed_through_failures_a_leader_kill_and_a_redrive()
    {
        await using TestCluster cluster = await TestCluster.StartAsync(brokers: 3, Token);
        await using BrokerClient client = BrokerClient.Create(cluster.ClientOptions with { ClientId = "packer" });
        Dictionary<string, string?> configs = new()
        {
            ["share.delivery.count.limit"] = "2",
            ["share.retry.backoff.ms"] = "600000",
            ["share.retry.backoff.max.ms"] = "600000",
        };
        await client.Queues.CreateAsync("jobs", new() { Partitions = 1, Configs = configs }, Token);
        await using var producer = client.CreateProducer<string, string>();
        await producer.SendAsync(new ProducerRecord<string, string>("jobs", null, "a").WithMessageId("7"), Token);
        Assert.Equal(("waiting", 0), await JobAsync());

        await using var worker = client.CreateQueueConsumer<string, string>(new() { GroupId = "jobs" });
        worker.Subscribe("jobs");
        QueueRecord<string, string> job = await ReceiveAsync();
        TracedGroup locked = (await TraceAsync(client, new("7", 0))).Matches[0].Groups[0];
        Assert.Equal(
            new("jobs", true, "locked") { DeliveryCount = 1, ClientId = "packer", Host = "127.0.0.1" }, locked);
        await job.ReleaseAsync(Token);
        await cluster.KillLeaderAsync("jobs", token: Token);
        await cluster.WaitForLeaderAsync("jobs", token: Token);
        Assert.Equal(("delayed", 1), await JobAsync());

        await cluster.HealAsync(Token);
        await cluster.AdvanceAsync(TimeSpan.FromMinutes(15), Token);
        (await ReceiveAsync()).Release("out of stock");
        await cluster.WaitForRecordAsync("jobs.dlq", _ => true, Token);
        TracedLetter letter = new("jobs", "delivery-limit", "waiting")
        {
            Topic = "jobs",
            Partition = 0,
            Offset = 0,
            DeliveryCount = 2,
            Error = "out of stock",
        };
        Assert.Equal(letter, await LetterAsync());

        await client.Queues.RedriveAsync("jobs", token: Token);
        Assert.Equal(letter with { State = "redriven" }, await LetterAsync());
        job = await ReceiveAsync();
        await job.AcceptAsync(Token);
        TracePage last = await TraceAsync(client, new("7", 0, Topics: ["jobs"]));
        Assert.True(
            last.Matches.LastOrDefault() is { Groups: [{ State: "finished", DeliveryCount: null }] } copy
                ? copy.Offset == job.Offset.Value
                : last.Gaps is [{ Cause: "deleted" }]);

        async Task<QueueRecord<string, string>> ReceiveAsync() =>
            Assert.Single(await worker.ReceiveAsync(1, TimeSpan.FromSeconds(60), Token));

        async Task<(string, int?)> JobAsync() =>
            Assert.Single((await TraceAsync(client, new("7", 0))).Matches).Groups[0] is var own
                ? (own.State, own.DeliveryCount)
                : default;

        async Task<TracedLetter?> LetterAsync() =>
            Assert.Single((await TraceAsync(client, new("7", 0, Topics: ["jobs.dlq"]))).Matches).DeadLetter;
    }

    [Fact]
    public async Task Every_match_of_the_field_and_range_is_found_once_over_several_pages()
    {
        await using TestCluster cluster = await TestCluster.StartAsync(brokers: 1, Token);
        await cluster.CreateTopicAsync("orders", partitions: 2, Token);
        await using BrokerClient client = await cluster.ConnectAsync(Token);
        await using var producer = client.CreateProducer<string, string>();
        DateTimeOffset start = DateTimeOffset.UtcNow.AddDays(-1);
        for (int i = 0; i < 1200; i++)
        {
            ProducerRecord<string, string> record = new("orders", i % 4 == 0 ? "é" : "éa", "é")
            {
                Partition = i / 4 % 2,
                Timestamp = start.AddSeconds(i),
                Headers = i % 4 == 1 ? [new("tenant", "é"u8.ToArray())] : [new("other", null)],
            };
            await producer.PostAsync(i % 4 == 2 ? record.WithCorrelationId("é") : record, Token);
        }

        await producer.FlushAsync(Token);
        long from = start.ToUnixTimeMilliseconds();
        Assert.Equal(Seconds(0, 1200, 0, 2), await FoundAsync(new("é", 0)));
        Assert.Equal(Seconds(0, 1200, 0), await FoundAsync(new("é", 0, Field: "key")));
        Assert.Equal(Seconds(0, 1200, 1), await FoundAsync(new("é", 0, Field: "header:tenant")));
        Assert.Empty(await FoundAsync(new("é", 0, Field: "message-id")));
        Assert.Equal(Seconds(100, 201, 0, 2), await FoundAsync(new("é", from + 100_000, from + 200_000)));
        Assert.Empty(await FoundAsync(new("é", from + 1_200_000, long.MaxValue)));

        static int[] Seconds(int first, int end, params int[] rests) =>
            [.. Enumerable.Range(first, end - first).Where(i => rests.Contains(i % 4))];

        async Task<int[]> FoundAsync(TraceRequest request) =>
            [.. (await TraceAsync(client, request)).Matches.Select(at => (int)(at.Timestamp - from) / 1000).Order()];
    }

    [Fact]
    public async Task Deleted_records_and_partitions_without_a_leader_are_reported()
    {
        await using TestCluster cluster = await TestCluster.StartAsync(brokers: 3, Token);
        await using BrokerClient client =
            BrokerClient.Create(cluster.ClientOptions with { RequestTimeout = TimeSpan.FromSeconds(15) });
        await cluster.CreateTopicAsync("a-single", new TopicSettings { Partitions = 1, ReplicationFactor = 1 }, Token);
        await cluster.CreateTopicAsync("orders", token: Token);
        await using var producer = client.CreateProducer<string, string>();
        DateTimeOffset start = DateTimeOffset.UtcNow.AddHours(-3);
        for (int hour = 0; hour < 3; hour++)
            await producer.SendAsync(new("orders", "7", "a") { Timestamp = start.AddHours(hour) }, Token);
        await client.Admin.DeleteRecordsAsync(new("orders", 0), new Offset(1), Token);
        Assert.Empty((await TraceAsync(client, new("7", start.AddMinutes(90).ToUnixTimeMilliseconds()))).Gaps);

        await cluster.KillLeaderAsync("a-single", token: Token);
        await cluster.WaitForLeaderAsync("orders", token: Token);
        TracePage all = await TraceAsync(client, new("7", 0));

        Assert.Equal([1, 2], all.Matches.Select(each => each.Offset));
        Assert.Equal([("a-single", "unavailable"), ("orders", "deleted")], all.Gaps.Select(at => (at.Topic, at.Cause)));
    }

    [Fact]
    public async Task An_open_transaction_is_a_gap_and_one_late_timestamp_hides_nothing()
    {
        await using TestCluster cluster = await TestCluster.StartAsync(brokers: 1, Token);
        await cluster.CreateTopicAsync("orders", 1, Token);
        await using BrokerClient client = await cluster.ConnectAsync(Token);
        await using var producer = client.CreateProducer<string, string>();
        DateTimeOffset start = DateTimeOffset.UtcNow.AddHours(-3);
        foreach (int hour in new[] { 2, 0 })
            await producer.SendAsync(new("orders", "7", "a") { Timestamp = start.AddHours(hour) }, Token);
        TraceRequest early = new("7", 0, start.AddHours(1).ToUnixTimeMilliseconds());
        Assert.Equal(1, Assert.Single((await TraceAsync(client, early)).Matches).Offset);

        await using var writer = client.CreateProducer<string, string>(new() { TransactionalId = "writer" });
        await using var open = await writer.BeginTransactionAsync(Token);
        await writer.SendAsync("orders", "7", "uncommitted", Token);
        await producer.SendAsync("orders", "7", "later", Token);

        TracePage page = await TraceAsync(client, new("7", 0));
        Assert.Equal((2, "in-transaction"), (page.Matches.Count, Assert.Single(page.Gaps).Cause));
    }

    [Fact]
    public async Task A_user_sees_only_its_topics_and_groups_and_is_held_to_its_quota()
    {
        await using TestCluster cluster = await TestCluster.StartSecureAsync(new() { Brokers = 1 }, Token);
        await using BrokerClient root = await cluster.ConnectAsync(Token);
        await using var producer = root.CreateProducer<string, string>();
        foreach (string topic in new[] { "orders", "salaries" })
        {
            await cluster.CreateTopicAsync(topic, token: Token);
            await producer.SendAsync(topic, "7", "a", Token);
            await producer.SendAsync(topic, "7", new('b', 900_000), Token);
        }

        foreach (string group in new[] { "billing", "secret" })
        {
            await using var reader = root.CreateConsumer<string, string>(new() { GroupId = group });
            await reader.CommitAsync(new Dictionary<TopicPartition, Offset> { [new("orders", 0)] = new(1) }, Token);
        }

        await root.Users.SetPasswordAsync("app", "secret", token: Token);
        await root.Acls.CreateAsync(
            [
                new("User:app", AclOperation.Read, AclResourceType.Topic, "orders"),
                new("User:app", AclOperation.Describe, AclResourceType.Topic, "salaries"),
                new("User:app", AclOperation.Describe, AclResourceType.Group, "billing"),
            ],
            Token);
        await using BrokerClient app = BrokerClient.Create(cluster.ClientOptions with
        {
            Sasl = cluster.Security!.Admin with { Username = "app", Password = "secret" },
        });

        TracePage found = await TraceAsync(app, new("7", 0));
        Assert.Equal(
            [("orders", "billing", "passed"), ("orders", "billing", "not-reached")],
            found.Matches.SelectMany(each => each.Groups, (at, group) => (at.Topic, group.Group, group.State)));
        Assert.Equal((2, 1), (found.Matches.Count, found.Partitions));

        await root.Quotas.AlterAsync(
            new(User: "app"), new Dictionary<string, double?> { ["consumer_byte_rate"] = 1000 }, Token);
        Server.Security.CallContext call = new(new("app"), "127.0.0.1", "", "", Token);
        Server.Services.AdminService admin = cluster[1].Node.Services!.Admin;
        await admin.RunAsync(call, TraceOperations.Trace, new("7", 0));
        var refusal = await Assert.ThrowsAsync<Server.Services.AdminException>(
            () => admin.RunAsync(call, TraceOperations.Trace, new("7", 0)));
        Assert.Equal(ErrorCode.ThrottlingQuotaExceeded, refusal.Code);
    }

    [Fact]
    public async Task Invalid_requests_name_their_remedy()
    {
        await using TestCluster cluster = await TestCluster.StartAsync(brokers: 1, Token);
        await using BrokerClient client = await cluster.ConnectAsync(Token);
        (TraceRequest, string)[] cases =
        [
            (new("", 0), "is empty"), (new("7", 0, Field: "subject"), "header:NAME"), (new("7", -1), "'from'"),
            (new("7", 0, Field: "header:"), "header:NAME"), (new("7", 5, 4), "'from'"),
            (new("7", 0, Cursor: "a/b"), "cursor"), (new("7", 0, Topics: ["typo"]), "does not exist"),
        ];
        foreach ((TraceRequest request, string remedy) in cases)
        {
            var error = await Assert.ThrowsAsync<RequestException>(() => TraceAsync(client, request));
            Assert.Contains(remedy, error.Message);
        }
    }

    private static async Task<TracePage> TraceAsync(BrokerClient client, TraceRequest request)
    {
        List<TracePage> pages = await client.Admin.TraceAsync(request, Token).ToListAsync(Token);
        Assert.Equal(pages[^1].Partitions, pages[^1].PartitionsDone);
        return pages[^1] with
        {
            Matches = [.. pages.SelectMany(page => page.Matches)],
            Gaps = [.. pages.SelectMany(page => page.Gaps)],
        };
    }
}
