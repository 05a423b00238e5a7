using Broker.Chaos.Clusters;
using Broker.Chaos.Programs;
using Broker.Chaos.Programs.Inputs;
using Broker.Chaos.Programs.Outputs;
using Broker.Chaos.Scenarios;
using Xunit;

namespace Broker.Chaos.Tests.Programs;

/// <summary><c>--results</c>, <c>--expected</c> and <c>--feed</c> with real commands, but without brokers.</summary>
public sealed class UserCommandTests : IDisposable
{
    private const string Print = "cat \"$IDS\"";

    private readonly string _folder = Directory.CreateTempSubdirectory("chaos-user-command-").FullName;
    private readonly RecordLedger _ledger = new(partitions: 1);
    private readonly RecordIds _ids = new("json:id", null);
    private long _now;

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    private string IdFile => Path.Combine(_folder, "ids");

    private string Findings => string.Join(", ", new RecordAudit(_ledger, [], new()).Checks
        .Where(check => check is { Count: > 0, Allowed: null }).Select(check => $"{check.Count} {check.Name}"));

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Theory]
    [InlineData("3\n1\n2", "")]
    [InlineData(" order_id \n----------\n  1\n  2\n  3\n(3 rows)\n\n", "")]
    [InlineData("+----+\n| id |\n+----+\n|  1 |\n|  2 |\n|  3 |\n+----+\n", "")]
    [InlineData("\uFEFF\"id\"\r\n\"order-1\"\r\n\"order-2\"\r\n\"order-3\"\r\n", "")]
    [InlineData("{\"id\": 1, \"total\": 7}\n{\"id\": 2}\n{\"id\": 3}\n", "")]
    [InlineData("1\n3\n", "1 record-lost")]
    [InlineData("1\n2\n3\n2\n", "1 record-duplicated")]
    [InlineData("1\n", "2 record-unprocessed")]
    [InlineData("1\n2\n3\n4\n", "1 record-unexpected")]
    public async Task The_latest_results_decide_in_any_order(string printed, string findings)
    {
        Feed(3);
        using CommandResults results = new(_ledger, Tick, Command(Print), _ids);

        foreach (string output in new[] { "1\n1\n2\n9\n", printed, printed })
            Assert.True(await QueryAsync(results.Query, output));

        Assert.Equal(findings, Findings);
        Assert.Equal(_ledger.Records.Count(record => record.IsMissing), _ledger.Missing);
    }

    [Theory]
    [InlineData("")]
    [InlineData("1|20\n")]
    [InlineData("ERROR 2 connection refused\n")]
    public async Task Unusable_output_is_an_error_of_the_command_and_no_loss(string printed)
    {
        Feed(2);
        using CommandResults results = new(_ledger, Tick, Command(Print), _ids);
        await QueryAsync(results.Query, "1\n2\n");

        Assert.False(await QueryAsync(results.Query, printed));
        Assert.Equal("", Findings);
    }

    [Fact]
    public async Task The_results_of_an_earlier_run_are_refused()
    {
        using CommandResults results = new(_ledger, Tick, Command("echo 1"), _ids);

        await Assert.ThrowsAsync<ClusterException>(() => results.RequireEmptyAsync(Token));
    }

    [Theory]
    [InlineData("echo 1; echo no table >&2; exit 3", 600, "no table")]
    [InlineData("no-such-program", 600, "code 127")]
    [InlineData("sleep 600", 0, "did not exit within")]
    [InlineData("test -e \"$IDS\" || { touch \"$IDS\"; exit 1; }", 600, null)]
    public async Task A_command_that_hangs_or_keeps_failing_is_given_up(string script, int timeout, string? failure)
    {
        UserCommand command = Command(script, timeout);
        using IdQuery query = new(command, Tick, (_, _) => null) { Interval = TimeSpan.Zero };

        await query.RequireAsync(Token);

        Assert.Contains(failure ?? "succeeded", command.Failure ?? "succeeded", StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("cat", 3, false)]
    [InlineData("cat; exit 1", 0, false)]
    [InlineData("while read -r id; do test ${id} != 2; done", 0, false)]
    [InlineData("read -r first", 0, true)]
    public async Task A_feed_acknowledges_only_by_reading_all_and_succeeding(string script, int required, bool fails)
    {
        UserCommand command = Command(script);
        PipedSource source = new(_ledger, Tick, command, _ids, TimeSpan.FromSeconds(1), throttles: false);

        await source.SendToAllAsync(isWarmUp: false, 3, Token);

        Assert.Equal((required, fails), (_ledger.Missing, command.Failure is not null));
    }

    [Theory]
    [InlineData("b-1", "a-1", "")]
    [InlineData("b-1", "a-1 late", "")]
    [InlineData("b-1", "", "1 record-lost")]
    [InlineData("a-1 b-1", "a-1", "1 record-duplicated")]
    [InlineData("a-1 rolled-back", "b-1", "1 record-unexpected")]
    public async Task An_outbox_may_publish_before_or_after_an_id_is_listed(string early, string late, string findings)
    {
        using ExpectedRecords expected = new(_ledger, Tick, Command(Print));
        await QueryAsync(expected.Query, "old\n");

        Publish(early);
        await File.AppendAllTextAsync(IdFile, "a-1\nb-1\n", Token);
        await expected.SendToAllAsync(isWarmUp: false, 1, Token);
        Publish(late);
        await File.AppendAllTextAsync(IdFile, "late\n", Token);
        await expected.FinishAsync(Token);

        Assert.Equal(findings, Findings);

        void Publish(string ids) =>
            Array.ForEach(ids.Split(' ', StringSplitOptions.RemoveEmptyEntries), id => expected.Receive(id, Tick()));
    }

    [Fact]
    public async Task Only_the_rows_from_before_the_programs_start_need_no_result()
    {
        using ExpectedRecords expected = new(_ledger, Tick, Command(Print));
        await File.WriteAllTextAsync(IdFile, "old\n", Token);
        await expected.ListEarlierAsync(Token);
        await File.AppendAllTextAsync(IdFile, "first\nsecond\n", Token);
        await expected.SendToAllAsync(isWarmUp: true, 1, Token);

        expected.Receive("second", Tick());

        Assert.Equal("1 record-lost", Findings);
    }

    [Fact]
    public async Task A_published_row_must_still_exist_at_the_end()
    {
        using ExpectedRecords expected = new(_ledger, Tick, Command(Print));
        await QueryAsync(expected.Query, "a-1\nb-1\n");
        expected.Receive("a-1", Tick());
        await File.WriteAllTextAsync(IdFile, "b-1\n", Token);

        await expected.FinishAsync(Token);

        Assert.Equal(["'a-1' was published, but --expected no longer prints it"], _ledger.UnexpectedExamples);
    }

    [Theory]
    [InlineData("", "echo order-{id}", 0, "")]
    [InlineData("", "test {id} = 1000002 || echo order-{id}", 1, "for 1000002, which")]
    [InlineData("", "test {id} != 1000002; echo order-{id}", 0, "")]
    [InlineData("1000002\n", "test {id} = 3000002 || echo {id}", 1, "for 3000002, which")]
    [InlineData("7\n", "echo $(({id} - 2000000))", 0, "")]
    [InlineData("7\n", "test {id} = 2000002 || echo $(({id} - 2000000))", 1, "prints only 2 new ids")]
    public async Task Each_confirmed_request_needs_a_row(string earlier, string save, int lost, string detail)
    {
        using ExpectedRecords rows = new(_ledger, Tick, Command(Print));
        await File.WriteAllTextAsync(IdFile, earlier, Token);
        UserCommand feed = Command($"exec >>\"$IDS\"; {save}");
        FedRequests requests = new(rows, _ids, new(), (ledger, offset) =>
            new SenderSource(ledger, Tick, null!, throttles: false, () => new CommandSender(feed, offset)));

        await requests.SendToAllAsync(isWarmUp: false, 3, Token);

        Assert.Equal(lost, requests.Check.Count);
        Assert.Contains(detail, string.Concat(requests.Check.Details), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("nothing", true)]
    [InlineData("loss", false)]
    [InlineData("late-start", false)]
    [InlineData("dead-letters", false)]
    public async Task A_request_without_a_row_may_be_allowed(string allowed, bool fails)
    {
        using ExpectedRecords rows = new(_ledger, Tick, Command("true"));
        Objectives limits = new()
        {
            MaxLost = allowed == "loss" ? Objectives.Any : 0,
            AllowsLateStart = allowed == "late-start",
            AllowsDeadLetters = allowed == "dead-letters",
        };
        FedRequests requests = new(rows, _ids, limits, (ledger, _) =>
            new SenderSource(ledger, Tick, null!, throttles: false, () => new CommandSender(Command("true"))));

        await requests.SendToAllAsync(isWarmUp: true, 1, Token);
        requests.DeadLetter(1_000_001, Tick());

        Assert.Equal(fails, requests.Check is { Count: > 0, Allowed: null });
    }

    [Theory]
    [InlineData("true", 600, null)]
    [InlineData("echo no such unit; exit 5", 600, "(?s)code 5, so the dependency may still be stopped.*no such unit")]
    [InlineData("sleep 600", 0, "did not exit within")]
    public async Task A_dependency_that_does_not_start_is_a_failure_of_the_run(string start, int timeout, string? error)
    {
        Dependency dependency = new(("true", start), _folder, TimeSpan.FromSeconds(timeout));

        Assert.Equal(error is null, await dependency.StartAsync());
        Assert.Matches(error ?? "^$", dependency.Failure ?? "");
    }

    [Fact]
    public void A_dead_letter_is_no_loss()
    {
        Feed(3);

        _ledger.Recount([1, 3], Tick());
        _ledger.DeadLetter(2, 0);

        Assert.Equal(("1 record-dead-lettered", 0), (Findings, _ledger.Missing));
    }

    [Fact]
    public async Task Failed_runs_are_remembered_after_a_recovery()
    {
        UserCommand command = Command("test {id} = 3 || { echo refused {id} >&2; exit 7; }");

        foreach (long id in (long[])[1, 2, 3])
            await command.RunAsync(Token, id);

        Assert.Matches("^--results failed in 2 of 3 runs; .* code 7; .* refused 2$", command.Runs.Describe());
    }

    private long Tick() => Interlocked.Increment(ref _now);

    private void Feed(int count)
    {
        while (_ledger.Fed < count)
            _ledger.Acknowledge(_ledger.Send(0, Tick(), isWarmUp: false));
    }

    private UserCommand Command(string script, int timeout = 600) =>
        new("--results", script, _folder, TimeSpan.FromSeconds(timeout)) { Variables = { ["IDS"] = IdFile } };

    private async Task<bool> QueryAsync(IdQuery query, string output)
    {
        await File.WriteAllTextAsync(IdFile, output, Token);
        return await query.TryAsync(Token);
    }
}
