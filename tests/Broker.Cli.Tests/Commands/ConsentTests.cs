using Broker.Cli.Commands;
using Broker.Cli.Tests.Setup;
using Broker.Client;
using Broker.Protocol.Admin.Protecting;
using Broker.Testing;
using Xunit;

namespace Broker.Cli.Tests.Commands;

/// <summary>A command discards data as a side effect only with the option that its refusal prints.</summary>
[Trait("Tier", "Default")]
public sealed class ConsentTests(CliFixture cli) : IAsyncLifetime
{
    private const string Setup = """
        topics: [{name: orders, partitions: 1, configs: {retention.ms: 90d}}]
        queues: [{name: jobs, partitions: 1, maxLength: 100}]
        exchanges: [{name: parked, type: fanout}]
        declaredQueues: [{name: mail, arguments: {x-dead-letter-exchange: parked}}, {name: dead}]
        bindings: [{source: parked, queue: dead}]
        """;

    private TestCluster _cluster = null!;
    private BrokerClient _client = null!;

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    public async ValueTask InitializeAsync()
    {
        _cluster = await TestCluster.StartAsync(new TestClusterOptions { Brokers = 1, HttpApi = true }, Token);
        _client = await _cluster.ConnectAsync(Token);
        await _client.ApplyAsync(Setup);
    }

    public async ValueTask DisposeAsync()
    {
        await _client.DisposeAsync();
        await _cluster.DisposeAsync();
    }

    [Theory]
    [InlineData("cluster config -c log.retention.ms=1000", "log.retention.ms")]
    [InlineData("cluster config 1 -c log.retention.bytes=1000", "log.retention.bytes")]
    [InlineData("topic alter orders -c cleanup.policy=compact", "orders")]
    [InlineData("queue configure jobs -c errors.deadletterqueue.topic.name=", "jobs")]
    [InlineData("topic alter orders --delete-config retention.ms", "orders")]
    [InlineData("queue configure jobs --overflow drop-oldest", "jobs")]
    [InlineData("queue create orders --convert-topic --ttl 1s", "orders")]
    [InlineData("policy set short --pattern ^dead --set message-ttl=1", "policies/short")]
    [InlineData("exchange unbind parked --queue dead", "bindings/dead")]
    [InlineData("exchange delete parked --force", "exchanges/parked")]
    [InlineData("queue delete dead", "dead")]
    [InlineData("queue delete dead --vhost / --force", "dead")]
    [InlineData("topic delete dead --force", "dead")]
    public async Task A_loss_is_refused_until_it_is_accepted_by_name(string line, string name)
    {
        string before = await _client.ExportAsync();

        foreach (string options in (string[])[" --accept-data-loss other", " --dry-run"])
        {
            CliResult refused = await RunAsync(line + options);
            Assert.Contains($"To accept that, add --accept-data-loss {name}\n", refused.Error);
            Assert.Equal((2, before), (refused.Code, await _client.ExportAsync()));
        }

        (await RunAsync($"{line} --accept-data-loss {name}")).Success();
        Assert.NotEqual(before, await _client.ExportAsync());
    }

    [Fact]
    public async Task A_rule_of_deletion_that_is_set_by_name_needs_no_consent()
    {
        (await RunAsync("topic alter orders -c retention.ms=1000")).Success();
        (await RunAsync("queue configure jobs --ttl 1s")).Success();
        (await RunAsync("topic delete orders")).Success();
    }

    [Fact]
    public async Task A_queue_is_deleted_without_consent_if_the_dead_letters_wait_or_have_another_route()
    {
        await _client.ApplyAsync("""
            queues: [{name: work, deadLetterTopic: later}, {name: later}]
            declaredQueues: [{name: other}]
            bindings: [{source: parked, queue: other}]
            """);

        Assert.Contains("stay pending", (await RunAsync("queue delete later")).Error);
        (await RunAsync("queue delete dead")).Success();
        Assert.DoesNotContain("later", await _client.TopicsAsync());
    }

    [Fact]
    public async Task A_reset_that_skips_jobs_and_a_conversion_with_a_ttl_need_consent()
    {
        (await RunAsync("produce jobs", "a\n")).Success();
        const string Reset = "queue reset jobs -t jobs --to latest", Queue = "queues: [{name: orders, ttl: 1s}]";

        Assert.Contains("--accept-data-loss jobs", (await RunAsync(Reset)).Error);
        Assert.Equal((2, 0), ((await RunAsync($"{Reset} --dry-run")).Code, (await RunAsync($"{Reset} --plan")).Code));
        Assert.Contains("--accept-data-loss orders", (await RunAsync("apply - --yes --convert-topics", Queue)).Error);

        Assert.Single((await _client.Queues.PeekAsync(new("jobs"), Token)).Jobs);
        (await RunAsync($"{Reset} --accept-data-loss jobs")).Success();
    }

    [Fact]
    public async Task The_key_of_a_setting_does_not_accept_the_loss_of_a_topic_with_that_name()
    {
        (await RunAsync("topic create log.retention.ms")).Success();
        const string Prune = "apply - --yes --prune --prefix log. --accept-data-loss";

        Assert.Equal(2, (await RunAsync($"{Prune} log.retention.ms", "topics: []")).Code);
        (await RunAsync($"{Prune} topics/log.retention.ms", "topics: []")).Success();
    }

    [Fact]
    public async Task A_setup_file_neither_has_nor_resets_the_inherited_settings()
    {
        Assert.DoesNotContain("inherited.settings", await _client.ExportAsync());
        Assert.Empty((await _client.PlanAsync("cluster: {configs: {}}", SetupRuns.Pruning)).Changes);
    }

    [Theory]
    [InlineData(ProposedChange.Binding, false)]
    [InlineData(ProposedChange.Exchange, true)]
    public void An_unmarked_loss_is_a_side_effect_unless_it_is_that_of_the_binding(string kind, bool isFirst)
    {
        ChangeReview review = ChangeReviews.MarkSideEffects(
            new([new("first"), new("second")], []), new(ProposedChange.Delete, kind, "parked"));

        Assert.Equal([isFirst, true], review.Discards.Select(each => each.IsSideEffect));
    }

    [Fact]
    public void A_name_is_quoted_for_the_shell()
    {
        Assert.Equal("--accept-data-loss 'policies/a b;c'", LossConsent.OptionFor("policies/a b;c"));
        Assert.Equal("--accept-data-loss=--yes", LossConsent.OptionFor("--yes"));
    }

    [Fact]
    public async Task The_topic_of_a_queue_with_unfinished_jobs_needs_force_on_every_interface()
    {
        (await RunAsync("produce jobs", "a\n")).Success();
        using HttpClient http = new() { BaseAddress = _cluster[1].HttpUrl };

        var refusal = await Assert.ThrowsAsync<RequestException>(() => _client.Admin.DeleteTopicAsync("jobs", Token));
        using HttpResponseMessage response = await http.DeleteAsync("api/v1/topics/jobs", Token);

        Assert.Matches(@"1 unfinished job.*\. To do it anyway, pass force: true\.$", refusal.Message);
        Assert.Matches("1 unfinished job[^:]*add --force", (await RunAsync("topic delete jobs")).Error);
        Assert.Contains("add --force", (await RunAsync("topic delete jobs --dry-run")).Output);
        Assert.Equal(409, (int)response.StatusCode);
        (await http.DeleteAsync("api/v1/topics/jobs?force=true", Token)).EnsureSuccessStatusCode();
        (await RunAsync("topic delete mail")).Success();
        Assert.Equal("dead jobs.dlq orders", await _client.TopicsAsync());
    }

    [Theory]
    [InlineData("consume jobs -g audit -n 1")]
    [InlineData("queue consume jobs -g audit --from earliest -n 1")]
    public async Task A_queue_that_another_group_has_not_read_needs_force(string read)
    {
        (await RunAsync("produce jobs", "a\nb\n")).Success();
        (await RunAsync(read)).Success();
        (await RunAsync("queue consume jobs -n 2")).Success();

        foreach (string line in (string[])["queue delete jobs", "topic delete jobs", "queue delete jobs --dry-run"])
        {
            CliResult refused = await RunAsync(line);
            Assert.Contains("group 'audit' has not read 1 record of 'jobs'", refused.Error + refused.Output);
            Assert.Equal(1, refused.Code);
        }

        (await RunAsync(read)).Success();
        (await RunAsync("topic delete jobs")).Success();
        Assert.Equal("dead jobs.dlq mail orders", await _client.TopicsAsync());
    }

    private Task<CliResult> RunAsync(string line, string input = "") =>
        cli.PipeAsync(input, [.. line.Split(' '), "-b", _cluster.BootstrapServers]);
}
