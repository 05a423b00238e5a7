using Broker.Client;
using Broker.Client.Health;
using Broker.Model.Acls;
using Broker.Protocol;
using Broker.Protocol.Admin.Restoring;
using Broker.Protocol.Admin.Teams;
using Broker.Server.Security;
using Broker.Server.Services;
using Broker.Server.Tests.Budgets;
using Broker.Testing;
using Xunit;

namespace Broker.Server.Tests.Admin;

[Trait("Tier", "Default")]
public sealed class TeamAdminTests
{
    private static readonly TimeSpan Limit = TimeSpan.FromMinutes(1);
    private static readonly string Large = new('x', 100_000);

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Concurrent_creations_queues_and_auto_creation_stop_at_the_partition_limit()
    {
        await using TestCluster cluster = await BudgetCluster.StartAsync(3, "auto.create.topics.enable=true");
        await using BrokerClient client = await cluster.ConnectAsync(Token);
        await client.Teams.SetAsync(new("red.") { MaxPartitions = 5 }, Token);

        ChangeResult[][] results = await Task.WhenAll(Enumerable.Range(0, 9).Select(i => cluster.Brokers[i % 3].Node
            .Services!.TopicService.CreateAsync(As("red"), [new($"red.t{i}", default, 2, -1, [], [])], false)));

        Assert.Equal(7, results.Count(each => each[0].Code == ErrorCode.PolicyViolation));
        await RefusedAsync(() => client.Queues.CreateAsync("red.jobs", new() { Partitions = 1 }, Token), "Dead-letter");
        Assert.Equal(4, Assert.Single(await client.Teams.ListAsync(Token)).Partitions);
        await WarnsAsync(client, "team_limit_nearly_reached", "'red.' (4 of 5 partitions)");

        await cluster.CreateTopicAsync("red.last", 1, Token);
        var described = await cluster[1].Node.Services!.MetadataService.DescribeAsync(As("red"), ["red.auto"], true);
        Assert.Equal(ErrorCode.PolicyViolation, described[0].Error);
        await cluster.CreateTopicAsync("blue.first", 1, Token);
        await WarnsAsync(client, "team_limit_reached", "'red.' (5 of 5 partitions)");
    }

    [Fact]
    public async Task The_byte_limit_spans_brokers_and_holds_through_a_failover_until_the_team_deletes()
    {
        await using TestCluster cluster = await BudgetCluster.StartAsync(3);
        await using BrokerClient client = await cluster.ConnectAsync(Token);
        await using var producer = client.CreateProducer<string, string>();
        await cluster.CreateTopicAsync("red.spread", new TopicSettings
        {
            Partitions = 3,
            ReplicationFactor = 1,
            Configs = new Dictionary<string, string?> { ["min.insync.replicas"] = "1" },
        }, Token);
        await cluster.CreateTopicAsync("red.orders", 1, Token);
        await cluster.CreateTopicAsync("blue.orders", 1, Token);
        for (int i = 0; i < 3; i++)
            await producer.SendAsync(new("red.spread", "k", Large) { Partition = i }, Token);
        await producer.SendAsync("red.orders", "k", Large, Token);

        await client.Teams.SetAsync(new("red.") { MaxBytes = 400_000 }, Token);
        foreach (TestBroker broker in cluster.Brokers)
        {
            await UntilAsync(async () => await broker.Node.Services!.Admin.RunAsync(As("a"), TeamOperations.List, new())
                is { Teams: [{ Bytes: > 400_000 and < 450_000 }] });
        }

        await RefusedAsync(SendAsync, "Team 'red.'");
        await cluster.KillLeaderAsync("red.orders", 0, Token);
        await RefusedAsync(SendAsync, "Team 'red.'");
        await producer.SendAsync("blue.orders", "k", Large, Token);

        await client.Admin.DeleteRecordsAsync(new("red.orders", 0), null, Token);
        await UntilAsync(async () => await Record.ExceptionAsync(SendAsync) is null);

        Task SendAsync() => producer.SendAsync("red.orders", "k", "v", Token);
    }

    [Fact]
    public async Task A_full_team_ends_transactions_and_works_off_its_queues()
    {
        await using TestCluster cluster = await BudgetCluster.StartAsync(1);
        await using BrokerClient client = await cluster.ConnectAsync(Token);
        await client.Queues.CreateAsync("red.jobs", new() { Partitions = 1 }, Token);
        await using var producer = client.CreateProducer<string, string>(new() { TransactionalId = "red.app" });
        await using (IBrokerTransaction transaction = await producer.BeginTransactionAsync(Token))
        {
            await producer.SendAsync("red.jobs", "k", "job", Token);
            await client.Teams.SetAsync(new("red.") { MaxBytes = 0 }, Token);
            await transaction.CommitAsync(Token);
        }

        await RefusedAsync(() => producer.TransactAsync("red.jobs", "more", commit: true), "Team 'red.'");
        await using (var worker = client.CreateQueueConsumer<string, string>(new() { GroupId = "red.jobs" }))
        {
            worker.Subscribe("red.jobs");
            await Assert.Single(await worker.ReceiveAsync(1, Limit, Token)).RejectAsync(Token);
            await UntilAsync(async () => (await client.Queues.DescribeUsageAsync("red.jobs", Token))!.DeadLetters == 1);
            await client.Queues.RedriveAsync("red.jobs", null, Token);
            await Assert.Single(await worker.ReceiveAsync(1, Limit, Token)).AcceptAsync(Token);
        }

        await client.Queues.DeleteAsync("red.jobs", force: false, Token);
        Assert.Equal(0, Assert.Single(await client.Teams.ListAsync(Token)).Bytes);
    }

    [Fact]
    public async Task Evicted_records_count()
    {
        await using TestCluster cluster = await StartWithStoreAsync();
        await using BrokerClient client = await cluster.ConnectAsync(Token);
        await using var producer = client.CreateProducer<string, string>();
        Dictionary<string, string?> configs = new()
        {
            ["remote.storage.enable"] = "true",
            ["local.retention.bytes"] = "1",
            ["segment.bytes"] = "1048576",
        };
        await cluster.CreateTopicAsync("red.tiered", new TopicSettings { Partitions = 1, Configs = configs }, Token);
        for (int i = 0; i < 30; i++)
            await producer.SendAsync("red.tiered", "k", Large, Token);
        await UntilAsync(() => Task.FromResult(
            cluster[1].Node.Services!.Partitions.All().Sum(each => each.SizeInBytes) < 2_100_000));

        Assert.InRange((await client.Teams.SetAsync(new("red."), Token)).Bytes, 3_000_000, 3_100_000);
    }

    [Fact]
    public async Task A_team_sees_and_restores_only_its_own_topics_and_within_its_limits()
    {
        await using TestCluster cluster = await StartWithStoreAsync();
        await using BrokerClient root = await cluster.ConnectAsync(Token);
        await using var producer = root.CreateProducer<string, string>();
        AdminService admin = cluster[1].Node.Services!.Admin;
        await root.Acls.CreateAsync(
            [Acl("red", "red."), Acl("red", "shared."), Acl("blue", "blue."), Acl("blue", "red.", AclOperation.Read)],
            Token);
        await cluster.CreateTopicAsync("red.orders", 1, Token);
        await producer.SendAsync("red.orders", "k", Large, Token);
        await root.Teams.SetAsync(new("blue.") { AllowRestore = true }, Token);
        await root.Teams.SetAsync(new("red."), Token);
        await UntilAsync(async () => await Record.ExceptionAsync(async () => Assert.True(
            (await root.Restores.PlanAsync(Copy("any"), Token)).Topics[0].Bytes > Large.Length)) is null);
        ListTeamsResponse visible = await admin.RunAsync(As("red"), TeamOperations.List, new());
        Assert.Equal("red.", Assert.Single(visible.Teams).Limits.Prefix);

        Assert.Contains("--allow-restore", await FailureAsync("red", "red.copy"));
        TeamLimits allowed = new("red.") { AllowRestore = true };
        await root.Teams.SetAsync(allowed with { MaxBytes = 150_000 }, Token);
        Assert.Contains("--allow-restore", await FailureAsync("red", "shared.copy"));
        Assert.Contains("--allow-restore", await FailureAsync("blue", "blue.copy"));
        Assert.Contains("Create", await FailureAsync("blue", "red.copy"));
        Assert.Contains("--max-bytes", await FailureAsync("red", "red.copy"));
        await root.Teams.SetAsync(allowed with { MaxPartitions = 1 }, Token);
        Assert.Contains("--max-partitions", await FailureAsync("red", "red.copy"));

        await root.Teams.SetAsync(allowed with { MaxBytes = 250_000 }, Token);
        string?[] failures = await Task.WhenAll(FailureAsync("red", "red.copy0"), FailureAsync("red", "red.copy1"));
        Assert.Contains("--max-bytes", Assert.Single(failures.OfType<string>()));
        await root.Restores.WaitAsync($"red.copy{Array.IndexOf(failures, null)}", null, Token).WaitAsync(Limit, Token);

        static TopicRestoreRequest Copy(string name) => new("red.orders") { NewName = name };

        static AclBinding Acl(string user, string prefix, AclOperation operation = AclOperation.All) =>
            new($"User:{user}", operation, AclResourceType.Topic, prefix) { PatternType = AclPatternType.Prefixed };

        async Task<string?> FailureAsync(string user, string name) =>
            (await Record.ExceptionAsync(() => admin.RunAsync(As(user), RestoreOperations.Start, Copy(name))))?.Message;
    }

    private static Task<TestCluster> StartWithStoreAsync() => TestCluster.StartAsync(
        new TestClusterOptions
        {
            Brokers = 1,
            RemoteStorage = true,
            Settings =
            {
                ["authorizer.class.name"] = "StandardAuthorizer",
                ["super.users"] = "User:ANONYMOUS",
                ["backup.enable"] = "true",
                ["backup.interval.ms"] = "1000",
                ["log.retention.check.interval.ms"] = "200",
                ["remote.log.upload.interval.ms"] = "200",
            },
        },
        Token);

    private static CallContext As(string user) => new(new(user), "127.0.0.1", "", "", Token) { Timeout = Limit };

    private static async Task RefusedAsync(Func<Task> call, string cause)
    {
        RequestException refusal = await Assert.ThrowsAnyAsync<RequestException>(call);
        Assert.Equal(ErrorCode.PolicyViolation, refusal.Code);
        Assert.Contains(cause, refusal.Message);
    }

    private static Task WarnsAsync(BrokerClient client, string condition, string text) => UntilAsync(async () =>
        (await ClusterHealthCheck.RunAsync(client, Token)).Warnings
            .Any(each => each.Condition == condition && each.Cause.Contains(text, StringComparison.Ordinal)));

    private static async Task UntilAsync(Func<Task<bool>> holds)
    {
        using var expiry = new CancellationTokenSource(Limit);
        while (!await holds())
            await Task.Delay(TimeSpan.FromMilliseconds(50), expiry.Token);
    }
}
