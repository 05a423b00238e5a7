using System.Text.RegularExpressions;
using Broker.Metadata.Exchanges;
using Broker.Metadata.Exchanges.Policies;
using Broker.Model;
using Xunit;
using static Broker.Metadata.Tests.Exchanges.TopologyBench;

namespace Broker.Metadata.Tests.Exchanges;

public sealed class PolicyTests
{
    private readonly TopologyBench _bench = new();

    [Theory]
    [InlineData("classic", "'delivery-limit':5", "low")]
    [InlineData("quorum", "'delivery-limit':5", "high")]
    [InlineData("quorum", "'queue-mode':'lazy','max-length':3", "low")]
    [InlineData("classic", "'queue-mode':'lazy','max-length':3", "high")]
    [InlineData("classic", "'max-age':'1D'", "low")]
    public void A_key_that_the_queue_type_lacks_skips_the_whole_policy(string type, string high, string expected)
    {
        Set(Policy("low", "'message-ttl':1"), Policy("high", high) with { Priority = 1 });

        Assert.Equal(expected, Declare("q", $"'x-queue-type':'{type}'").Applied!.Policy!.Name);
    }

    [Theory]
    [InlineData("'x-max-length':5", "'max-length':7", "'max-length':9", 5)]
    [InlineData("'x-max-length':8", "'max-length':7", "'max-length':9", 7)]
    [InlineData("'x-max-length':8", "'max-length':7", "'max-length':6", 6)]
    [InlineData("", "'expires':7", "'max-length':6", 6)]
    public void The_lowest_limit_applies(string arguments, string policy, string ofOperator, long expected)
    {
        Declare("q", arguments);
        Set(Policy("p", policy), Policy("p", ofOperator) with { IsOperator = true });

        Assert.Equal(expected, Queue.Settings.MaxLength);
        Assert.Equal(expected, _bench.Image.FindQueue("q")!.Terms.MaxLength);
    }

    [Theory]
    [InlineData("classic", true)]
    [InlineData("quorum", false)]
    public void Only_a_quorum_queue_prefers_the_overflow_of_its_policy(string type, bool dropsHead)
    {
        Set(Policy("p", "'overflow':'reject-publish'"));
        Declare("q", $"'x-queue-type':'{type}','x-max-length':3,'x-overflow':'drop-head'");

        Assert.Equal(dropsHead, Queue.Settings.DropsHead);
        Assert.Equal(dropsHead, _bench.Image.FindQueue("q")!.Terms.RefusingLength is null);
    }

    [Fact]
    public void Deleting_a_policy_removes_its_configs_but_not_one_that_was_set_by_hand()
    {
        Declare("q", "");
        Set(Policy("p", "'message-ttl':5,'max-length':7"));
        _bench.Image = _bench.Image.Then(Plan.Of(
            new GroupConfigsChanged("q", _bench.Image.ConfigsOfGroup("q").SetItem(ShareConfigTable.RecordTtlMs, "9"))));

        Set(new DeclarationRemoved(Policy("p", "")));

        Assert.Null(Queue.Applied);
        Assert.Null(_bench.Image.FindQueue("q")!.Terms.MaxLength);
        Assert.Equal("9", _bench.Image.ConfigsOfGroup("q")[ShareConfigTable.RecordTtlMs]);
    }

    [Theory]
    [InlineData("'dead-letter-exchange':'x','message-ttl':5", true)]
    [InlineData("'dead-letter-exchange':'x','max-length':5", true)]
    [InlineData("'dead-letter-exchange':'x','expires':5", true)]
    [InlineData("'dead-letter-exchange':'x','deduplication-window':5", true)]
    [InlineData("'consumer-timeout':5", true)]
    [InlineData("'dead-letter-exchange':'y','max-length':5,'overflow':'reject-publish'", false)]
    public void A_protection_refuses_a_change_that_discards_messages(string definition, bool isRefused)
    {
        Declare("q", "");
        Set(Policy("p", "'dead-letter-exchange':'x'"));
        _bench.Image = _bench.Image.Then(ProtectedNames.Change(_bench.Image, new("q", false, true)));

        Plan plan = PolicyPlanner.Change(_bench.Image, [Policy("p", definition)]);

        Refusal? refusal = MetadataReview.Refuse(_bench.Image, plan.Records, ReviewContext.BuiltIn);
        Assert.Equal(isRefused, refusal?.Reason == RefusalReason.Protected);
    }

    [Fact]
    public void A_snapshot_keeps_the_policies_and_what_has_them()
    {
        _bench.Exchange("x");
        _bench.Bind("amq.fanout", "unrouted");
        Set(Policy("p", "'alternate-exchange':'amq.fanout','message-ttl':5") with { Pattern = "^(q|x)$" });
        Declare("q", "");
        ExchangeTopology before = _bench.Image.Topology;

        ExchangeTopology after = RecordCodec.Decode(new(RecordCodec.Encode([.. before.ToRecords()])))
            .Aggregate(ExchangeTopology.Empty, (all, record) => all.Apply(record));

        Assert.Equal(["unrouted"], _bench.Route("x"));
        Assert.Equal(before.Bytes, after.Bytes);
        Assert.Equal("amq.fanout", after.FindExchange("/", "x")!.Declaration.Alternate);
        Assert.Equal(5, after.FindDeclared(Queue.Id)!.Settings.MessageTtlMs);
    }

    [Theory]
    [InlineData("'x-message-ttl':5", "", "write 'x-message-ttl' as 'message-ttl'")]
    [InlineData("'message-ttl':'5'", "", "expected an integer")]
    [InlineData("'federation-upstream':'a'", "", "cannot have the key")]
    [InlineData("'expires':5", "(", "not a regular expression")]
    [InlineData("'expires':5", @"(a)\1", "needs backtracking")]
    [InlineData("'expires':5", "a(?=b)(?>c)", "needs backtracking")]
    [InlineData("'expires':5", "a(?!b)((){99}){99}", "too large")]
    [InlineData("'expires':5", "a(?!b)((((((((((((((((((c))))))))))))))))))", "too large")]
    [InlineData("'expires':5", "a(?!b", "not a regular expression")]
    [InlineData("'expires':5", "[[:alpha:]]", "POSIX")]
    public void A_mistake_is_named(string definition, string pattern, string expected) =>
        Assert.Contains(expected, PolicyRules.Check(Policy("p", definition) with { Pattern = pattern }));

    [Fact]
    public void An_accepted_pattern_matches_what_a_backtracking_engine_matches()
    {
        string[] parts = @"a b ab . \. .* ^ $ | (a|b) (?:a.|b) (a|) a+ (?!a) (?<!b) [.]".Split(' ');
        string[] names = ["", "a", "b", ".", "ab", "ba", "a.b", "aab", "b.", "abab"];
        Random random = new(1);
        IEnumerable<string> patterns = Enumerable.Range(0, 600)
            .Select(_ => string.Concat(random.GetItems(parts, random.Next(1, 5))))
            .Concat(["^(?!a).*", "^(?!a|b\\.)(?!ba)", "^((?!ab).)*$", ".*(?<!b)$", "^(?!a).*(?<!a)$"]);

        string[] accepted = [.. patterns.Where(each => PolicyPattern.Check(each) is null)];

        Assert.Contains("^(?!a).*(?<!a)$", accepted);
        Assert.Empty(
            from pattern in accepted
            from name in names
            where PolicyPattern.Matches(pattern, name) != Regex.IsMatch(name, pattern)
            select (pattern, name));
    }

    [Fact]
    public void A_lookaround_anywhere_matches_what_a_backtracking_engine_matches()
    {
        string[] symbols = @"a b é . \. [^a] []a] \w \x61 {".Split(' ');
        string[] repeats = ["", "", "", "*", "+?", "?", "{2}", "{1,}", "{0,2}"];
        Random random = new(2);
        string[] names =
            [.. Enumerable.Range(0, 40).Select(_ => new string(random.GetItems<char>("aab.é]{", random.Next(7))))];

        string[] patterns = [.. Enumerable.Range(0, 400).Select(_ => $"{Sequence(1)}{Lookaround(1)}{Sequence(1)}")];

        Assert.Empty(
            from pattern in patterns
            let automaton = new LookaroundAutomaton(pattern)
            let expected = new Regex(pattern)
            from name in names
            where automaton.IsMatch(name) != expected.IsMatch(name)
            select (pattern, name));

        string Pick(params string[] choices) => choices[random.Next(choices.Length)];

        string Lookaround(int depth) =>
            $"(?{Pick("=", "!", "<=", "<!")}{Sequence(depth)}{Pick(symbols)}{Pick("", "", "|b")})";

        string Sequence(int depth) => string.Concat(Enumerable.Range(0, random.Next(3)).Select(_ =>
            random.Next(depth == 0 ? 4 : 6) switch
            {
                0 => Pick("^", "$", @"\b"),
                4 => Lookaround(depth - 1),
                5 => $"({Pick("", "?:")}{Sequence(depth - 1)}a|{Pick(symbols)}){Pick(repeats)}",
                _ => Pick(symbols) + Pick(repeats),
            }));
    }

    [Theory]
    [InlineData("^orders.(?!parked)", "orders.new", true)]
    [InlineData("^orders.(?!parked)", "orders.parked", false)]
    [InlineData(@"^(?!amq\.)shop(?!.*\.dlq$)|^x", "shop.a.dlq", false)]
    [InlineData("^(?=(a+)+b)", "aaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaa", false)]
    public void A_lookaround_after_a_prefix_needs_no_backtracking(string pattern, string name, bool matches)
    {
        TopologyRecord[] policy = [Policy("p", "'expires':5") with { Pattern = pattern }];

        Assert.Null(PolicyPlanner.Change(_bench.Image, policy).Refusal);
        Assert.Equal(matches, PolicyPattern.Matches(pattern, name));
    }

    [Fact]
    public void Every_name_that_a_pattern_matches_starts_with_the_prefix_of_its_index()
    {
        Random random = new(1);
        string[] parts = ["a", "b", "a", @"\.", ".", "*", "?", "+", "{0,1}", "|", "(?#c)", "(?i)", "(b)", "[ab]", "$"];
        string[] names = [.. Enumerable.Range(0, 100).Select(i => new string(random.GetItems<char>("abA.", i % 5)))];
        for (int i = 0; i < 2000; i++)
        {
            string pattern = (i % 10 == 0 ? "" : "^") + string.Concat(random.GetItems(parts, random.Next(1, 5)));
            if (PolicySet.PrefixOf(pattern) is [_, ..] prefix && PolicyPattern.Check(pattern) is null)
                Assert.All(names.Where(at => PolicyPattern.Matches(pattern, at)), at => Assert.StartsWith(prefix, at));
        }
    }

    [Fact]
    public void A_policy_is_found_by_its_current_pattern_among_many()
    {
        Set([.. Enumerable.Range(0, 20).Select(i => Policy($"p{i}", "'expires':5") with { Pattern = $"^t{i}" })]);
        Set(Policy("any", "'expires':5") with { Pattern = "q$", Priority = -1 });
        Set(Policy("p1", "'expires':5") with { Pattern = "^other" }, new DeclarationRemoved(Policy("p2", "")));

        Assert.Equal(
            ["p3", "p12", "p1", null, "any"],
            ((string[])["t3", "t12.q", "other", "t1", "t2.q"])
                .Select(name => _bench.Image.Topology.SelectPolicies(new QueueDeclaration("/", name))?.Policy!.Name));
    }

    // Allocated bytes stand for the work, because matching a pattern allocates.
    [Fact]
    public void A_declaration_does_not_match_the_policies_for_other_prefixes()
    {
        long few = AllocatedBeside(20);
        Assert.InRange(AllocatedBeside(2000), 1, 2 * few);

        long AllocatedBeside(int idle)
        {
            PolicyDeclaration policy = Policy("", "'expires':5");
            Set([.. Enumerable.Range(0, idle).Select(i => policy with { Name = $"p{i}", Pattern = $@"^team{i}\." })]);
            QueueDeclaration queue = new("/", "orders");
            Assert.Empty(PolicyPlanner.Adopt(_bench.Image, queue, null));
            long before = GC.GetAllocatedBytesForCurrentThread();
            Assert.Empty(PolicyPlanner.Adopt(_bench.Image, queue, null));
            return GC.GetAllocatedBytesForCurrentThread() - before;
        }
    }

    private QueueDeclaration Queue => _bench.Image.FindDeclaration("/", "q")!;

    private static PolicyDeclaration Policy(string name, string definition) =>
        new("/", name, IsOperator: false, Definition: Table(definition));

    private void Set(params TopologyRecord[] changes) =>
        _bench.Image = _bench.Image.Then(PolicyPlanner.Change(_bench.Image, changes));

    private QueueDeclaration Declare(string name, string arguments)
    {
        TopicImage topic = _bench.Topic(name, isQueue: true);
        _bench.Image = _bench.Image.Then(
            new GroupConfigsChanged(name, _bench.Image.ConfigsOfGroup(name).Add(ShareConfigTable.DeadLetterTopic, "")));
        _bench.Apply(new QueueDeclaration("/", name, Arguments: Table(arguments)) { Id = topic.Id, Topic = name });
        return Queue;
    }
}
