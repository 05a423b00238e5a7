using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using Broker.Cli.Tests.Setup;
using Broker.Client;
using Broker.Testing;
using Broker.Workflows.Setup;
using Xunit;

namespace Broker.Cli.Tests.Commands.Setup;

[Trait("Tier", "Default")]
public sealed class SafePipelineTests(CliFixture cli) : IAsyncLifetime
{
    private const string Whole = "topics:\n- name: orders.placed\n  configs:\n    retention.ms: 30d";

    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory();
    private TestCluster _cluster = null!;

    public async ValueTask InitializeAsync()
    {
        _cluster = await TestCluster.StartAsync(1, TestContext.Current.CancellationToken);
        (await RunAsync("apply - --yes", $"{Whole}\n- name: billing.paid")).Success();
    }

    public async ValueTask DisposeAsync()
    {
        await _cluster.DisposeAsync();
        _folder.Delete(recursive: true);
    }

    [Fact]
    public async Task A_truncated_file_changes_nothing_unless_its_loss_is_accepted_by_name()
    {
        string truncated = Whole[..^1];
        Assert.Contains("--accept-data-loss orders.placed", (await RunAsync("apply -", truncated)).Success());

        await RefusedAsync("apply - --yes", truncated, "--accept-data-loss orders.placed");
        await RefusedAsync("apply - --yes --dry-run", truncated, "--accept-data-loss orders.placed");
        await RefusedAsync("apply - --yes --prune", Whole, "--accept-data-loss billing.paid");
        await RefusedAsync("apply - --yes --no-data-loss", truncated, "--accept-data-loss orders.placed");
        await RefusedAsync("apply - --no-data-loss", truncated, "it discards data");
        await RefusedAsync("apply - --yes", $"noDataLoss: true\n{truncated}", "it discards data");
        await RefusedAsync("apply - --yes --accept-data-loss billing.paid", truncated, "it discards data");
        await RefusedAsync("apply - --yes --prune", $"{Whole}\nprefixes:", "prefixes must be");

        (await RunAsync("apply - --check", Whole)).Success();
        (await RunAsync("apply - --yes", $"acceptDataLoss: [orders.placed]\n{truncated}")).Success();
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task No_cut_of_a_file_discards_data(bool prunes)
    {
        const string File = """
            topics:
            - name: billing.paid
              configs: { cleanup.policy: compact, delete.retention.ms: 20d }
            - name: orders.placed
              configs:
                retention.bytes: 10GiB
                retention.ms: 300d
            queues:
            - name: jobs
              overflow: drop-oldest
              maxLength: 1000
              ttl: 12h
            declaredQueues:
            - name: mail
            policies:
            - name: limit
              pattern: ^mail
              definition:
                max-length: 5000
            cluster:
              configs:
                log.retention.ms: 90d
            """;
        await using BrokerClient client = await _cluster.ConnectAsync(SetupRuns.Token);
        await client.ApplyAsync(File, SetupRuns.Accepting);
        string whole = await client.ExportAsync();
        int refused = 0;

        for (int length = 0; length < File.Length; length++)
        {
            try
            {
                SetupPlan plan = await client.PlanAsync(File[..length], SetupRuns.Defaults with { Prune = prunes });
                refused += plan.RefusedLosses.Any() ? 1 : 0;
                await plan.ApplyAsync();
            }
            catch (UsageException)
            {
                Assert.Equal(whole, await client.ExportAsync());
                continue;
            }

            // A cut may create a resource or lift a limit. It must not remove a resource, or set another value.
            string[] now = [.. (await client.ExportAsync()).Split('\n').Select(line => line.Trim())];
            string[] before = [.. whole.Split('\n').Select(line => line.Trim())];
            Assert.DoesNotContain(before.Except(now), line => Regex.IsMatch(line, "name: (?!limit)|retention.ms"));
            Assert.DoesNotContain(now.Except(before), line => Regex.IsMatch(line, "retention|ttl|[lL]ength|policy"));
            await client.ApplyAsync(File, SetupRuns.Pruning);
        }

        Assert.NotEqual(0, refused);
    }

    [Fact]
    public async Task A_protection_in_a_file_covers_a_declared_queue_whose_topic_has_another_name()
    {
        const string File = "declaredQueues: [{name: mail.out}]\nprotections: [{name: mail.out}, {name: absent}]";
        (await RunAsync("topic create mail_out")).Success();

        CliResult applied = await RunAsync("apply - --yes", File);

        applied.Success();
        Assert.Equal("broker: warning: the protection of 'absent' covers no topic or queue yet", applied.Error.Trim());
        Assert.Contains("is protected", (await RunAsync("queue purge mail.out")).Error);
        (await RunAsync("apply - --check", File)).Success();

        (await RunAsync("protection remove mail.out")).Success();
        Assert.DoesNotContain("mail", (await RunAsync("protection list")).Success());
    }

    [Fact]
    public async Task A_protection_covers_a_queue_that_is_declared_later_with_the_name_of_a_topic()
    {
        (await RunAsync("protection add billing.paid")).Success();

        (await RunAsync("queue declare billing.paid")).Success();

        Assert.Contains("is protected", (await RunAsync("queue purge billing.paid --vhost /")).Error);
    }

    [Fact]
    public async Task A_converted_topic_is_not_pruned_and_gets_the_files_partitions()
    {
        const string File = $"{Whole}\nqueues: [{{name: billing.paid, partitions: 13}}]";
        (await RunAsync("produce billing.paid", "job\n")).Success();

        (await RunAsync("apply - --yes --prune --convert-topics", File)).Success();

        (await RunAsync("apply - --check --prune", File)).Success();
        Assert.Contains("job", (await RunAsync("queue peek billing.paid")).Success());
    }

    [Fact]
    public async Task A_declared_queue_that_takes_dead_letters_is_not_pruned()
    {
        (await RunAsync("queue declare parked")).Success();
        (await RunAsync("apply - --yes", "queues: [{name: jobs, deadLetterTopic: parked}]")).Success();

        await RefusedAsync("apply - --yes --prune", "declaredQueues: []", "takes the dead letters");

        const string Accept = "--accept-data-loss jobs --accept-data-loss declaredQueues/parked";
        (await RunAsync($"apply - --yes --prune {Accept}", "queues: []\ndeclaredQueues: []")).Success();
    }

    [Theory]
    [InlineData("definition: {max-length: 900, dead-letter-exchange: amq.fanout}", true)]
    [InlineData("priority: 9, definition: {max-length: 900}", true)]
    [InlineData("priority: 9, definition: {max-length: 999, dead-letter-exchange: amq.fanout}", false)]
    public async Task Omitting_a_part_of_a_policy_discards_nothing_without_consent(string fields, bool isRefused)
    {
        const string File = "declaredQueues: [{name: q}, {name: dead}]\n"
            + "bindings: [{source: amq.fanout, queue: dead}]\npolicies:\n"
            + "- {name: all, pattern: ^q, priority: 1, definition: {max-length: 5}}\n- {name: own, pattern: ^q, ";
        const string Own = "priority: 9, definition: {max-length: 900, dead-letter-exchange: amq.fanout}}";
        (await RunAsync("apply - --yes", File + Own)).Success();

        CliResult result = await RunAsync("apply - --yes", $"{File}{fields}}}");

        Assert.Equal((isRefused, isRefused ? 2 : 0), (result.Error.Contains("loss policies/own"), result.Code));
    }

    [Fact]
    public async Task An_export_prunes_only_its_prefix_and_no_file_lifts_a_protection()
    {
        string exported = (await RunAsync("export --prefix orders.")).Success();
        (await RunAsync("topic create orders.extra")).Success();
        (await RunAsync("apply - --yes", "protections: [{name: orders., prefixed: true}]")).Success();

        await RefusedAsync("apply - --yes --prune", $"{exported}protections: []", "'orders.extra' is protected");
        Assert.Contains("refused: 'orders.extra'", (await RunAsync("topic delete orders.extra --dry-run")).Output);
        Assert.Contains("is protected", (await RunAsync("topic delete-records orders.extra/0 --before latest")).Error);
        (await RunAsync("protection remove orders. --prefixed")).Success();
        (await RunAsync("apply - --yes --prune --accept-data-loss orders.extra", exported)).Success();

        string topics = (await RunAsync("topic list")).Success();
        Assert.Contains("billing.paid", topics);
        Assert.DoesNotContain("orders.extra", topics);
    }

    [Fact]
    public async Task A_saved_plan_is_applied_only_while_the_cluster_matches_it()
    {
        string plan = Path.Combine(_folder.FullName, "plan.json");
        (await RunAsync($"apply - --prune --save-plan {plan}", Whole)).Success();
        await RefusedAsync($"apply {plan} --yes --prune", "", "remove --prune");

        (await RunAsync("topic create billing.new")).Success();
        await RefusedAsync($"apply {plan} --yes", "", "only in the current plan: delete topic 'billing.new'");
        (await RunAsync("topic delete billing.new")).Success();
        (await RunAsync("topic delete billing.paid")).Success();
        (await RunAsync("topic create billing.paid")).Success();
        await RefusedAsync($"apply {plan} --yes", "", "the cluster has changed");
        await RefusedAsync("apply - --yes", File.ReadAllText(plan)[..^9], "incomplete");
        await RefusedAsync("apply - --save-plan --yes", Whole, "needs the name of the file");

        (await RunAsync($"apply - --prune --save-plan {plan}", Whole)).Success();
        JsonObject reordered = JsonNode.Parse(File.ReadAllText(plan))!.AsObject();
        reordered.Remove("savedPlan");
        reordered["savedPlan"] = 1;
        File.WriteAllText(plan, $"{reordered}");
        (await RunAsync($"apply {plan} --yes")).Success();
        Assert.DoesNotContain("billing.", (await RunAsync("topic list")).Success());
        Assert.Contains("No changes", (await RunAsync($"apply {plan} --yes")).Success());
    }

    [Fact]
    public async Task Oversized_and_deeply_nested_files_are_refused()
    {
        string large = Path.Combine(_folder.FullName, "large.properties");
        using (FileStream file = File.Create(large))
            file.SetLength(100 << 20);
        string aliases = string.Concat(Enumerable.Range(1, 69).Select(i => $"x-{i}: &a{i} {{k: *a{i - 1}}}\n"));
        string merges = aliases.Replace("{k:", "{<<:");

        Assert.Contains("exceeds 4 MiB", (await cli.RunAsync(["config", "check", "--config", large])).Error);
        Assert.Contains("exceeds 4 MiB", (await RunAsync($"topic list --profile {large}")).Error);
        await RefusedAsync("apply -", $"x-0: &a0 {{k: v}}\n{aliases}topics: []", "nested more than 40 deep");
        (await RunAsync("apply -", $"x-0: &a0 {{name: t}}\n{merges}topics: [*a69]")).Success();
    }

    [Fact]
    public async Task An_error_names_both_bounds_and_no_credentials()
    {
        CliResult result = await cli.RunAsync(
        [
            "config", "check", "--set", "transactional.id.expiration.ms=9999999999999999999",
            "--set", "metrics.otlp.endpoint=ftp://user:CANARY@localhost/?key=CANARY",
        ]);

        Assert.Matches(@"transactional.id.expiration.ms.*expected: 1 to \d+", result.Error);
        Assert.Contains("ftp://[hidden]@localhost/?[hidden]", result.Error);
        Assert.DoesNotContain("CANARY", result.Error + result.Output);
    }

    private Task<CliResult> RunAsync(string line, string input = "") =>
        cli.PipeAsync(input, [.. line.Split(' '), "-b", _cluster.BootstrapServers]);

    private async Task RefusedAsync(string line, string input, string cause)
    {
        CliResult result = await RunAsync(line, input);
        Assert.Contains(cause, result.Error);
        Assert.Equal(2, result.Code);
    }
}
