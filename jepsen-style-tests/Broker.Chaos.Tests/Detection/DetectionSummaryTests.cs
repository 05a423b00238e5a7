using Broker.Chaos.Harness.Detection;
using Xunit;

namespace Broker.Chaos.Tests.Detection;

public sealed class DetectionSummaryTests
{
    private static readonly SampleService Faulty = new("queue", "accept-first", "record-lost");
    private static readonly SampleService Correct = new("queue", "correct", null);

    [Fact]
    public void The_totals_count_runs_and_time_only_the_correct_versions()
    {
        DetectionSummary summary = new(
            [Run(Faulty, true, 500), Run(Faulty, false), Run(Correct, true, 100), Run(Correct, true, 120)]);

        Assert.Equal(
            [
                "faulty versions: 1; 1 of 2 runs found the bug; bugs found in at least 9 of 10 runs: 0",
                "correct versions: 1; 2 of 2 runs passed; median 110 s, longest 120 s",
            ],
            summary.Lines().TakeLast(2));
    }

    [Theory]
    [InlineData(true, 1, true)]
    [InlineData(true, 2, false)]
    [InlineData(false, 0, true)]
    [InlineData(false, 1, false)]
    public void Only_a_faulty_version_may_get_one_wrong_verdict_in_ten(bool isFaulty, int wrong, bool passes)
    {
        Trial[] trials = [.. Enumerable.Range(0, 10).Select(run => Run(isFaulty ? Faulty : Correct, run >= wrong))];

        Assert.Equal(passes, new DetectionSummary(trials).HasPassed);
    }

    private static Trial Run(SampleService service, bool isRight, int seconds = 1) =>
        new(service, isRight, TimeSpan.FromSeconds(seconds), "", "");
}
