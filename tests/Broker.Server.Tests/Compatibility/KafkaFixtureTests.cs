using Broker.Comparison;
using Broker.Comparison.Wire;
using Broker.Protocol;
using Broker.Server.Tests.Node;
using Xunit;

namespace Broker.Server.Tests.Compatibility;

/// <summary>Replays the sequences of tests/Broker.Comparison against Kafka 4.3.1's recorded responses.</summary>
public sealed class KafkaFixtureTests
{
    private const string Begin = "<!-- differences: begin -->\n";
    private const string End = "<!-- differences: end -->";

    private static readonly string Folder = Requires.InRepository("tests/Broker.Comparison")!;

    public static TheoryData<string> Themes => [.. Sequence.ThemeNames];

    [Theory]
    [MemberData(nameof(Themes))]
    public async Task The_responses_equal_Kafkas_apart_from_the_listed_differences(string theme)
    {
        await using NodeCluster nodes = await NodeCluster.StartAsync(1,
        [
            .. File.ReadLines(Path.Combine(Folder, "both.properties")).Select(line => $"--{line}"),
            "--offsets.topic.num.partitions=1", "--transaction.state.log.num.partitions=1",
            "--group.consumer.heartbeat.interval.ms=5000", "--group.min.session.timeout.ms=6000",
        ]);
        Cluster broker = await Cluster.ConnectAsync(nodes.Nodes[0].Address);

        Outcome[] outcomes = await Comparer.MapAsync([.. Read(theme)], each => Comparer.ReplayAsync(broker, each));

        Assert.All(outcomes, each => Assert.True(each.Failure is null, each.Failure));
        Assert.InRange(outcomes.Count(each => !each.HasDiverged), outcomes.Length / 2, outcomes.Length);
    }

    [Fact]
    public void The_fixtures_have_every_version_of_their_APIs()
    {
        Recording[] all = [.. Sequence.ThemeNames.SelectMany(Read)];
        HashSet<string> sent = [.. all.SelectMany(each => each.Exchanges).Select(each => each.Api)];
        ApiKey[] compared =
            [.. all[0].Versions.Keys.Where(api => sent.Any(each => each.Split(' ')[0] == Session.NameOf(api)))];

        Assert.Equal(52, compared.Length);
        Assert.Empty(
            from api in compared
            let range = all[0].Versions[api]
            from version in Enumerable.Range(range.Min, range.Max - range.Min + 1)
            where !sent.Contains($"{Session.NameOf(api)} {version}")
            select $"{api} {version}");
    }

    [Theory]
    [InlineData("OffsetCommit 9", "{ErrorCode=IllegalGeneration}", "{}")]
    [InlineData("EndTxn 5", "{ProducerEpoch=2}", "{ErrorCode=ProducerFenced}")]
    [InlineData("FetchWait -", "returns", "waits")]
    [InlineData("Targets -", "a0a1/2|ab", "a0a1/1|aa")]
    public void An_unlisted_difference_is_reported(string api, string kafka, string own) =>
        Assert.Null(Differences.Explain(kafka, new(api, "{}", own)));

    [Fact]
    public void The_compatibility_page_has_the_listed_differences()
    {
        string path = Requires.InRepository("docs/reference/compatibility.md")!;
        string[] parts = File.ReadAllText(path).Split([Begin, End], StringSplitOptions.None);
        if (Environment.GetEnvironmentVariable("BROKER_RECORD_CONTRACTS") == "1")
            File.WriteAllText(path, parts[0] + Begin + (parts[1] = Differences.Table) + End + parts[2]);

        Assert.Equal(Differences.Table, parts[1]);
    }

    private static List<Recording> Read(string theme) =>
        Recording.Read(Path.Combine(Folder, "Fixtures", $"{theme}.txt"));
}
