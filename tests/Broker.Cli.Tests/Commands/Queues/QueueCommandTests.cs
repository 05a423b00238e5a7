using System.Text.Json.Nodes;
using Broker.Client;
using Broker.Testing;
using Xunit;

namespace Broker.Cli.Tests.Commands.Queues;

[Trait("Tier", "Default")]
public sealed class QueueCommandTests(CliFixture cli)
{
    [Fact]
    public async Task A_rejected_record_is_redriven_and_the_group_commands_handle_the_queue()
    {
        (string jobs, string dead) = (await cli.NewTopicAsync(), await cli.NewTopicAsync());
        (await cli.PipeAsync("a\nb\nc\n", "produce", jobs)).Success();
        await RunAsync($"queue configure q -c errors.deadletterqueue.topic.name={dead}");

        Assert.Equal("a\n", await RunAsync($"queue consume {jobs} -g q --from earliest -n 1 --ack reject"));
        Assert.Equal("a\n", await RunAsync($"consume {dead} --from earliest -n 1"));
        Assert.Equal(2, (int)(await JsonAsync("group describe q"))["backlog"]!);
        Assert.Contains($"dead letters 1 in {dead}", await RunAsync("queue describe q"));
        Assert.Equal(1, (int)(await JsonAsync("queue redrive q"))["redriven"]!);
        Assert.Equal("b\nc\na\n", await RunAsync($"queue consume {jobs} -g q --until-empty"));
        Assert.Matches($@"q\s+Empty\s+0\s+0\s+0\s+0\s+-\s+{jobs}", await RunAsync("queue list"));

        await RunAsync($"group reset q -t {jobs} --to 1");
        JsonNode again = await JsonAsync($"queue consume {jobs} -g q -n 1");
        Assert.Equal(("b", 1), ((string?)again["value"], (int)again["deliveryCount"]!));
        await RunAsync("queue delete q");
        CliResult gone = await cli.RunAsync("queue", "describe", "q");
        Assert.Contains("GROUP_ID_NOT_FOUND", gone.Error);
        Assert.Equal(1, gone.Code);
    }

    [Fact]
    public async Task A_consumer_groups_description_counts_its_dead_letters()
    {
        string topic = await cli.NewTopicAsync(), group = $"{topic}-readers";
        (await cli.PipeAsync("a\n", "produce", topic)).Success();
        await RunAsync($"consume {topic} -g {group} --from earliest -n 1");
        Assert.Null((await JsonAsync($"group describe {group}"))["deadLetters"]);

        await RunAsync($"topic create {group}.dlq");
        (await cli.PipeAsync("a\nb\n", "produce", $"{group}.dlq")).Success();

        Assert.Equal(2, (int)(await JsonAsync($"group describe {group}"))["deadLetters"]!);
        Assert.Contains("dead letters 2\n", await RunAsync($"group describe {group}"));
    }

    [Fact]
    public async Task A_new_group_receives_the_records_that_are_already_in_its_topic()
    {
        string topic = await cli.NewTopicAsync();
        (await cli.PipeAsync("a\n", "produce", topic)).Success();

        Assert.Equal("a\n", await RunAsync($"queue consume {topic} -g {topic}-new --until-empty"));
    }

    [Fact]
    public async Task A_redrive_does_not_overflow_one_partition_of_its_target()
    {
        await RunAsync("queue create keyed --partitions 1");
        await RunAsync("queue create narrow --partitions 4 --max-length 2 --overflow drop-oldest");
        await RunAsync("queue configure narrow -c errors.deadletterqueue.topic.name= --accept-data-loss narrow");
        (await cli.PipeAsync("k:a\nk:b\nk:c\n", "produce", "keyed", "-k", ":")).Success();
        await RunAsync("queue consume keyed -n 3 --ack reject");
        await RunAsync("consume keyed.dlq --from earliest -n 3");

        CliResult refused = await cli.RunAsync("queue", "redrive", "keyed", "--to-topic", "narrow");

        Assert.Contains("only 2 more fit", refused.Error);
        Assert.Equal(2, (int)(await JsonAsync("queue redrive keyed --to-topic narrow -n 2"))["redriven"]!);
        await RunAsync("queue delete keyed --force");
        await RunAsync("queue delete narrow --force");
    }

    [Fact]
    public async Task A_redrive_counts_the_jobs_behind_an_open_transaction()
    {
        CancellationToken token = TestContext.Current.CancellationToken;
        await RunAsync("queue create failing --partitions 1");
        await RunAsync("queue create pending --partitions 1 --max-length 3 --overflow drop-oldest");
        await RunAsync("queue configure pending -c errors.deadletterqueue.topic.name= --accept-data-loss pending");
        (await cli.PipeAsync("a\nb\n", "produce", "failing")).Success();
        await RunAsync("queue consume failing -n 2 --ack reject");
        await RunAsync("consume failing.dlq --from earliest -n 2");
        await using (BrokerClient client = await cli.Cluster.ConnectAsync(token))
        {
            await using var producer = client.CreateProducer<string, string>(new() { TransactionalId = "pending" });
            await using var transaction = await producer.BeginTransactionAsync(token);
            await producer.SendAsync("pending", "k", "x", token);
            await producer.SendAsync("pending", "k", "y", token);

            CliResult refused = await cli.RunAsync("queue", "redrive", "failing", "--to-topic", "pending");

            Assert.Contains("only 1 more fit", refused.Error);
        }

        await RunAsync("queue delete failing --force");
        await RunAsync("queue delete pending --force");
    }

    [Fact]
    public async Task A_queue_is_created_drained_and_deleted_by_its_name()
    {
        Assert.True((bool)(await JsonAsync("queue create resize --max-bytes 4GiB"))["created"]!);
        (await cli.PipeAsync("a\n", "produce", "resize")).Success();
        Assert.Contains("1 unfinished job", (await cli.RunAsync("queue", "delete", "resize")).Error);
        Assert.Equal("a\n", await RunAsync("queue consume resize --until-empty"));
        Assert.Contains("and its topics", await RunAsync("queue delete resize"));
    }

    [Fact]
    public async Task A_job_is_selected_by_its_group_and_priority_and_rejected_with_a_reason()
    {
        await RunAsync("queue create picky -p 1");
        (await cli.PipeAsync("a\n", "produce", "picky")).Success();
        (await cli.PipeAsync("b\n", "produce", "picky", "--group-id", "g", "--priority", "1", "--ttl", "1h")).Success();

        const string Selector = "--selector (JMSXGroupID='g')AND(JMSPriority=1)";
        Assert.Equal("b\n", await RunAsync($"queue consume picky -n 1 {Selector} --ack reject --reason unpaid"));

        Assert.Matches("3600000.*unpaid", await RunAsync("queue consume picky.dlq -n 1 --format json"));
        Assert.Contains("position 3", (await cli.RunAsync("queue", "consume", "picky", "--selector", "a=")).Error);
        Assert.Contains("0 to 9", (await cli.PipeAsync("", "produce", "picky", "--priority", "10")).Error);
    }

    [Fact]
    public async Task Peeked_jobs_can_be_produced_again_and_are_purged()
    {
        await RunAsync("queue create seen -p 1");
        (await cli.PipeAsync("a\nb\n", "produce", "seen", "--delay", "1h")).Success();
        Assert.Equal("a\n", await RunAsync("queue peek seen -n 1"));

        string json = await RunAsync("queue peek seen --format json");
        Assert.Matches("\"deliveryCount\":0,\"delayedUntil\":[0-9]+,\"isLocked\":false", json);
        (await cli.PipeAsync(json, "produce", "seen", "--input", "json")).Success();
        Assert.Equal("a\nb\na\nb\n", await RunAsync("queue peek seen --all"));

        Assert.Equal(4, (int)(await JsonAsync("queue purge seen"))["purged"]!);
        Assert.Equal("", await RunAsync("queue peek seen"));
    }

    [Fact]
    public async Task Policies_are_options_of_create_and_configure()
    {
        await RunAsync("queue create ruled --ttl 90s --max-length 5 --unused-expiry 30d --single-active-consumer");
        Assert.Contains(
            "policies: ttl 90s, max length 5 per partition (reject), unused expiry 30d, single active consumer\n",
            await RunAsync("queue describe ruled"));

        Assert.EndsWith(
            "policies: max length 5 per partition (drop-oldest), consumer timeout 1m\n",
            await RunAsync("queue configure ruled --ttl 0 --overflow drop-oldest --single-active-consumer false "
                + "--consumer-timeout 1m --delete-config broker.queue.unused.expiry.ms --accept-data-loss ruled"));
        Assert.Equal(5, (int)(await JsonAsync("queue describe ruled"))["policies"]!["maxLength"]!);
    }

    [Fact]
    public async Task Configuring_a_queue_that_does_not_exist_succeeds_with_a_notice()
    {
        await using TestCluster cluster = await TestCluster.StartAsync(1, TestContext.Current.CancellationToken);
        (await RunHereAsync("queue create alerts")).Success();

        CliResult existing = await RunHereAsync("queue configure alerts --ttl 1h");
        CliResult mistyped = await RunHereAsync("queue configure alrts --ttl 1h");

        Assert.Equal((0, "", 0), (existing.Code, existing.Error, mistyped.Code));
        Assert.Contains("no queue or share group is named 'alrts' yet", mistyped.Error);

        Task<CliResult> RunHereAsync(string command) =>
            cli.RunAsync([.. command.Split(' '), "-b", cluster.BootstrapServers]);
    }

    [Fact]
    public async Task A_queue_is_consumed_by_its_name_without_the_metadata_quorum()
    {
        await using TestCluster cluster = await TestCluster.StartAsync(2, TestContext.Current.CancellationToken);
        (await cli.RunAsync("queue", "create", "jobs", "-b", cluster.BootstrapServers)).Success();
        await cluster[2].KillAsync();

        // Without -n 0 it would wait for the queue's partition, which has no majority either.
        (await cli.RunAsync("queue", "consume", "jobs", "-n", "0", "-b", cluster.BootstrapServers)).Success();
    }

    [Fact]
    public async Task Every_command_takes_the_declared_name_of_a_queue_in_a_virtual_host()
    {
        const string Queue = "mail:out --vhost named";
        await RunAsync("vhost create named");
        await RunAsync($"queue declare {Queue}");
        foreach (string body in (string[])["a", "b"])
            await RunAsync($"exchange publish amq.default --key {Queue} --body {body}");
        JsonNode described = await JsonAsync($"queue describe {Queue}");

        Assert.Equal(("mail:out", 2), ((string?)described["name"], (int)described["backlog"]!));
        Assert.Matches(@"Empty\s+0\s+2\s.*\s0\s+named\s+mail:out", await RunAsync("queue list"));
        Assert.Equal((string?)described["id"], (string?)(await JsonAsync($"queue configure {Queue}"))["id"]);
        Assert.Equal("a\nb\n", await RunAsync($"queue peek {Queue}"));
        Assert.Contains("and found 1.", await RunAsync($"trace b --field body --topic {Queue}"));
        Assert.Equal("a\n", await RunAsync($"queue consume {Queue} -n 1"));
        Assert.Equal(0, (int)(await JsonAsync($"queue release {Queue}"))["jobs"]!);
        Assert.Contains($"{described["id"]}", await RunAsync($"queue reset {Queue} -t mail:out --to latest --plan"));
        Assert.Contains($"{described["id"]}", await RunAsync($"queue trim {Queue}"));
        Assert.Contains("in vhost 'named', pass --vhost", (await cli.RunAsync("queue", "purge", "mail:out")).Error);
        Assert.Equal(1, (int)(await JsonAsync($"queue purge {Queue}"))["purged"]!);
        await RunAsync($"queue delete {Queue}");
        await RunAsync("vhost delete named");
    }

    [Fact]
    public async Task A_transient_queue_is_listed_described_peeked_traced_purged_and_deleted()
    {
        await RunAsync("queue declare brief:one --durable false --auto-delete");
        await RunAsync("exchange publish amq.default --key brief:one --body hello --message-id brief-7");

        Assert.Matches(@"Empty\s+0\s+1\s.*\(transient\)\s+0\s+/\s+brief:one", await RunAsync("queue list"));
        Assert.Contains("transient queue 'brief:one' in vhost '/'", await RunAsync("queue describe brief:one"));
        Assert.Equal(1, (int)(await JsonAsync("queue describe brief:one"))["backlog"]!);
        Assert.Equal("hello\n", await RunAsync("queue peek brief:one"));
        Assert.Contains("(transient queue 'brief:one'", await RunAsync("trace brief-7 -t brief:one"));
        Assert.Contains("--field any adds", await RunAsync("trace hello -t brief:one"));
        Assert.Contains("is transient", (await cli.RunAsync("queue", "consume", "brief:one")).Error);
        Assert.Contains("1 message", (await cli.RunAsync("queue", "delete", "brief:one", "--dry-run")).Output);
        Assert.Equal(1, (int)(await JsonAsync("queue purge brief:one"))["purged"]!);
        await RunAsync("queue delete brief:one --dry-run");
        await RunAsync("queue delete brief:one --force");
        Assert.DoesNotContain("brief:one", await RunAsync("queue list"));
    }

    [Theory]
    [InlineData("post:in", "")]
    [InlineData("post", " --vhost letters")]
    public async Task The_commands_for_topics_and_queues_take_a_declared_name(string name, string host)
    {
        await RunAsync("vhost create letters");
        await RunAsync($"queue declare {name}{host}");
        string id = (string)(await JsonAsync($"queue describe {name}{host}"))["id"]!;

        (await cli.PipeAsync("a\n", $"produce {name}{host}".Split(' '))).Success();
        Assert.Equal("a\n", await RunAsync($"consume {name}{host} --from earliest -e"));
        Assert.Equal(id, (string?)(await JsonAsync($"protection add {name}{host}"))["name"]);
        Assert.Contains("protect", (await cli.RunAsync("queue", "purge", id)).Error);
        await RunAsync($"protection remove {name}{host}");
        Assert.Equal("a\n", await RunAsync($"queue consume {name}{host} -n 1"));
        await RunAsync($"queue delete {name}{host} --force");
        await RunAsync("vhost delete letters");
    }

    [Fact]
    public async Task A_topic_keeps_its_name_and_a_protection_is_lifted_by_the_name_that_it_has()
    {
        string topic = await cli.NewTopicAsync();
        await RunAsync($"queue declare {topic} --durable false --auto-delete");
        await RunAsync("protection add __early");
        await RunAsync("queue declare __early");

        (await cli.PipeAsync("a\n", "produce", topic)).Success();
        Assert.Equal("a\n", await RunAsync($"consume {topic} --from earliest -e"));
        Assert.Equal("__early", (string?)(await JsonAsync("protection remove __early"))["name"]);
        Assert.Contains("is transient", (await cli.PipeAsync("b\n", "produce", topic, "--vhost", "/")).Error);
        Assert.Contains("is transient", (await cli.RunAsync("protection", "add", topic, "--vhost", "/")).Error);
        Assert.Equal(2, (await cli.RunAsync("protection", "add", "a", "--prefixed", "--vhost", "/")).Code);
        await RunAsync($"queue delete {topic} --vhost / --force");
        await RunAsync("queue delete __early");
    }

    [Fact]
    public async Task Produce_creates_a_topic_only_for_a_name_that_no_queue_has()
    {
        TestClusterOptions options = new() { Brokers = 1, Settings = { ["auto.create.topics.enable"] = "true" } };
        await using TestCluster cluster = await TestCluster.StartAsync(options, TestContext.Current.CancellationToken);
        string at = $"-b {cluster.BootstrapServers}";
        await RunAsync($"queue declare brief --durable false --auto-delete {at}");
        await RunAsync($"vhost create shop {at}");
        await RunAsync($"queue declare fresh --vhost shop {at}");

        CliResult refused = await cli.PipeAsync("a\n", $"produce brief {at}".Split(' '));
        CliResult created = await cli.PipeAsync("a\n", $"produce fresh {at}".Split(' '));

        Assert.Contains("broker exchange publish", refused.Error);
        Assert.DoesNotContain("brief", await RunAsync($"topic list {at}"));
        Assert.Contains("in vhost 'shop', pass --vhost", created.Error);
        Assert.Equal("a\n", await RunAsync($"consume fresh --from earliest -e {at}"));
        Assert.Equal("", await RunAsync($"queue peek fresh --vhost shop {at}"));
    }

    private async Task<string> RunAsync(string command) => (await cli.RunAsync(command.Split(' '))).Success();

    private async Task<JsonNode> JsonAsync(string line) => JsonNode.Parse(await RunAsync($"{line} --format json"))!;
}
