using Broker.Chaos.Histories;
using Broker.Chaos.Reports;
using Broker.Chaos.Reports.Sections;
using Broker.Chaos.Tests.Stories;
using Xunit;

namespace Broker.Chaos.Tests.Reports;

/// <summary>Every form of a report shows how long writes have paused, also if the fault left no majority.</summary>
public sealed class WritePauseTests
{
    [Theory]
    [InlineData("site-switch")]
    [InlineData("site-loss")]
    public void The_whole_pause_of_a_move_between_sites_is_its_failover_time(string fault)
    {
        Report report = ReportOf(fault);

        FailoverRow row = Assert.Single(report.Failovers);
        Assert.Equal(7, row.Total.Max.TotalSeconds, 0.01);
        Assert.Equal(row.Total, row.Failover);
        Assert.Equal(TimeSpan.Zero, row.WithoutMajority);
        Assert.Matches($@"\nwrite pause +times +p50 +p99 +max\n{fault} +1( +7\.0+ s){{3}}\n", SummaryOf(report));
    }

    [Fact]
    public void A_table_that_leaves_out_the_time_without_a_majority_also_has_the_whole_pause()
    {
        Report report = ReportOf("kill");

        Assert.Matches(
            @"\nfailover time .* max without a majority +max write pause\nkill +1( +1\.0+ s){3} +6\.0+ s +7\.0+ s\n",
            SummaryOf(report));
        Assert.Matches(@"(?s)max write pause.*>7\.0+ s.*<details>", FaultTable.Write(report));
    }

    /// <summary>A write takes 7 s, of which 6 s are without a majority.</summary>
    private static Report ReportOf(string fault) => Report.Of(
        new RunFacts { Faults = [fault] },
        new Story()
            .Tells(Functions.Start + fault, new Told("brokers 1, 2, 3 (all)"))
            .Tells(Functions.MajorityLost, new Told(""))
            .Record(0, OperationType.Invoke, Functions.Send, new Steps([Story.To(0, 1)]))
            .Wait(6)
            .Tells(Functions.Stop + fault, new Told(""))
            .Tells(Functions.MajorityRestored, new Told(""))
            .Wait(1)
            .Record(0, OperationType.Ok, Functions.Send, new Steps([Story.To(0, 1, 0)]))
            .ToHistory());

    private static string SummaryOf(Report report)
    {
        using StringWriter text = new() { NewLine = "\n" };
        Summary.Write(text, report);
        return $"{text}";
    }
}
