using System.Text.Json;
using Broker.Client;
using Broker.Client.Administration;
using Broker.Client.Health;
using Broker.Model;
using Broker.Model.Acls;
using Broker.Protocol;
using Broker.Protocol.Admin;
using Broker.Protocol.Admin.Protecting;
using Broker.Protocol.Messages;
using Broker.Server.Security;
using Broker.Server.Services;
using Broker.Server.Tests.Budgets;
using Broker.Server.Tests.Security;
using Broker.Testing;
using Xunit;

namespace Broker.Server.Tests.Admin.Protecting;

[Trait("Tier", "Default")]
public sealed class ProtectionAdminTests
{
    private const string Extension = "log.retention.extension.ms";

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Nothing_discards_data_of_a_protected_name_until_the_protection_is_lifted()
    {
        await using TestCluster cluster = await BudgetCluster.StartAsync(3);
        await using BrokerClient client = await cluster.ConnectAsync(Token);
        await client.Protections.AddAsync(new("red.", IsPrefix: true), token: Token);
        await cluster.CreateTopicAsync("red.log", 1, Token);
        await cluster.CreateTopicAsync("blue.log", 1, Token);
        await client.Queues.CreateAsync(
            "red.jobs", new() { Partitions = 1, Configs = Set("share.record.ttl.ms", "9000000") }, Token);
        await WriteAsync(client, "red.log", "red.jobs");
        await SetDefaultAsync(client, "", "60000", Extension);

        // These discard nothing while broker 2 asks for more.
        await SetDefaultAsync(client, "1", "1");
        await SetDefaultAsync(client, "3", "1");

        Func<Task>[] destructive =
        [
            () => client.Admin.DeleteTopicAsync("red.log", Token),
            () => client.Admin.DeleteTopicAsync("red.jobs.dlq", Token),
            () => client.Admin.DeleteRecordsAsync(new("red.log", 0), null, Token),
            () => client.Admin.AlterTopicConfigsAsync("red.log", Set("retention.ms", "1"), [], Token),
            () => client.Admin.AlterTopicConfigsAsync("red.log", Set("cleanup.policy", "compact"), [], Token),
            () => client.Admin.AlterTopicConfigsAsync("red.jobs", Set("broker.queue", "false"), [], Token),
            () => client.Queues.CreateAsync("red.log", new() { ConvertTopic = true }, Token),
            () => client.Queues.DeleteAsync("red.jobs", force: true, Token),
            () => client.Queues.DeleteOffsetsAsync("red.jobs", "red.jobs", Token),
            () => client.Queues.PurgeAsync("red.jobs", token: Token),
            () => client.Queues.PurgeAsync("red.jobs.dlq", token: Token),
            () => client.Queues.ConfigureAsync("red.jobs", Set("share.record.ttl.ms", "1000"), Token),
            () => client.Queues.ConfigureAsync("red.jobs", Set("errors.deadletterqueue.topic.name", ""), Token),
            () => client.Queues.ConfigureAsync("red.jobs", Set("broker.queue.unused.expiry.ms", "1000"), Token),
            () => ResetAsync(StartPosition.Latest),
            () => SetDefaultAsync(client, "", "1"),
            () => SetDefaultAsync(client, "2", "1"),
            () => SetDefaultAsync(client, "", "0", Extension),
        ];
        foreach ((int index, Func<Task> change) in destructive.Index())
        {
            var refusal = await Record.ExceptionAsync(change) as RequestException;
            Assert.Equal((index, ErrorCode.PolicyViolation), (index, refusal?.Code));
        }

        Assert.DoesNotContain((await client.Queues.ListAsync(Token)).Groups, each => each.Id == "red.jobs.dlq");
        await ResetAsync(StartPosition.Earliest);
        await client.Admin.AlterTopicConfigsAsync("red.log", Set("retention.ms", "-1"), [], Token);
        await client.Admin.DeleteTopicAsync("blue.log", Token);
        Assert.Single((await client.Queues.PeekAsync(new("red.jobs"), Token)).Jobs);
        Assert.Equal(3, Assert.Single(await client.Protections.ListAsync(Token)).Topics);

        Assert.True((await client.Protections.RemoveAsync(new("red.", IsPrefix: true), Token)).Changed);
        Assert.Equal(1, (await client.Admin.DeleteRecordsAsync(new("red.log", 0), null, Token)).Value);
        await client.Queues.DeleteAsync("red.jobs", force: true, Token);

        async Task ResetAsync(StartPosition to) => await client.Queues.ResetAsync(
            "red.jobs", await client.Queues.PlanResetAsync("red.jobs", "red.jobs", to, Token), Token);
    }

    [Fact]
    public async Task An_override_needs_no_metadata_quorum_and_is_audited()
    {
        using var audit = new AuditLines();
        await using TestCluster cluster =
            await TestCluster.StartAsync(new TestClusterOptions { Brokers = 3, Loggers = audit }, Token);
        await using BrokerClient client = await cluster.ConnectAsync(Token);
        await cluster.CreateTopicAsync("red.log", new TopicSettings { Partitions = 1, ReplicationFactor = 1 }, Token);
        await client.Protections.AddAsync(new("red.", IsPrefix: true), token: Token);
        await WriteAsync(client, "red.log", "red.log");
        foreach (TestBroker other in cluster.Brokers.Except([await cluster.WaitForLeaderAsync("red.log", 0, Token)]))
            await other.KillAsync();

        Assert.Equal(1, (await DeleteAsync(1, overridesProtection: true)).Value);
        var refusal = await Assert.ThrowsAsync<RequestException>(() => DeleteAsync(2, overridesProtection: false));

        Assert.Equal(ErrorCode.PolicyViolation, refusal.Code);
        Assert.Single(audit.Lines, line => line.Contains("before=1 protection=overridden"));

        Task<Offset> DeleteAsync(long before, bool overridesProtection) =>
            client.AdminClient.DeleteRecordsAsync(new("red.log", 0), new Offset(before), overridesProtection, Token);
    }

    [Fact]
    public async Task A_protected_queue_keeps_its_dead_letters_in_whichever_topic_they_go_to()
    {
        const string Target = "errors.deadletterqueue.topic.name";
        await using TestCluster cluster = await BudgetCluster.StartAsync(1);
        await using BrokerClient client = await cluster.ConnectAsync(Token);
        foreach (string topic in (string[])["failed", "other", "bin"])
            await cluster.CreateTopicAsync(topic, 1, Token);
        await client.Admin.AlterTopicConfigsAsync("bin", Set("retention.ms", "1000"), [], Token);
        await client.Queues.CreateAsync("jobs", new() { Configs = Set(Target, "failed") }, Token);
        Assert.Equal(2, (await client.Protections.AddAsync(new("jobs"), token: Token)).Topics);

        await RefusedAsync(client.Admin.DeleteTopicAsync("failed", Token), "`broker protection remove jobs`");
        await RefusedAsync(client.Admin.DeleteRecordsAsync(new("failed", 0), null, Token), "");
        await RefusedAsync(client.Admin.AlterTopicConfigsAsync("failed", Set("retention.ms", "1"), [], Token), "1ms");
        await RefusedAsync(RedirectAsync("bin"), "dead letters go to 'bin', where records older than 1s");
        await RefusedAsync(RedirectAsync("other"), "until 'failed' has a protection");

        await client.Protections.AddAsync(new("failed"), token: Token);
        await RefusedAsync(client.Admin.DeleteTopicAsync("failed", Token), "remove failed` and `broker protection");
        await RedirectAsync("other");
        await RefusedAsync(client.Admin.DeleteTopicAsync("other", Token), "'other' is protected");
        await client.Protections.RemoveAsync(new("failed"), Token);
        await client.Admin.DeleteTopicAsync("failed", Token);

        Task RedirectAsync(string topic) => client.Queues.ConfigureAsync("jobs", Set(Target, topic), Token);

        static async Task RefusedAsync(Task change, string cause)
        {
            RequestException refusal = await Assert.ThrowsAnyAsync<RequestException>(() => change);
            Assert.Equal(ErrorCode.PolicyViolation, refusal.Code);
            Assert.Contains(cause, refusal.Message);
        }
    }

    [Fact]
    public async Task An_expiry_that_was_set_before_the_protection_still_deletes_the_queue_but_not_its_dead_letters()
    {
        await using TestCluster cluster = await BudgetCluster.StartAsync(1);
        await using BrokerClient client = await cluster.ConnectAsync(Token);
        await client.Protections.AddAsync(new("jobs"), token: Token);
        await client.Queues.CreateAsync(
            "jobs", new() { Configs = Set("broker.queue.unused.expiry.ms", "1000") }, Token);

        await UntilAsync(async () => (await client.Admin.ListTopicsAsync(Token)).All(each => each.Name != "jobs"));

        var refusal =
            await Assert.ThrowsAsync<RequestException>(() => client.Admin.DeleteTopicAsync("jobs.dlq", Token));
        Assert.Equal(ErrorCode.PolicyViolation, refusal.Code);
    }

    [Fact]
    public async Task A_dry_run_sees_the_other_changes_of_its_request_and_the_groups_of_a_topic()
    {
        await using TestCluster cluster = await BudgetCluster.StartAsync(1);
        await using BrokerClient client = await cluster.ConnectAsync(Token);
        foreach (string topic in (string[])["log", "app-counts-changelog", "db-changelog"])
            await cluster.CreateTopicAsync(topic, 1, Token);
        await CommitAsync(client, "app", "log");
        await client.Protections.AddAsync(new("log"), token: Token);
        ProposedChange shorter = new("configure", "broker", "", Set("log.retention.ms", "1000"));

        var alone = await client.Protections.ReviewAsync([shorter], Token);
        var pinned = await client.Protections.ReviewAsync(
            [shorter, new("configure", "topic", "log", Set("retention.ms", "-1"))], Token);
        var deleted = await client.Protections.ReviewAsync(
            [.. ((string[])["log", "app-counts-changelog", "db-changelog"]).Select(Delete)], Token);

        Assert.Contains("'log' is protected", alone[0].Refusal);
        Assert.Equal("records older than 1s are deleted", Assert.Single(pinned[0].Discards).Description);
        Assert.All(pinned, review => Assert.Null(review.Refusal));
        Assert.Equal("it is read by group 'app'", Assert.Single(deleted[0].Warnings));
        Assert.Equal([null, "the Kafka Streams application of group 'app'", null], deleted.Select(each => each.Owner));

        var mistyped = await client.Protections.ReviewAsync(
            [new("configure", "topic", "log", new Dictionary<string, string?> { ["retention.ms"] = "1h", ["x"] = "" })],
            Token);
        Assert.Equal(2, mistyped[0].Warnings.Count(each => each.EndsWith("not reviewed", StringComparison.Ordinal)));

        static ProposedChange Delete(string topic) => new("delete", "topic", topic);
    }

    [Fact]
    public async Task An_idle_reader_of_a_full_teams_queue_is_named_and_a_trim_frees_the_space()
    {
        await using TestCluster cluster = await BudgetCluster.StartAsync(1, "log.retention.check.interval.ms=100");
        await using BrokerClient client = await cluster.ConnectAsync(Token);
        await client.Queues.CreateAsync("red.jobs", new() { Partitions = 1 }, Token);
        await CommitAsync(client, "blue.audit", "red.jobs");
        await WriteAsync(client, "red.jobs", "red.jobs");
        await client.Queues.PurgeAsync("red.jobs", token: Token);
        await client.Protections.AddAsync(new("red.jobs"), token: Token);
        await WriteAsync(client, "red.jobs");
        long used = (await client.Teams.SetAsync(new("red."), Token)).Bytes;
        await client.Teams.SetAsync(new("red.") { MaxBytes = used }, Token);

        await UntilAsync(async () => (await ClusterHealthCheck.RunAsync(client, Token)).Warnings
            .Any(each => each.Cause.Contains("partition red.jobs-0, group 'blue.audit'", StringComparison.Ordinal)));
        Assert.Equal(
            new QueueReader("blue.audit", 2),
            Assert.Single((await client.Queues.DescribeUsageAsync("red.jobs", Token))!.Readers!));
        Assert.Equal(2, await client.Queues.TrimAsync("red.jobs", Token));

        Assert.Equal(2, Assert.Single((await client.Queues.PeekAsync(new("red.jobs"), Token)).Jobs).Offset);
        await UntilAsync(async () => Assert.Single(await client.Teams.ListAsync(Token)).Bytes < used);
        await WriteAsync(client, "red.jobs");
    }

    [Fact]
    public async Task A_team_cannot_change_the_protection_of_a_prefix_that_reaches_into_another_team()
    {
        await using TestCluster cluster = await BudgetCluster.StartAsync(
            1, "authorizer.class.name=StandardAuthorizer", "super.users=User:ANONYMOUS");
        await using BrokerClient client = await cluster.ConnectAsync(Token);
        await client.Acls.CreateAsync([new("User:shop", AclOperation.All, AclResourceType.Topic, "vhost:shop")], Token);
        Assert.True((await AddAsync("shop.")).Changed);

        await client.Exchanges.DeclareVirtualHostAsync("shop.eu", token: Token);

        await Assert.ThrowsAsync<AdminException>(() => AddAsync("shop."));
        await Assert.ThrowsAsync<AdminException>(() => AddAsync("shop.eu.x"));
        Assert.True((await AddAsync("shop.us.")).Changed);

        Task<ChangeProtectionResponse> AddAsync(string prefix) => cluster[1].Node.Services!.Admin.RunAsync(
            new(new("shop"), "127.0.0.1", "", "", Token), ProtectionOperations.Add, new(new Protection(prefix, true)));
    }

    [Fact]
    public async Task A_team_cannot_protect_a_neighbours_topic_through_its_dead_letters_in_any_order()
    {
        const string Target = "errors.deadletterqueue.topic.name";
        await using TestCluster cluster = await BudgetCluster.StartAsync(
            1, "authorizer.class.name=StandardAuthorizer", "super.users=User:ANONYMOUS");
        await using BrokerClient client = await cluster.ConnectAsync(Token);
        await client.Acls.CreateAsync(
            [
                AllOn(AclResourceType.Topic),
                AllOn(AclResourceType.Group),
                new("User:shop", AclOperation.Write, AclResourceType.Topic, "pay.inbox"),
            ],
            Token);
        await cluster.CreateTopicAsync("pay.inbox", 1, Token);
        await cluster.CreateTopicAsync("shop.failed", 1, Token);
        AdminService admin = cluster[1].Node.Services!.Admin;
        CallContext shop = new(new("shop"), "127.0.0.1", "", "", Token);
        await CreateAsync("shop.a", "pay.inbox");
        await CreateAsync("shop.b", null);
        await ProtectAsync("shop.b");
        await ProtectAsync("shop.c");

        Func<Task>[] freezing =
        [
            () => ProtectAsync("shop.a"),
            () => ProtectAsync("shop.", isPrefix: true),
            () => admin.RunAsync(shop, QueueOperations.Configure, new("shop.b", Set(Target, "pay.inbox"))),
            () => CreateAsync("shop.c", "pay.inbox"),
        ];
        await client.Admin.AlterTopicConfigsAsync("pay.inbox", Set("retention.ms", "-1"), [], Token);
        foreach (Func<Task> change in freezing)
            Assert.Contains("Alter", (await Assert.ThrowsAsync<AdminException>(change)).Message);

        await client.Admin.DeleteRecordsAsync(new("pay.inbox", 0), null, Token);
        await CreateAsync("shop.c", "shop.failed");
        await client.Protections.AddAsync(new("shop.a"), token: Token);
        await Assert.ThrowsAsync<RequestException>(() => client.Admin.DeleteTopicAsync("pay.inbox", Token));

        static AclBinding AllOn(AclResourceType type) =>
            new("User:shop", AclOperation.All, type, "shop.") { PatternType = AclPatternType.Prefixed };

        Task ProtectAsync(string name, bool isPrefix = false) =>
            admin.RunAsync(shop, ProtectionOperations.Add, new(new Protection(name, isPrefix)));

        Task CreateAsync(string name, string? letters) =>
            admin.RunAsync(shop, QueueOperations.Create, new(name) { Configs = Set(Target, letters!) });
    }

    [Fact]
    public async Task A_protection_refuses_only_its_own_topic_of_a_request_and_also_its_validation()
    {
        await using TestCluster cluster = await BudgetCluster.StartAsync(1);
        await using BrokerClient client = await cluster.ConnectAsync(Token);
        string[] topics = ["a", "kept", "z"];
        IncrementalAlterConfigsRequest request = new() { ValidateOnly = true };
        foreach (string topic in topics)
        {
            await cluster.CreateTopicAsync(topic, 1, Token);
            request.Resources.Add(new() { ResourceType = (sbyte)ConfigResourceType.Topic, ResourceName = topic });
            request.Resources[^1].Configs.Add(new() { Name = "retention.ms", Value = "5" });
        }

        await client.Protections.AddAsync(new("kept"), token: Token);
        foreach (string changed in (string[])["", "a z"])
        {
            Assert.Equal(
                [ErrorCode.None, ErrorCode.PolicyViolation, ErrorCode.None],
                (await client.SendToControllerAsync(request, Token)).Responses.Select(each => each.ErrorCode));
            var image = cluster[1].Node.Services!.Cluster.Image;
            Assert.Equal(changed, string.Join(' ', topics.Where(each => image.Topics[each].Settings.RetentionMs == 5)));
            request.ValidateOnly = false;
        }
    }

    [Fact]
    public async Task A_command_cannot_pass_as_the_expiry_of_the_queue_that_protected_delayed_messages_go_to()
    {
        await using TestCluster cluster = await BudgetCluster.StartAsync(1);
        await using BrokerClient client = await cluster.ConnectAsync(Token);
        Dictionary<string, JsonElement> fanout = new() { ["x-delayed-type"] = JsonElement.Parse("\"fanout\"") };
        await client.Exchanges.DeclareAsync(new("later", "x-delayed-message", Arguments: fanout), token: Token);
        await client.Exchanges.DeclareQueueAsync(new("mail"), token: Token);
        await client.Exchanges.BindAsync(new("later", "mail"), token: Token);
        await client.Queues.ConfigureAsync("mail", Set("broker.queue.unused.expiry.ms", "9000000"), Token);
        await client.Protections.AddAsync(new("later"), token: Token);

        ChangeReview review = (await client.Protections.ReviewAsync([new("delete", "queue", "mail")], Token))[0];
        var refusal = await Assert.ThrowsAnyAsync<RequestException>(
            () => client.Queues.DeleteAsync("mail", force: true, Token));

        Assert.Contains("must keep their route to 'mail'", review.Refusal);
        Assert.Contains(review.Refusal!, refusal.Message);
    }

    [Fact]
    public async Task A_dry_run_does_not_take_a_new_auto_delete_queue_for_a_route_of_protected_delayed_messages()
    {
        await using TestCluster cluster = await BudgetCluster.StartAsync(1);
        await using BrokerClient client = await cluster.ConnectAsync(Token);
        Dictionary<string, JsonElement> fanout = new() { ["x-delayed-type"] = JsonElement.Parse("\"fanout\"") };
        await client.Exchanges.DeclareAsync(new("later", "x-delayed-message", Arguments: fanout), token: Token);
        await client.Exchanges.DeclareQueueAsync(new("mail"), token: Token);
        await client.Exchanges.BindAsync(new("later", "mail"), token: Token);
        await client.Protections.AddAsync(new("later"), token: Token);

        var reviews = await client.Protections.ReviewAsync(
            [
                new("create", "declared-queue", "") { QueueDefinition = new("brief", AutoDelete: true) },
                new("create", "binding", "") { BindingDefinition = new("later", "brief") },
                new("delete", "binding", "") { BindingDefinition = new("later", "mail") },
            ],
            Token);
        await client.Exchanges.DeclareQueueAsync(new("brief", AutoDelete: true), token: Token);
        await client.Exchanges.BindAsync(new("later", "brief"), token: Token);
        var refusal = await Assert.ThrowsAnyAsync<RequestException>(
            () => client.Exchanges.UnbindAsync(new("later", "mail"), token: Token));

        Assert.Contains("must keep their route to 'mail'", reviews[2].Refusal);
        Assert.Contains(reviews[2].Refusal!, refusal.Message);
    }

    [Fact]
    public async Task A_dry_run_lists_the_bindings_and_exchanges_that_go_with_a_deletion()
    {
        await using TestCluster cluster = await BudgetCluster.StartAsync(1);
        await using BrokerClient client = await cluster.ConnectAsync(Token);
        await client.Queues.CreateAsync("jobs", new() { Partitions = 1 }, Token);
        await client.Exchanges.DeclareAsync(new("up", "fanout", AutoDelete: true), token: Token);
        await client.Exchanges.DeclareAsync(new("down", "fanout"), token: Token);
        await client.Exchanges.BindAsync(new("up", "down", "exchange"), token: Token);
        await client.Exchanges.BindAsync(new("amq.fanout", "jobs.dlq", "topic"), token: Token);

        var reviews = await client.Protections.ReviewAsync(
            [new("delete", "exchange", "down"), new("delete", "queue", "jobs")], Token);

        Assert.Equal(
            [
                "it also deletes 1 binding(s): 'up' to exchange 'down'", "it also deletes 1 exchange(s): 'up'",
                "its jobs and its dead letters are deleted",
                "it also deletes 1 binding(s): 'amq.fanout' to topic 'jobs.dlq'",
            ],
            reviews.SelectMany(each => each.Discards).Select(each => each.Description));
        Assert.All(reviews.SelectMany(each => each.Discards), each => Assert.False(each.IsSideEffect));
    }

    [Fact]
    public async Task A_dry_run_asks_for_force_exactly_when_the_deletion_of_a_transient_queue_does()
    {
        await using TestCluster cluster = await BudgetCluster.StartAsync(1);
        await using BrokerClient client = await cluster.ConnectAsync(Token);
        await client.Exchanges.DeclareQueueAsync(new("brief", Durable: false, AutoDelete: true), token: Token);
        Assert.Null(await ReviewAsync());

        await client.Exchanges.PublishAsync(new("", "brief"), validateOnly: false, Token);
        Assert.Equal("it has 1 message", await ReviewAsync());
        await Assert.ThrowsAnyAsync<RequestException>(() => client.Exchanges.DeleteQueueAsync("brief", token: Token));

        await client.Queues.PurgeAsync("brief", token: Token);
        Assert.Null(await ReviewAsync());
        Assert.True(await client.Exchanges.DeleteQueueAsync("brief", token: Token));

        async Task<string?> ReviewAsync() => (await client.Protections.ReviewAsync(
            [new("delete", "declared-queue", "brief") { ChecksContents = true }], Token))[0].NeedsForce;
    }

    private static Dictionary<string, string?> Set(string key, string value) => new() { [key] = value };

    /// <summary>A team's bytes are counted from the log's index, so each record is larger than its spacing.</summary>
    private static async Task WriteAsync(BrokerClient client, params string[] topics)
    {
        await using var producer = client.CreateProducer<string, string>();
        foreach (string topic in topics)
            await producer.SendAsync(new(topic, "k", new string('v', 64 << 10)), Token);
    }

    private static Task CommitAsync(BrokerClient client, string group, string topic) =>
        client.Groups.ResetAsync(group, [new(new(topic, 0), null, new(0))], Token);

    private static async Task SetDefaultAsync(
        BrokerClient client, string broker, string value, string key = "log.retention.ms")
    {
        IncrementalAlterConfigsRequest request = new();
        request.Resources.Add(new() { ResourceType = (sbyte)ConfigResourceType.Broker, ResourceName = broker });
        request.Resources[0].Configs.Add(new() { Name = key, Value = value });
        var result = (await client.SendToControllerAsync(request, Token)).Responses[0];
        if (result.ErrorCode != ErrorCode.None)
            throw new RequestException(result.ErrorCode, "refused", result.ErrorMessage);
    }

    private static async Task UntilAsync(Func<Task<bool>> holds)
    {
        using var expiry = new CancellationTokenSource(TimeSpan.FromMinutes(1));
        while (!await holds())
            await Task.Delay(TimeSpan.FromMilliseconds(50), expiry.Token);
    }
}
