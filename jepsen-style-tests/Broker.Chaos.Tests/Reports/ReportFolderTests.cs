using System.Text.Json;
using System.Text.RegularExpressions;
using System.Xml.Linq;
using Broker.Chaos.Checkers;
using Broker.Chaos.Histories;
using Broker.Chaos.Reports;
using Broker.Chaos.Tests.Models;
using Broker.Chaos.Tests.Stories;
using Xunit;

namespace Broker.Chaos.Tests.Reports;

public sealed class ReportFolderTests : IDisposable
{
    private static readonly RunFacts Facts = new()
    {
        Workload = "queue",
        Faults = ["kill"],
        Nodes = 3,
        Client = "native",
        Seed = 17,
        Command = "scripts/chaos --workload queue --seed 17",
        Promises = new Promises(TimeSpan.FromSeconds(20)),
    };

    private readonly string _folder = Directory.CreateTempSubdirectory("report-").FullName;

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Fact]
    public void A_failure_comes_with_the_operations_that_prove_it()
    {
        Story story = new Story().Sends(0, 3, 4711, 0).Sends(0, 3, 4712, 1).Polls(1, 3, Story.At(1, 4712));

        string page = Write(story.ToHistory());

        Assert.Contains("2 anomalies", page, StringComparison.Ordinal);
        Assert.Contains("id=\"lost-write\"", page, StringComparison.Ordinal);
        Assert.Contains("[[:send 3 [0 4711]]]", page, StringComparison.Ordinal);
        Assert.Contains(Facts.Command!, page, StringComparison.Ordinal);
        Assert.False(ReadVerdict().GetProperty("valid").GetBoolean());
    }

    [Fact]
    public void The_page_opens_without_a_network_and_its_picture_is_sound()
    {
        Directory.CreateDirectory(Path.Combine(_folder, ReportFolder.Brokers));
        File.WriteAllText(Path.Combine(_folder, ReportFolder.Brokers, "broker-1.log"), "");

        string page = Write(ModelRun.Play(seed: 1).History);

        Assert.True(ReadVerdict().GetProperty("valid").GetBoolean());
        Assert.DoesNotContain("http", page, StringComparison.Ordinal);
        Assert.DoesNotContain("NaN", page, StringComparison.Ordinal);
        Assert.NotEmpty(XElement.Parse(Regex.Match(page, "<svg.*</svg>", RegexOptions.Singleline).Value).Elements());
        Assert.All(
            Regex.Matches(page, "href=\"([^#\"]+)\"").Select(link => link.Groups[1].Value),
            link => Assert.True(File.Exists(Path.Combine(_folder, link)), link));
    }

    [Fact]
    public void What_is_known_of_a_run_is_read_back()
    {
        Write(new History([]));

        RunFacts read = ReportFolder.ReadFacts(_folder);

        Assert.Equal(Facts with { Faults = read.Faults }, read);
        Assert.Equal(Facts.Faults, read.Faults);
    }

    [Fact]
    public void Unavailability_belongs_to_the_fault_in_which_it_was()
    {
        History history = new Story()
            .Tells(Functions.Start + "kill", new Told("broker 2"))
            .Record(0, OperationType.Invoke, Functions.Send, new Steps([Story.To(0, 1)]))
            .Wait(2)
            .Record(0, OperationType.Ok, Functions.Send, new Steps([Story.To(0, 1, 0)]))
            .Tells(Functions.Stop + "kill", new Told(""))
            .Wait(1)
            .Tells(Functions.Start + "pause", new Told("broker 1"))
            .Sends(0, 0, 2, 1)
            .ToHistory();

        var windows = FaultWindows.Of(history);

        Assert.Equal(["kill", "pause"], windows.Select(window => window.Name));
        Assert.Equal(2, windows[0].LongestOutage.TotalSeconds, 0.01);
        Assert.Equal(0.001, windows[1].LongestOutage.TotalSeconds, 0.01);
        Assert.Equal(history.Operations[^1].Time, windows[1].To);
    }

    [Fact]
    public void Time_without_a_majority_is_not_part_of_the_failover()
    {
        History history = new Story()
            .Tells(Functions.Start + "kill", new Told("brokers 1, 2"))
            .Record(0, OperationType.Invoke, Functions.Send, new Steps([Story.To(0, 1)]))
            .Wait(1)
            .Tells(Functions.MajorityLost, new Told(""))
            .Wait(20)
            .Tells(Functions.Stop + "kill", new Told(""))
            .Tells(Functions.MajorityRestored, new Told(""))
            .Wait(2)
            .Record(0, OperationType.Ok, Functions.Send, new Steps([Story.To(0, 1, 0)]))
            .ToHistory();

        FailoverRow row = Assert.Single(Report.Of(Facts, history).Failovers);

        Assert.Equal(23, row.Total.Max.TotalSeconds, 0.01);
        Assert.Equal(3, row.Failover.Max.TotalSeconds, 0.01);
        Assert.Equal(20, row.WithoutMajority.TotalSeconds, 0.01);
    }

    [Fact]
    public void What_a_fault_did_and_how_often_belongs_to_it()
    {
        History history = new Story()
            .Tells(Functions.Start + "latency", new Told("broker 2"))
            .Tells(Functions.Start + "kill", new Told("broker 1"))
            .Tells("latency", new Told("20 ms"))
            .Tells(Functions.Stop + "kill", new Told(""))
            .Tells(Functions.Stop + "latency", new Told("400 packets"))
            .ToHistory();

        Assert.Equal(["20 ms; 400 packets", ""], FaultWindows.Of(history).Select(window => window.Deeds));
    }

    [Fact]
    public void Every_checker_is_explained() => Assert.Equal(
        Judge.Checkers(Promises.Default).Select(checker => checker.Name).Order(), Glossary.Names.Order());

    [Fact]
    public void A_terminal_is_told_the_verdict_and_the_command()
    {
        History history = new Story().Sends(0, 0, 1, 0).ToHistory();
        using StringWriter text = new();

        Summary.Write(text, Report.Of(Facts, history));

        Assert.Contains("unseen: 1", text.ToString(), StringComparison.Ordinal);
        Assert.Contains("One anomaly: 1 operations", text.ToString(), StringComparison.Ordinal);
        Assert.Contains(Facts.Command!, text.ToString(), StringComparison.Ordinal);
    }

    [Fact]
    public void The_failover_table_has_percentiles_of_each_injections_longest_pause()
    {
        Story story = new();
        for (int seconds = 1; seconds <= 4; seconds++)
        {
            story.Tells(Functions.Start + "kill", new Told($"broker {seconds}"))
                .Record(0, OperationType.Invoke, Functions.Send, new Steps([Story.To(0, seconds)]))
                .Wait(seconds)
                .Record(0, OperationType.Ok, Functions.Send, new Steps([Story.To(0, seconds, seconds)]))
                .Tells(Functions.Stop + "kill", new Told(""));
        }

        Write(story.ToHistory());

        JsonElement row = ReadVerdict().GetProperty("failover").EnumerateArray().Single();
        string[] fields = ["times", "p50Ms", "p99Ms", "maxMs"];
        Assert.Equal([4, 2001, 4001, 4001], fields.Select(name => row.GetProperty(name).GetDouble()));
    }

    [Theory]
    [InlineData(false, null, 1, "failure")]
    [InlineData(true, null, 2, "error")]
    [InlineData(false, "on request", 0, "system-out")]
    public void A_runs_own_check_decides_the_exit_code_and_junit_result_and_survives_a_second_check(
        bool isError, string? allowed, int code, string element)
    {
        History history = new Story().Sends(0, 0, 1, 0).ReadsAll(1, 0, Story.At(0, 1)).ToHistory();
        RunCheck check = new("mine", "Meaning", 3, ["<\e[31mred"]) { IsError = isError, Allowed = allowed };
        ReportFolder.Write(_folder, Report.Of(Facts with { Checks = [check] }, history));

        Report again = Report.Of(ReportFolder.ReadFacts(_folder), history);

        Assert.Equal(code, again.ExitCode);
        XElement result = XDocument.Load(Path.Combine(_folder, ReportFolder.JUnitName))
            .Descendants("testcase").Elements().Single(each => each.Name != "skipped");
        Assert.Equal(("mine", element), (result.Parent!.Attribute("name")!.Value, result.Name.LocalName));
        Assert.EndsWith("<[31mred", result.Value, StringComparison.Ordinal);
    }

    private string Write(History history)
    {
        ReportFolder.Write(_folder, Report.Of(Facts, history));
        return File.ReadAllText(Path.Combine(_folder, ReportFolder.PageName));
    }

    private JsonElement ReadVerdict() => JsonSerializer.Deserialize<JsonElement>(
        File.ReadAllText(Path.Combine(_folder, ReportFolder.VerdictName)));
}
