using System.Text.Json.Nodes;
using System.Xml.Linq;
using Broker.Chaos.Histories;
using Broker.Chaos.Reports;
using Broker.Chaos.Reports.Charts;
using Broker.Chaos.Tests.Stories;
using Xunit;

namespace Broker.Chaos.Tests.Reports;

public sealed class RecordTraceTests : IDisposable
{
    private static readonly History Run = new Story().Sends(0, 0, 1, 0).Wait(3).Sends(0, 0, 2, 1).ToHistory();

    private static readonly RunFacts Facts = new()
    {
        Trace = new()
        {
            Id = "<7>",
            Anomaly = "record-lost",
            Title = "Record <7> was lost",
            Steps = [new(1_020_000_000, "delivered", "from <7>"), new(null, "never written", "")],
            Cause = "Early commit.",
            Fix = "Commit later.",
            Log = new([new("program.log", 3, "dropped <7>")], 1, IsPartial: false),
        },
        FailedCommands = [new("--feed", 9, 2, "printed <7>\e[2J")],
    };

    private readonly string _folder = Directory.CreateTempSubdirectory("trace-").FullName;

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Fact]
    public void Every_format_leads_with_the_record_and_a_second_check_repeats_it()
    {
        ReportFolder.Write(_folder, Report.Of(Facts, Run));
        (string page, string verdict) = (Read(ReportFolder.PageName), Read(ReportFolder.VerdictName));
        using StringWriter text = new();

        Report again = Report.Of(ReportFolder.ReadFacts(_folder), Run);
        ReportFolder.WriteVerdict(_folder, again);
        Summary.Write(text, again);

        Assert.Equal((page, verdict), (Read(ReportFolder.PageName), Read(ReportFolder.VerdictName)));
        Assert.Matches(@"(?s)^Record <7> was lost:\s+0:01.020  delivered.*Fix: Commit later", text.ToString());
        Assert.Matches("(?s)</header>\\s*<section id=\"record\">.*Early commit.*class=\"marker\"", page);
        Assert.DoesNotContain("<7>", page, StringComparison.Ordinal);
        Assert.Equal(1020, (int)JsonNode.Parse(verdict)!["record"]!["history"]![0]!["timeMs"]!);
    }

    [Theory]
    [InlineData(ReportFolder.PageName, "dropped &lt;7&gt;", "2 of 9 runs")]
    [InlineData(ReportFolder.JUnitName, "program.log:3: dropped &lt;7&gt;", "2 of 9 runs")]
    [InlineData(ReportFolder.VerdictName, "dropped <7>", "\"failed\": 2")]
    public void Every_format_quotes_the_log_and_the_failed_feeds_as_text(string file, string line, string feeds)
    {
        ReportFolder.Write(_folder, Report.Of(Facts, Run));

        Assert.Contains(line, Read(file), StringComparison.Ordinal);
        Assert.Contains(feeds, Read(file), StringComparison.Ordinal);
        Assert.DoesNotContain('\e', Read(file));
    }

    [Theory]
    [InlineData("service", false)]
    [InlineData(null, true)]
    public void The_counters_of_the_brokers_stay_in_the_details_of_a_programs_report(string? program, bool leads)
    {
        History history = new Story()
            .Commits(0, Story.To(0, 10, 0), Story.To(0, 11, 2)).Sends(1, 0, 15, 1)
            .Polls(1, 0, Story.At(0, 10), Story.At(1, 15), Story.At(2, 11)).ToHistory();
        Report report = Report.Of(new() { Program = program }, history);
        using StringWriter text = new();

        Summary.Write(text, report);
        ReportFolder.Write(_folder, report);

        string[] page = Read(ReportFolder.PageName).Split("<h2>Checkers");
        Assert.All([text.ToString(), page[0]], top => Assert.Equal(leads, Mentions(top)));
        Assert.All([page[1], Read(ReportFolder.VerdictName)], details => Assert.True(Mentions(details)));

        static bool Mentions(string text) => text.Contains("int-send-skip", StringComparison.Ordinal);
    }

    [Fact]
    public void A_run_that_was_recorded_without_the_field_opens()
    {
        ReportFolder.Write(_folder, Report.Of(Facts, Run));
        JsonObject facts = JsonNode.Parse(Read(ReportFolder.FactsName))!.AsObject();
        Assert.True(facts.Remove("trace"));
        File.WriteAllText(Path.Combine(_folder, ReportFolder.FactsName), facts.ToJsonString());

        ReportFolder.WriteVerdict(_folder, Report.Of(ReportFolder.ReadFacts(_folder), Run));

        Assert.Null(JsonNode.Parse(Read(ReportFolder.VerdictName))!["record"]);
    }

    [Theory]
    [InlineData("crash-before-response", 1)]
    [InlineData("restart the database ", 9)]
    [InlineData("W", 200)]
    [InlineData("障害🔥", 30)]
    public void A_lane_label_of_any_length_fits_left_of_its_lane(string part, int times)
    {
        string name = string.Concat(Enumerable.Repeat(part, times));
        History history = new Story().Tells(Functions.Start + name, new Told("")).Sends(0, 0, 1, 0).ToHistory();

        XElement[] lines = [.. XElement.Parse(Timeline.Draw(Report.Of(new(), history))).Elements("text")
            .Where(text => text.Attribute("class")!.Value == "name end")];

        Assert.Equal(name, string.Concat(lines.Select(line => line.Value)));
        Assert.All(lines, line => Assert.InRange((double)line.Attribute("x")!, Labels.WidthOf(line.Value), 300));
    }

    private string Read(string name) => File.ReadAllText(Path.Combine(_folder, name));
}
