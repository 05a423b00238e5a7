using Broker.Server.Groups.Streams;
using Broker.Server.Tests.Groups.Consumer;
using Xunit;

namespace Broker.Server.Tests.Groups.Streams;

public sealed class TopologyLayoutTests
{
    [Theory]
    [InlineData("two three #log", "3", "log:3")]
    [InlineData("two +r; -r #log", "2 2", "r:2 log:2")]
    [InlineData("-s #log; -r +s; three +r", "3 3 3", "s:3 r:3 log:3")]
    [InlineData("two +r; -r:5 +s; -s", "2 5 5", "r:5 s:5")]
    [InlineData("three +r; two -r join #log", "3 2", "r:2 log:2")]
    [InlineData("two +r; three +s; -r -s join", "2 3 3", "r:3 s:3")]
    [InlineData("three +r +s; -r:1 -s join", "3 1", "r:1 s:1")]
    [InlineData("two -reply +ask join; three -ask +reply join", "2 3", "reply:2 ask:3")]
    [InlineData("two +old; three +old; -old #log", "2 3 3", "log:3")]
    [InlineData("two +old +r; -old -r join", "2 3", "r:3")]
    [InlineData("two #two", "2", "")]
    public void Tasks_and_internal_topics_follow_the_inputs(string text, string tasks, string missing)
    {
        Topology topology = TestTopology.Parse(text);
        TopologyLayout layout = LayoutOf(topology);

        Assert.Null(TopologyRules.CheckStructure(topology));
        Assert.Equal(tasks, string.Join(' ', topology.Subtopologies.Select(layout.TaskCountOf)));
        Assert.Equal(missing, string.Join(' ', layout.Missing.Select(topic => $"{topic.Name}:{topic.Partitions}")));
        Assert.Null(LayoutOf(topology, layout.Missing.Select(topic => (topic.Name, topic.Partitions))).Problem);
    }

    [Theory]
    [InlineData("a b c d e two #log", 1, "a, b, c and 2 more")]
    [InlineData("two three join #log", 2, "'three' has 3, 'two' has 2")]
    [InlineData("three +r; two -r:4 join", 2, "'r' has 4")]
    [InlineData("two #old #log", 2, "'old' has 3 partitions, but the topology needs 2")]
    [InlineData("two +old; -old", 2, "'old' has 3 partitions")]
    [InlineData("two +r; -r:2147483647", 2, "2147483649 tasks")]
    public void Unsuitable_topics_are_named_and_nothing_is_created(string text, int code, string detail)
    {
        TopologyLayout layout = LayoutOf(TestTopology.Parse(text));

        Assert.Equal(code, (int)layout.Problem!.Code);
        Assert.Contains(detail, layout.Problem.Detail, StringComparison.Ordinal);
        Assert.Empty(layout.Missing);
    }

    private static TopologyLayout LayoutOf(Topology topology, params IEnumerable<(string, int)> created) =>
        new(topology, TestTopics.Of([("two", 2), ("three", 3), ("old", 3), .. created]).Shapes);
}
