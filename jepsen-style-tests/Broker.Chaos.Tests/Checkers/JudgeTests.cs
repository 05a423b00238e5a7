using Broker.Chaos.Checkers;
using Broker.Chaos.Clients;
using Broker.Chaos.Histories;
using Broker.Chaos.Tests.Models;
using Broker.Chaos.Tests.Stories;
using FsCheck.Xunit;
using Xunit;

namespace Broker.Chaos.Tests.Checkers;

public sealed class JudgeTests
{
    [Property(MaxTest = 60)]
    public void Whatever_happens_to_a_cluster_that_does_what_it_should_is_no_anomaly(int seed) =>
        Assert.Empty(FailuresOf(ModelRun.Play(seed).History));

    /// <summary>
    /// Where a defect was not hidden by chance: a record that is forgotten may be one that nobody was told of.
    /// </summary>
    [Theory]
    [InlineData(nameof(Defect.ForgetWrite), "lost-write", "unseen")]
    [InlineData(nameof(Defect.WriteTwice), "duplicate")]
    [InlineData(nameof(Defect.ShowAborted), "G1a")]
    [InlineData(nameof(Defect.TearTransaction), "torn-transaction", "unseen")]
    [InlineData(nameof(Defect.SkipRecord), "poll-skip")]
    [InlineData(nameof(Defect.ReadAgain), "nonmonotonic-poll")]
    [InlineData(nameof(Defect.ForgetCommit), "nonmonotonic-commit")]
    public void One_thing_that_a_cluster_does_wrong_is_found(string defect, params string[] names)
    {
        var runs = Enumerable.Range(0, 20)
            .Select(seed => ModelRun.Play(seed, Enum.Parse<Defect>(defect)))
            .Where(run => run.IsPlanted)
            .Select(run => FailuresOf(run.History).Select(failure => failure.Split(':')[0]).ToHashSet())
            .ToList();

        int found = runs.Count(failures => failures.Overlaps(names));

        Assert.True(runs.Count > 10, $"planted {runs.Count} times");
        Assert.True(found > runs.Count / 2, $"{found} of {runs.Count} found");
    }

    [Fact]
    public void What_Kafka_allows_is_told_and_no_failure()
    {
        Story story = new Story()
            .Record(0, OperationType.Invoke, Functions.Txn, new Steps([Story.To(0, 10), Story.To(0, 11)]))
            .Sends(1, 0, 15, 1)
            .Record(0, OperationType.Ok, Functions.Txn, new Steps([Story.To(0, 10, 0), Story.To(0, 11, 2)]))
            .Polls(1, 0, Story.At(0, 10), Story.At(1, 15), Story.At(2, 11));

        Verdict verdict = Judge.Check(story.ToHistory(), Promises.Default);

        Assert.True(verdict.IsValid);
        Assert.Equal("int-send-skip", Assert.Single(verdict.Findings).Name);
    }

    [Fact]
    public void Producers_without_idempotence_may_write_twice()
    {
        History history = new Story().Sends(0, 0, 10, 0).Polls(1, 0, Story.At(0, 10), Story.At(1, 10)).ToHistory();

        Assert.False(Judge.Check(history, Promises.Default).IsValid);
        Assert.True(Judge.Check(history, Promises.Default with { Idempotent = false }).IsValid);
    }

    [Fact]
    public void An_empty_history_is_inconclusive() =>
        Assert.Equal(Outcome.Inconclusive, Judge.Check(new Story().ToHistory(), Promises.Default).Outcome);

    [Fact]
    public async Task A_record_that_cannot_be_parsed_fails_the_run()
    {
        Recorder recorder = new(TimeProvider.System);
        await new ClientProcess(recorder, new ProcessNumbers()).DoAsync(
            Functions.Poll,
            new Steps([Poll.Empty]),
            () => Task.FromResult<OperationValue>(new Steps([Story.From(0, Story.At(0, RecordValue.Read("1@"u8)))])));

        Assert.Contains("corrupt-record: 0x3140 is not a number", FailuresOf(recorder.ToHistory()));
    }

    private static string[] FailuresOf(History history) =>
    [
        .. Judge.Check(history, Promises.Default).Failures
            .SelectMany(failure => failure.Examples)
            .Select(anomaly => $"{anomaly.Name}: {anomaly.What}"),
    ];
}
