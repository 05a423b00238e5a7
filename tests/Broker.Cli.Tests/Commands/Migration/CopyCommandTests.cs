using System.Diagnostics;
using Broker.Cli.Tests.Setup;
using Broker.Client;
using Broker.Protocol;
using Broker.Protocol.Admin.Copying;
using Broker.Protocol.Records;
using Broker.Testing;
using Broker.Workflows.Migration.Copying;
using Xunit;
using static Broker.Cli.Tests.Commands.Migration.CopyBench;
using static Broker.Cli.Tests.Setup.SetupRuns;

namespace Broker.Cli.Tests.Commands.Migration;

[Trait("Tier", "Default")]
public sealed class CopyCommandTests(CliFixture cli)
{
    private const string Compacted = """
        topics: [{name: t, partitions: 1, configs:
          {cleanup.policy: compact, segment.ms: 100, min.cleanable.dirty.ratio: 0, delete.retention.ms: 0}}]
        """;

    [Fact]
    public async Task Records_and_groups_keep_their_offsets_and_the_topics_open_at_the_cutover()
    {
        await using CopyBench run = await StartAsync(cli);
        await run.Source.ApplyAsync("""
            topics: [{name: t, partitions: 1}, {name: empty, partitions: 1}]
            queues: [{name: jobs, partitions: 1}]
            """);
        DateTimeOffset later = DateTimeOffset.UtcNow.AddHours(1);
        await WriteAsync(run.Source, "t", "old");
        await WriteAsync(run.Source, "t", "a b=", commits: true);
        await WriteAsync(run.Source, "t", "aborted", commits: false, later.AddMinutes(1));
        await WriteAsync(run.Source, "t", "c", commits: true, later);
        await WriteAsync(run.Source, "empty", "x y");
        await WriteAsync(run.Source, "jobs", "j k l");
        await run.Source.Admin.DeleteRecordsAsync(new("t", 0), new(1), Token);
        await run.Source.Admin.DeleteRecordsAsync(new("empty", 0), new(2), Token);
        await run.Source.Groups.ResetAsync("app", [new(new("t", 0), null, new(4))], Token);
        await run.Source.Queues.ResetAsync("share", [new(new("t", 0), null, new(2))], Token);

        (await run.CopyAsync()).Success();

        Assert.Equal("1:a 2:b 6:c", await KeysAsync(run.Target, "t"));
        Assert.Equal(6, await OffsetAsync(run.Target, "t", StartPosition.From(later)));
        await ExpectRefusedAsync(() => WriteAsync(run.Target, "t", "early"));
        await ExpectRefusedAsync(() => WriteAsync(run.Target, "t", "early", commits: true));
        await ExpectRefusedAsync(() => run.Target.Admin.DeleteRecordsAsync(new("t", 0), new(2), Token));
        Assert.Contains("Would move", (await run.CutOverAsync("--dry-run")).Success());
        Assert.Empty(await run.Target.Groups.ListOffsetsAsync("app", Token));

        Assert.Contains("opened 4 topics", (await run.CutOverAsync()).Success());

        foreach (string topic in (string[])["t", "empty", "jobs"])
            await run.ExpectSameAsync(topic);
        Assert.Equal(4, (await run.Target.Groups.ListOffsetsAsync("app", Token)).Single().Value.Value);
        Assert.Equal(2, (await run.Target.Queues.ListOffsetsAsync("share", Token)).Single().StartOffset?.Value);
        await WriteAsync(run.Target, "t", "new", commits: true);
        Assert.Equal("1:a 2:b 6:c 8:new", await KeysAsync(run.Target, "t"));

        // Neither command touches a topic or group after its cutover.
        await run.Target.Groups.ResetAsync("app", [new(new("t", 0), null, new(9))], Token);
        Assert.Contains("Nothing was changed", (await run.CutOverAsync()).Success());
        await WriteAsync(run.Source, "t", "late");
        Expect(await run.CutOverAsync(), "'t' got 1 offset in the source after its cutover");
        (await run.CopyAsync()).Success();
        Assert.Contains("No selected topic", (await run.OnTargetAsync("migrate", "cancel", "--yes")).Success());
        Assert.Equal("1:a 2:b 6:c 8:new", await KeysAsync(run.Target, "t"));
        Assert.Equal(9, (await run.Target.Groups.ListOffsetsAsync("app", Token)).Single().Value.Value);
    }

    [Fact]
    public async Task A_cutover_changes_nothing_until_every_check_passes()
    {
        await using CopyBench run = await StartAsync(cli);
        await run.Source.ApplyAsync("topics: [{name: t, partitions: 1}, {name: other, partitions: 1}]");
        await WriteAsync(run.Source, "t", "a");
        await run.Source.Groups.ResetAsync("app", [new(new("t", 0), null, new(1))], Token);
        Expect(await run.CutOverAsync(), "'t': it is not being copied");
        (await run.CopyAsync()).Success();

        await WriteAsync(run.Source, "t", "b");
        Expect(await run.CutOverAsync("--timeout", "0"), "t-0: copied up to offset 1 of 2");
        Process copy = run.StartCopy();
        Task<CliResult> cutover = run.CutOverAsync(quietSeconds: 3);
        while (!cutover.IsCompleted)
            await WriteAsync(run.Source, "t", "more");
        Expect(await cutover, "'t' is still being written to");

        await using (Producer producer = run.Source.CreateProducer(new() { TransactionalId = "open" }))
        {
            await using var transaction = await producer.BeginTransactionAsync(Token);
            await producer.SendAsync(new() { Topic = "t", Value = "x"u8.ToArray() }, Token);
            Expect(await run.CutOverAsync("--timeout", "0"), "open transaction");
        }

        await using (var member = run.Source.CreateConsumer<string, string>(new() { GroupId = "app" }))
        {
            member.Subscribe(["t"]);
            await member.ReadAsync(Token).FirstAsync(Token);
            Expect(await run.CutOverAsync("--allow-inexact"), "group 'app': it has members in the source");
        }

        await run.Source.ApplyAsync("topics: [{name: t, partitions: 1, configs: {retention.ms: -1}}]");
        Expect(await run.CutOverAsync(), "retention.ms is '604800000' in the target, but should be '-1'");
        await ExpectRefusedAsync(() => WriteAsync(run.Target, "other", "early"));
        Assert.Empty(await run.Target.Groups.ListOffsetsAsync("app", Token));

        await run.Source.Groups.ResetAsync(
            "both", [new(new("t", 0), null, new(1)), new(new("other", 0), null, new(0))], Token);
        string[] part = ["--prefix", "t", "--keep-target-configs"];
        Expect(await run.CutOverAsync(part), "group 'both': it also has offsets in topic 'other'");
        (await run.CutOverAsync([.. part, "--skip-group", "both"])).Success();
        await run.ExpectSameAsync("t");
        await ExpectRefusedAsync(() => WriteAsync(run.Target, "other", "early"));
        Assert.False(copy.HasExited);
        Expect(await run.CutOverAsync(), "group 'both' is at offset 1 of t-0 in the source, but has none");
        await run.Target.Groups.ResetAsync("both", [new(new("t", 0), null, new(1))], Token);
        (await run.CutOverAsync()).Success();
        Assert.Equal(0, await CliFixture.WaitForExitAsync(copy));
    }

    [Fact]
    public async Task The_target_deletes_only_what_the_source_has_deleted()
    {
        await using CopyBench run = await StartAsync(cli);
        const string Expiring = "{name: NAME, partitions: 1, configs: {retention.ms: 1, segment.ms: 1}}";
        await run.Source.ApplyAsync("topics: [{name: t, partitions: 1}]");
        await run.Target.ApplyAsync(
            $"topics: [{Expiring.Replace("NAME", "t")}, {Expiring.Replace("NAME", "control")}]");
        await WriteAsync(run.Source, "t", "a b c d");
        (await run.CopyAsync()).Success();

        // Twice, so that a whole retention check has run since the copy.
        for (int end = 2; end <= 4; end += 2)
        {
            await WriteAsync(run.Target, "control", "x y");
            await UntilAsync("retention", async () =>
                await OffsetAsync(run.Target, "control", StartPosition.Earliest) >= end - 1);
        }

        await run.ExpectSameAsync("t");
        await run.Source.Admin.DeleteRecordsAsync(new("t", 0), new(2), Token);
        (await run.CopyAsync()).Success();
        Assert.Equal("2:c 3:d", await KeysAsync(run.Target, "t"));

        await run.Target.ApplyAsync("topics: [{name: t, partitions: 1, configs: {retention.ms: 604800000}}]");
        await run.Source.Admin.DeleteRecordsAsync(new("t", 0), new(3), Token);
        (await run.CutOverAsync()).Success();
        Assert.Equal("3:d", await KeysAsync(run.Target, "t"));
    }

    [Fact]
    public async Task A_source_that_has_changed_under_the_copy_is_reported()
    {
        await using CopyBench run = await StartAsync(cli);
        string[] names = ["trimmed", "recreated", "deleted", "used", "sound"];
        foreach (string name in names)
        {
            await run.From.CreateTopicAsync(name, 1, Token);
            await WriteAsync(run.Source, name, "a");
        }

        await run.To.CreateTopicAsync("used", 1, Token);
        await WriteAsync(run.Target, "used", "own");
        Expect(await run.CopyAsync(), "'used': it exists in the target, and holds other data");
        await WriteAsync(run.Target, "used", "more");
        Assert.Equal("0:own 1:more", await KeysAsync(run.Target, "used"));

        await run.Source.Admin.DeleteTopicAsync("deleted", Token);
        await run.Source.Admin.DeleteTopicAsync("recreated", Token);
        await run.From.CreateTopicAsync("recreated", 1, Token);
        foreach (string name in (string[])["trimmed", "recreated", "sound"])
            await WriteAsync(run.Source, name, "b c d");
        await run.Source.Admin.DeleteRecordsAsync(new("trimmed", 0), new(2), Token);

        Expect(
            await run.CopyAsync("--exclude", "used"), "trimmed-0: the source deleted offsets 1 to 1 before",
            "'recreated': it was deleted and created again", "'deleted': the source no longer lists it");
        await run.ExpectSameAsync("sound");
        foreach (string name in names[..3])
            Assert.Equal("0:a", await KeysAsync(run.Target, name));
        Expect(await run.CutOverAsync("--exclude", "used"), "'recreated'", "'deleted'");

        (await run.CopyAsync("--prefix", "trimmed", "--skip-deleted")).Success();
        await run.ExpectSameAsync("trimmed");
        Assert.Contains("add --yes", (await run.OnTargetAsync("migrate", "cancel")).Success());
        (await run.OnTargetAsync("migrate", "cancel", "--prefix", "deleted", "--keep-data", "--yes")).Success();
        await WriteAsync(run.Target, "deleted", "b");
        (await run.OnTargetAsync("migrate", "cancel", "--yes")).Success();
        Assert.Equal(
            ["deleted", "used"],
            (await run.Target.Admin.ListTopicsAsync(Token)).Select(at => at.Name).Intersect(names).Order());
    }

    [Fact]
    public async Task A_running_copy_reports_the_first_records_of_a_partition_if_it_has_missed_them()
    {
        await using CopyBench run = await StartAsync(cli);
        await run.Source.ApplyAsync("topics: [{name: t, partitions: 1}, {name: seen, partitions: 1}]");
        await WriteAsync(run.Source, "seen", "a");
        string report = "";
        run.StartCopy().ErrorDataReceived += (_, line) => report += line.Data;
        await run.UntilCopiedAsync("seen");

        // The copy cannot read the records of an open transaction.
        await using var producer = run.Source.CreateProducer<string, string>(new() { TransactionalId = "open" });
        await using var transaction = await producer.BeginTransactionAsync(Token);
        await producer.SendAsync("t", "a", "a", Token);
        await producer.SendAsync("t", "b", "b", Token);
        await run.Source.Admin.DeleteRecordsAsync(new("t", 0), new(1), Token);
        await transaction.CommitAsync(Token);

        await UntilAsync("the problem", () => Task.FromResult(report.Contains("t-0: the source deleted offsets 0 to")));
    }

    [Fact]
    public async Task A_tombstone_that_compaction_removed_before_the_copy_is_reported()
    {
        await using CopyBench run = await StartAsync(cli);
        await run.Source.ApplyAsync(Compacted);
        await WriteAsync(run.Source, "t", "a b c");
        (await run.CopyAsync()).Success();

        await WriteAsync(run.Source, "t", "a=1 a=2");
        await CompactAsync(keys => !keys.Contains("3:a"));
        (await run.CopyAsync()).Success();
        Assert.StartsWith("0:a 1:b 2:c 4:a ", await KeysAsync(run.Target, "t"));
        (await run.CutOverAsync("--dry-run")).Success();

        await WriteAsync(run.Source, "t", "b=");
        await CompactAsync(keys => !keys.Contains(":b"));
        Expect(await run.CopyAsync(), "the record at offset 1 of t-0 differs from the source");
        Expect(await run.CutOverAsync("--timeout", "0"), "its key check has not passed");

        (await run.OnTargetAsync("migrate", "cancel", "--yes")).Success();
        (await run.CopyAsync()).Success();
        (await run.CutOverAsync()).Success();
        Assert.DoesNotContain(":b", await KeysAsync(run.Target, "t"));

        Task CompactAsync(Predicate<string> isDone) => UntilAsync("compaction", async () =>
        {
            await WriteAsync(run.Source, "t", "roll");
            return isDone(await KeysAsync(run.Source, "t"));
        });
    }

    // The target gets the records that a source would have had before its truncation.
    [Theory]
    [InlineData("a b roll", "a=lost b roll")]
    [InlineData("a roll roll", "a a=lost roll")]
    [InlineData("a roll roll", "a a= roll")]
    public async Task A_truncation_that_compaction_has_hidden_is_reported(string kept, string lost)
    {
        await using CopyBench run = await StartAsync(cli);
        DateTimeOffset time = DateTimeOffset.UtcNow;
        await run.Source.ApplyAsync(Compacted);
        (await run.CopyAsync()).Success();
        await run.AppendToCopyAsync("t", lost, time);
        await WriteAsync(run.Source, "t", kept, time: time);
        await UntilAsync("compaction", async () =>
        {
            await WriteAsync(run.Source, "t", "roll");
            return !(await KeysAsync(run.Source, "t")).Contains(" 2:");
        });

        Expect(await run.CopyAsync(), "the record at offset 0 of t-0 differs");
    }

    [Fact]
    public async Task The_leader_appends_only_valid_batches_at_the_end_of_its_log()
    {
        await using CopyBench run = await StartAsync(cli);
        await run.From.CreateTopicAsync("t", 1, Token);
        (await run.CopyAsync()).Success();
        using RecordBatchBuilder builder = new();
        builder.Append(1, [(byte)'k'], [1]);
        byte[] batch = builder.Build().ToArray(), later = [.. batch];
        RecordBatchStamp.Stamp(later, new(2), default);

        Assert.Equal(ErrorCode.OffsetOutOfRange, await run.AppendToCopyAsync("t", later));
        Assert.Equal(ErrorCode.CorruptMessage, await run.AppendToCopyAsync("t", batch[..^1]));
        Assert.Equal(ErrorCode.CorruptMessage, await run.AppendToCopyAsync("t", [.. batch[..^1], 9]));
        Assert.Equal(
            ErrorCode.InvalidRecord,
            await run.AppendToCopyAsync("t", new TransactionMarker(true, 0).ToBatch(new(1), 0, 1)));
        Assert.Equal(ErrorCode.OffsetOutOfRange, await run.AppendToCopyAsync("t", [.. batch, .. batch]));
        Assert.Equal("0:k", await KeysAsync(run.Target, "t"));
    }

    [Fact]
    public async Task A_protected_queue_is_cut_over_with_its_finished_jobs_and_its_bindings()
    {
        await using CopyBench run = await StartAsync(cli);
        const string Bindings = "exchanges: [{name: x}]\nbindings: [{source: x, topic: t}]";
        await run.Source.ApplyAsync($"topics: [{{name: t}}]\nqueues: [{{name: jobs, partitions: 1}}]\n{Bindings}");
        await WriteAsync(run.Source, "jobs", "a b c");
        await run.Source.Queues.ResetAsync("jobs", [new(new("jobs", 0), null, new(2))], Token);
        (await run.CopyAsync()).Success();
        await run.Target.ApplyAsync("protections: [{name: jobs}]");

        Expect(await run.CutOverAsync(), "it is missing from the target");
        await run.Target.ApplyAsync(Bindings);
        (await run.CutOverAsync()).Success();

        Assert.Equal(2, (await run.Target.Queues.ListOffsetsAsync("jobs", Token)).Single().StartOffset?.Value);
        await ExpectRefusedAsync(
            () => run.Target.Queues.ResetAsync("jobs", [new(new("jobs", 0), null, new(3))], Token));
    }

    [Theory]
    [InlineData("groups: [{name: workers, configs: {share.auto.offset.reset: earliest}}]", "group 'workers'")]
    [InlineData("protections: [{name: p.t}]", "'p.t'")]
    [InlineData("exchanges: [{name: p.x}]", "'p.x'")]
    public async Task A_cutover_waits_for_the_rules_that_a_copy_does_not_create(string setup, string name)
    {
        await using CopyBench run = await StartAsync(cli);
        await run.Source.ApplyAsync($"topics: [{{name: p.t, partitions: 1}}]\n{setup}");
        await WriteAsync(run.Source, "p.t", "a");
        await run.Source.Queues.ResetAsync("workers", [new(new("p.t", 0), null, new(0))], Token);
        (await run.CopyAsync()).Success();

        Expect(await run.CutOverAsync("--prefix", "p."), name, "missing from the target");

        await run.Target.ApplyAsync(setup);
        (await run.CutOverAsync("--prefix", "p.")).Success();
    }

    [Theory]
    [InlineData("groups: [{name: workers, configs: {share.record.ttl.ms: 1000}}]", "group 'workers' has configs only")]
    [InlineData("policies: [{name: short, pattern: q, definition: {message-ttl: 1000}}]", "'short' is only in")]
    public async Task A_cutover_refuses_a_rule_that_only_the_target_has(string setup, string problem)
    {
        await using CopyBench run = await StartAsync(cli);
        await run.Source.ApplyAsync("topics: [{name: t, partitions: 1}]\ndeclaredQueues: [{name: q}]");
        await run.Target.ApplyAsync($"declaredQueues: [{{name: q}}]\n{setup}");
        await run.Source.Queues.ResetAsync("workers", [new(new("t", 0), null, new(0))], Token);
        (await run.CopyAsync("--exclude", "q")).Success();

        Expect(await run.CutOverAsync("--exclude", "q"), problem);

        (await run.CutOverAsync("--exclude", "q", "--keep-target-configs")).Success();
    }

    [Fact]
    public async Task A_share_group_gets_all_records_of_a_partition_in_which_it_has_no_offset()
    {
        await using CopyBench run = await StartAsync(cli);
        await run.Source.ApplyAsync("topics: [{name: t, partitions: 2}]");
        await run.Source.Queues.ResetAsync("workers", [new(new("t", 1), null, new(0))], Token);
        await WriteAsync(run.Source, "t", "a b");
        (await run.CopyAsync()).Success();

        (await run.CutOverAsync()).Success();

        Assert.Equal(
            [0, 0], (await run.Target.Queues.ListOffsetsAsync("workers", Token)).Select(at => at.StartOffset?.Value));
    }

    [Theory]
    [InlineData("protections: [{name: p., prefixed: true}]", "protection of 'p.*'")]
    [InlineData("policies: [{name: keep, pattern: q, definition: {max-length: 9}}]", "policy 'keep'")]
    public async Task A_cutover_of_a_prefix_needs_the_wider_rules_that_cover_it(string setup, string problem)
    {
        await using CopyBench run = await StartAsync(cli);
        await run.Source.ApplyAsync($"topics: [{{name: p.eu.t}}]\ndeclaredQueues: [{{name: p.eu.q}}]\n{setup}");
        (await run.CopyAsync("--prefix", "p.eu.", "--exclude", "p.eu.q")).Success();

        Expect(await run.CutOverAsync("--prefix", "p.eu.", "--exclude", "p.eu.q"), problem);
    }

    [Theory]
    [InlineData("group.share.delivery.count.limit", "would give up jobs earlier")]
    [InlineData("log.retention.extension.ms", "would delete records earlier")]
    public async Task A_cutover_refuses_a_broker_setting_that_keeps_less(string key, string problem)
    {
        TestClusterOptions lenient = new() { Brokers = 1, Settings = { [key] = "9" } };
        await using CopyBench run =
            new(cli, await TestCluster.StartAsync(lenient, Token), await TestCluster.StartAsync(1, Token));
        await run.Source.ApplyAsync("topics: [{name: t, partitions: 1}]");
        await run.Source.Queues.ResetAsync("workers", [new(new("t", 0), null, new(0))], Token);
        (await run.CopyAsync()).Success();

        Expect(await run.CutOverAsync(), problem);
    }

    [Fact]
    public async Task A_cutover_refuses_an_offset_that_only_the_target_has()
    {
        await using CopyBench run = await StartAsync(cli);
        await run.Source.ApplyAsync("topics: [{name: t, partitions: 2}]");
        await run.Source.Groups.ResetAsync("app", [new(new("t", 0), null, new(0))], Token);
        (await run.CopyAsync()).Success();
        await run.Target.Groups.ResetAsync("app", [new(new("t", 1), null, new(0))], Token);

        Expect(await run.CutOverAsync("--rewind"), "t-1: only the target has an offset");
    }

    [Fact]
    public async Task Of_a_cancellation_and_a_cutover_only_the_first_takes_effect()
    {
        await using CopyBench run = await StartAsync(cli);
        await run.Source.ApplyAsync("topics: [{name: t, partitions: 1}]");
        (await run.CopyAsync()).Success();
        CopyRequests requests = new(run.Target, Token);
        CopyState[] listed = [.. (await requests.ListAsync()).Values];

        Assert.Empty(await requests.ChangeAsync(CopyAction.Abandon, listed));
        Expect(await run.CutOverAsync(), "being cancelled");

        Assert.Empty(await requests.ChangeAsync(CopyAction.Resume, listed));
        (await run.CutOverAsync()).Success();
        Assert.Equal("it is already cut over", (await requests.ChangeAsync(CopyAction.Abandon, listed))["t"]);
    }

    [Fact]
    public async Task The_empty_dead_letter_topic_of_a_queue_in_use_is_not_claimed()
    {
        await using CopyBench run = await StartAsync(cli);
        foreach (BrokerClient client in (BrokerClient[])[run.Source, run.Target])
            await client.ApplyAsync("queues: [{name: live, partitions: 1}]");
        await WriteAsync(run.Target, "live", "a");

        Expect(await run.CopyAsync("--exclude", "live"), "'live.dlq': it takes the dead letters of a queue");

        await WriteAsync(run.Target, "live.dlq", "dead");
    }

    [Fact]
    public async Task A_copy_stops_at_a_team_limit()
    {
        await using CopyBench run = await StartAsync(cli);
        await run.From.CreateTopicAsync("red.t", 1, Token);
        await run.Target.ApplyAsync("teams: [{prefix: red., maxBytes: 1000}]");
        await WriteAsync(run.Source, "red.t", $"a={new string('x', 2000)} b");

        Expect(await run.CopyAsync(), "Team 'red.' stores");

        Assert.DoesNotContain(":b", await KeysAsync(run.Target, "red.t"));
    }

    [Fact]
    public async Task A_copy_follows_new_partitions_through_kills_and_a_second_copy()
    {
        await using CopyBench run = await StartAsync(cli, brokers: 3);
        await run.From.CreateTopicAsync("t", 1, Token);
        using CancellationTokenSource stop = new();
        Task writing = Task.Run(
            async () =>
            {
                for (int i = 0; !stop.IsCancellationRequested; i++)
                    await WriteAsync(run.Source, "t", $"a{i} b{i} c{i}");
            },
            Token);
        Process first = run.StartCopy();
        await ProgressAsync();

        foreach (TestCluster cluster in (TestCluster[])[run.From, run.To])
        {
            TestBroker killed = await cluster.KillLeaderAsync("t", 0, Token);
            await ProgressAsync();
            await killed.RestartAsync(Token);
        }

        Process second = run.StartCopy();
        Assert.Equal(3, await CliFixture.WaitForExitAsync(first));
        Assert.Contains("another run of the copy has taken it over", await first.StandardOutput.ReadToEndAsync(Token));
        await ProgressAsync();
        second.Kill();
        Process third = run.StartCopy();
        await ProgressAsync();
        await run.From.CreateTopicAsync("new", 1, Token);
        await run.Source.Admin.AddPartitionsAsync("t", 2, Token);
        await run.UntilCopiedAsync("new");
        await run.UntilCopiedAsync("t", 1);
        await stop.CancelAsync();
        await writing;

        (await run.CutOverAsync()).Success();

        await run.ExpectSameAsync("t", partitions: 2);
        Assert.Equal(0, await CliFixture.WaitForExitAsync(third));

        async Task ProgressAsync()
        {
            long end = await OffsetAsync(run.Source, "t", StartPosition.Latest);
            await UntilAsync("the copy's progress", async () =>
                (await run.Target.Admin.ListTopicsAsync(Token)).Any(each => each.Name == "t")
                && await OffsetAsync(run.Target, "t", StartPosition.Latest) > end + 10);
        }
    }

    private static void Expect(CliResult result, params string[] problems)
    {
        Assert.True(
            result.Code == 3 && problems.All(result.Output.Contains), $"{result.Code}: {result.Output}{result.Error}");
    }

    private static async Task ExpectRefusedAsync(Func<Task> change) =>
        Assert.Equal(ErrorCode.PolicyViolation, (await Assert.ThrowsAsync<RequestException>(change)).Code);
}
