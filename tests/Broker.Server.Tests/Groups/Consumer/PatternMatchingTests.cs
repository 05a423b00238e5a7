using System.Text.RegularExpressions;
using Broker.Server.Groups.Consumer;
using Broker.Server.Groups.Moving;
using Xunit;

namespace Broker.Server.Tests.Groups.Consumer;

public sealed class PatternMatchingTests
{
    private const string Shop = @"shop\.(orders|payments|invoices)(\.\w+)*\.v\d+";

    private static readonly ConsumerGroupOptions Options = new()
    {
        SessionTimeout = TimeSpan.FromSeconds(45),
        HeartbeatInterval = TimeSpan.FromSeconds(5),
        MaxSize = 5,
        Assignors = ["uniform"],
        Migration = MigrationPolicy.Bidirectional,
    };

    private static readonly string[] Tokens =
    [
        "a", "a", "b", "A", ".", @"\.", "1", "[ab]", "[^a]", @"\w", @"\W", @"\d", @"\pL", @"\Qa.\E", "\u212A", "*", "+",
        "?", "{2}", "{0,2}", "{1,}", "|", "|", "(", "(", "(?i:", "(?-i:", "(?i)", "(?-i)", "(?m)", "^", "$", @"\b",
        @"\B",
    ];

    [Fact]
    public void The_automaton_matches_the_names_that_the_validated_expression_does()
    {
        var random = new Random(1);
        int matched = 0;
        for (int valid = 0; valid < 400;)
        {
            string[] tokens = random.GetItems(Tokens, random.Next(1, 8));
            string text = Close(tokens, random);
            if (!TopicPattern.TryParse(text, out Regex? expected))
                continue;

            valid++;
            Func<string, bool> matches = TopicPattern.MatcherOf(text);
            Assert.IsType<PatternAutomaton>(matches.Target);
            for (int i = 0; i < 300; i++)
            {
                string name = random.GetString("aaabAk1._", random.Next(1, 5));
                Assert.True(expected.IsMatch(name) == matches(name), $"{text} on {name}");
                matched += matches(name) ? 1 : 0;
            }
        }

        Assert.InRange(matched, 1000, int.MaxValue);
    }

    [Fact]
    public void A_deeply_nested_pattern_matches_too()
    {
        Func<string, bool> matches = TopicPattern.MatcherOf($"{new string('(', 400)}a+{new string(')', 400)}");

        Assert.True(matches("aa"));
        Assert.False(matches("ab"));
    }

    [Theory]
    [InlineData(10, typeof(PatternAutomaton))]
    [InlineData(10_000, typeof(Regex))]
    public void A_large_pattern_is_compiled_for_many_topics(int topics, Type expected)
    {
        Func<string, bool> matches = TopicPattern.MatcherOf("(.*){300}a", topics);

        Assert.IsType(expected, matches.Target);
        Assert.True(matches("ba"));
        Assert.False(matches("ab"));
    }

    // Allocated bytes stand for the work. Building one of .NET's automata allocates megabytes.
    [Fact]
    public void An_unrelated_topic_costs_a_pattern_group_no_compilation()
    {
        KnownTopics before = TestTopics.Of(("shop.orders.v1", 1));
        KnownTopics after = TestTopics.Of(("shop.orders.v1", 1), ("unrelated", 1));
        ConsumerGroup group = Join(before);
        Refresh(group, after, before);

        long start = GC.GetAllocatedBytesForCurrentThread();
        Assert.Same(group, Refresh(group, after, before));
        Assert.InRange(GC.GetAllocatedBytesForCurrentThread() - start, 1, 64 << 10);
    }

    [Fact]
    public void Groups_share_one_pass_over_the_topics()
    {
        KnownTopics before = TestTopics.Of(("shop.orders.v1", 1));
        var shapes = new CountingShapes(TestTopics.Of(("shop.orders.v1", 1), ("unrelated", 1)).Shapes);
        var after = new KnownTopics(shapes, _ => []);
        ConsumerGroup group = Join(before);

        for (int i = 0; i < 100; i++)
            Refresh(group, after, before);

        Assert.Equal(1, shapes.Passes);
    }

    [Fact]
    public void A_group_follows_created_grown_and_deleted_topics()
    {
        KnownTopics before = TestTopics.Of(("a", 1), ("shop.orders.v1", 1), ("shop.orders.v2", 1), ("z", 1));
        KnownTopics after = TestTopics.Of(("b", 1), ("shop.invoices.v1", 1), ("shop.orders.v2", 3), ("z", 1));

        ConsumerGroup group = Refresh(Join(before), after, before);

        Assert.Equal(["b", "shop.invoices.v1", "shop.orders.v2"], after.ChangedSince(before.Shapes));
        Assert.Equal(TestTopics.All(after, "shop.invoices.v1", "shop.orders.v2"), group.Members["m"].Target);
    }

    [Fact]
    public void A_new_pattern_is_tested_against_unchanged_topics()
    {
        KnownTopics topics = TestTopics.Of(("a", 1), ("shop.orders.v1", 1));
        HeartbeatArgs change = Heartbeat(epoch: 1, "a");

        var (group, _) = Round.Decide(Join(topics), [], [change], topics, false, Options, seen: topics.Shapes);

        Assert.Equal(["a"], group.Topics.Keys);
    }

    private static string Close(string[] tokens, Random random)
    {
        int open = tokens.Count(token => token[0] == '(' && token[^1] != ')');
        string ends = string.Concat(Enumerable.Range(0, open).Select(_ => ")" + Tokens[random.Next(21)]));
        return string.Concat(tokens) + ends;
    }

    private static HeartbeatArgs Heartbeat(int epoch, string pattern) =>
        new() { MemberId = "m", Epoch = epoch, Pattern = pattern, ClientId = "", ClientHost = "" };

    private static ConsumerGroup Join(KnownTopics topics) =>
        Round.Decide(new("g"), [], [Heartbeat(epoch: 0, Shop)], topics, true, Options).Group;

    private static ConsumerGroup Refresh(ConsumerGroup group, KnownTopics topics, KnownTopics seen) =>
        Round.Decide(group, [], [], topics, true, Options, seen: seen.Shapes).Group;

    private sealed class CountingShapes(IReadOnlyDictionary<string, TopicShape> shapes)
        : IReadOnlyDictionary<string, TopicShape>
    {
        public int Passes { get; private set; }

        public int Count => shapes.Count;

        public IEnumerable<string> Keys => this.Select(each => each.Key);

        public IEnumerable<TopicShape> Values => this.Select(each => each.Value);

        public TopicShape this[string key] => shapes[key];

        public bool ContainsKey(string key) => shapes.ContainsKey(key);

        public bool TryGetValue(string key, out TopicShape value) => shapes.TryGetValue(key, out value);

        public IEnumerator<KeyValuePair<string, TopicShape>> GetEnumerator()
        {
            Passes++;
            return shapes.GetEnumerator();
        }

        System.Collections.IEnumerator System.Collections.IEnumerable.GetEnumerator() => GetEnumerator();
    }
}
