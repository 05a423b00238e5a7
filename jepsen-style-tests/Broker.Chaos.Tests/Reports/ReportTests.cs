using System.Text.Json;
using System.Xml.Linq;
using Broker.Chaos.Checkers;
using Broker.Chaos.Faults;
using Broker.Chaos.Histories;
using Broker.Chaos.Reports;
using Broker.Chaos.Tests.Stories;
using Xunit;

namespace Broker.Chaos.Tests.Reports;

/// <summary>A run passes only with evidence: of its faults' effects, and for each checker.</summary>
public sealed class ReportTests : IDisposable
{
    private static readonly RunFacts Facts = new() { Faults = ["stop"], RequiresEffects = true };

    private readonly string _folder = Directory.CreateTempSubdirectory("verdict-").FullName;
    private readonly Story _story = new();
    private int _values;

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Fact]
    public void A_fault_without_effect_is_inconclusive_in_every_format()
    {
        Inject("broker 2 (leads a-0)", () => Send(0.001));

        Report report = Check(Facts);
        ReportFolder.Write(_folder, report);

        Assert.Equal(2, report.ExitCode);
        Assert.Matches("(?s)'stop' was injected once.*\nInconclusive: ", SummaryOf(report));
        JsonElement json = JsonSerializer.Deserialize<JsonElement>(Read(ReportFolder.VerdictName));
        Assert.Equal("inconclusive", json.GetProperty("verdict").GetString());
        Assert.False(json.GetProperty("valid").GetBoolean());
        XElement junit = XElement.Parse(Read(ReportFolder.JUnitName));
        Assert.Equal("fault-without-effect", junit.Descendants("error").Single().Attribute("type")!.Value);
        Assert.Empty(junit.Descendants("failure"));
        Assert.Contains("<h1>Inconclusive</h1>", Read(ReportFolder.PageName), StringComparison.Ordinal);
        Assert.Equal(2, Report.Of(ReportFolder.ReadFacts(_folder), report.History).ExitCode);
    }

    [Theory]
    [InlineData(Functions.Failover, "2", "leadership moved from broker 2")]
    [InlineData(Functions.LeftIsr, "2", "broker 2 left an ISR")]
    [InlineData(Functions.Stopped, "2", "broker 2 exited")]
    [InlineData(Functions.Effect + "stop", "3 responses were lost", "3 responses were lost")]
    [InlineData(Functions.Failover, "3", null)]
    [InlineData(Functions.Effect + "other", "3 responses were lost", null)]
    public void Only_an_observation_of_its_own_target_proves_a_fault(string function, string text, string? effect)
    {
        Inject("brokers 1, 2 (a majority of 3)", () => _story.Tells(function, new Told(text)));

        Report report = Check(Facts);

        Assert.Equal(effect, report.Faults.Single().Effects.SingleOrDefault());
        Assert.Equal(effect is null ? Outcome.Inconclusive : Outcome.Passed, report.Verdict.Outcome);
    }

    [Theory]
    [InlineData(1, 0)]
    [InlineData(10, 2)]
    public void A_change_that_is_polled_just_after_the_fault_counts(double seconds, int code)
    {
        Inject("broker 2 (any)", () => { });
        _story.Wait(seconds).Tells(Functions.Failover, new Told("2"));

        Assert.Equal(code, Check(Facts).ExitCode);
    }

    [Theory]
    [InlineData(0.001, 0.01, null)]
    [InlineData(0.001, 0.1, "the median write took")]
    [InlineData(0.001, 3, "writes paused")]
    [InlineData(2, 3, null)]
    public void Slow_writes_prove_a_fault_unless_they_are_usual(double usual, double during, string? effect)
    {
        Send(usual);
        Inject("no broker", () => Send(during));

        Assert.Equal(effect, Check(Facts).Faults[0].Effects.SingleOrDefault()?[..(effect?.Length ?? 0)]);
    }

    [Fact]
    public void Failed_writes_do_not_prove_one_of_two_concurrent_faults()
    {
        Inject("no broker", () => _story.Does(5, OperationType.Info, Functions.Send, Story.To(1, 1)));
        Inject("no broker", () => _story.Tells(Functions.Start + "other", new Told("no broker"))
            .Does(6, OperationType.Info, Functions.Send, Story.To(1, 2))
            .Tells(Functions.Stop + "other", new Told("")));

        Assert.Equal([1, 0, 0], Check(Facts).Faults.Select(fault => fault.Effects.Length));
    }

    [Fact]
    public void Writes_that_also_fail_without_a_fault_do_not_prove_it()
    {
        _story.Does(5, OperationType.Info, Functions.Send, Story.To(1, 1)).Wait(0.1);
        Inject("no broker", () => _story.Does(6, OperationType.Info, Functions.Send, Story.To(2, 1)));

        Assert.Empty(Check(Facts).Faults[0].Effects);
    }

    [Theory]
    [InlineData(true, 1)]
    [InlineData(false, 0)]
    public void The_coverage_shows_whether_a_fault_left_a_majority(bool hasMajority, int times)
    {
        Inject("broker 2 (any)", () =>
        {
            if (!hasMajority)
                _story.Tells(Functions.MajorityLost, new Told(""));
            _story.Wait(1).Tells(Functions.Stopped, new Told("2"));
        });

        Assert.Equal(times, Check(Facts).Exercises.Single(each => each.Name == "fault with a healthy majority").Times);
    }

    [Fact]
    public void A_fault_that_found_nothing_to_corrupt_is_not_proven_by_its_restart()
    {
        Inject("broker 2 (any)", () => _story.Tells(Functions.Stopped, new Told("2"))
            .Tells("stop", new Told(Fault.NoEffect)));

        Assert.Equal(Outcome.Inconclusive, Check(Facts).Verdict.Outcome);
    }

    [Theory]
    [InlineData("2", 0)]
    [InlineData("3", 2)]
    public void Failed_writes_do_not_prove_a_command_that_stopped_another_broker(string stopped, int code)
    {
        Inject("broker 2 (any)", () => _story.Tells(Functions.LeftIsr, new Told(stopped))
            .Does(5, OperationType.Info, Functions.Send, Story.To(1, 1)));

        Assert.Equal(code, Check(Facts with { CommandFaults = ["stop"] }).ExitCode);
    }

    [Theory]
    [InlineData(false, "", 0)]
    [InlineData(true, "", 2)]
    [InlineData(true, Functions.CutShort, 0)]
    public void A_command_must_take_effect_on_each_broker(bool isCommand, string end, int code)
    {
        Inject("broker 1 (any)", () => _story.Tells(Functions.Failover, new Told("1")));
        Inject("broker 2 (any)", () => { }, end);

        Assert.Equal(code, Check(Facts with { CommandFaults = isCommand ? ["stop"] : [] }).ExitCode);
    }

    [Theory]
    [InlineData("1", 2)]
    [InlineData("1 2", 0)]
    public void A_command_with_several_targets_must_take_effect_on_each(string affected, int code)
    {
        Inject(
            "brokers 1, 2 (all)",
            () => Array.ForEach(affected.Split(' '), id => _story.Tells(Functions.Failover, new Told(id))));

        Assert.Equal(code, Check(Facts with { CommandFaults = ["stop"] }).ExitCode);
    }

    [Fact]
    public void A_run_that_ended_before_its_first_fault_is_inconclusive() =>
        Assert.Equal("no-fault", Check(Facts).Verdict.Failures.Single(finding => finding.IsError).Name);

    [Fact]
    public void An_anomaly_outranks_a_fault_without_effect()
    {
        Inject("broker 2 (any)", () => _story.Sends(7, 1, 1, 0));

        Report report = Check(Facts);

        Assert.Equal(1, report.ExitCode);
        Assert.Equal("One anomaly", Text.Verdict(report.Verdict));
    }

    [Theory]
    [InlineData(false, false, 0)]
    [InlineData(true, false, 2)]
    [InlineData(true, true, 0)]
    public void A_run_without_a_failover_says_so(bool isRequired, bool hasFailover, int code)
    {
        if (hasFailover)
            _story.Tells(Functions.Failover, new Told("1"));

        Report report = Check(Facts with { Faults = [], IsDeployed = true, RequiresFailover = isRequired });

        Assert.Equal(code, report.ExitCode);
        Assert.Equal(!hasFailover, SummaryOf(report).Contains("No failover was observed", StringComparison.Ordinal));
        Assert.Equal(!hasFailover, SummaryOf(report).Contains("--require-failover", StringComparison.Ordinal));
    }

    [Fact]
    public void Checkers_without_evidence_are_skipped()
    {
        Report report = Check(Facts with { Faults = [] });
        ReportFolder.Write(_folder, report);

        string[] passed =
        [
            "lost-write", "unseen", "duplicate", "inconsistent-offsets", "garbage-read", "corrupt-record", "poll-skip",
            "nonmonotonic-poll", "nonmonotonic-send", "int-poll-skip", "int-nonmonotonic-poll", "G0-realtime",
            "consumer-stuck", "no-progress", "writes-stopped",
        ];
        Assert.Equal(passed, report.Verdict.Checked);
        XElement[] cases = [.. XElement.Parse(Read(ReportFolder.JUnitName)).Descendants("testcase")];
        Assert.Equal(Judge.Checkers(Promises.Default).Length, cases.Length);
        Assert.Equal(passed, cases.Where(each => each.IsEmpty).Select(each => each.Attribute("name")!.Value));
    }

    [Theory]
    [InlineData(5, true, true)]
    [InlineData(5, false, false)]
    [InlineData(60, true, false)]
    public void Writes_that_keep_failing_beside_a_healthy_majority_fail_the_run(
        double pause, bool hasMajority, bool fails)
    {
        if (!hasMajority)
            _story.Tells(Functions.MajorityLost, new Told(""));
        for (int attempt = 0; attempt < 20; attempt++)
            _story.Does(10 + attempt, OperationType.Info, Functions.Send, Story.To(0, 100 + attempt)).Wait(pause);

        Report report = Check(new RunFacts { Promises = new() { Recovery = TimeSpan.FromSeconds(30) } });

        Assert.Equal(fails ? ["stalled-operation"] : [], report.Verdict.Failures.Select(finding => finding.Name));
    }

    [Fact]
    public void The_latency_chart_has_a_line_at_a_low_rate()
    {
        for (int write = 0; write < 40; write++)
            Send(0.005).Wait(1.5);

        ReportFolder.Write(_folder, Check(new RunFacts()));

        Assert.Matches("""<path class="line median" d="M([\d. ]+L){11}""", Read(ReportFolder.PageName));
    }

    private static string SummaryOf(Report report)
    {
        using StringWriter text = new();
        Summary.Write(text, report);
        return text.ToString();
    }

    private string Read(string file) => File.ReadAllText(Path.Combine(_folder, file));

    private Story Send(double seconds)
    {
        int value = _values++;
        return _story.Record(0, OperationType.Invoke, Functions.Send, new Steps([Story.To(0, value)]))
            .Wait(seconds)
            .Record(0, OperationType.Ok, Functions.Send, new Steps([Story.To(0, value, value)]));
    }

    private void Inject(string target, Action meanwhile, string end = "")
    {
        _story.Tells(Functions.Start + "stop", new Told(target));
        meanwhile();
        _story.Tells(Functions.Stop + "stop", new Told(end));
    }

    /// <summary>Ends the run with a write and the final reads.</summary>
    private Report Check(RunFacts facts)
    {
        Send(0.001).ReadsAll(1, 0, [.. Enumerable.Range(0, _values).Select(value => Story.At(value, value))]);
        return Report.Of(facts, _story.ToHistory());
    }
}
