using Broker.Metadata.Exchanges;
using Broker.Metadata.Fields;
using FsCheck.Xunit;
using Xunit;

namespace Broker.Metadata.Tests.Exchanges;

public sealed class RouteMatcherTests
{
    private static readonly string[] Words = ["a", "b", "", "*", "#", "#"];

    private readonly TopologyBench _bench = new();

    [Property(MaxTest = 100)]
    public void A_topic_exchange_agrees_with_backtracking(int seed)
    {
        var (random, bench) = (new Random(seed), new TopologyBench());
        BindingDeclaration[] all = [.. Enumerable.Range(10, 30).Select(i => bench.Bind("amq.topic", $"q{i}", Draw()))];
        Array.ForEach(all[..10], each => bench.Apply(new DeclarationRemoved(each)));
        foreach (string key in Enumerable.Range(0, 30).Select(_ => Draw()))
        {
            Assert.Equal(
                all[10..].Where(each => Matches(Split(each.RoutingKey), Split(key))).Select(each => each.Destination),
                bench.Route("amq.topic", key));
        }

        string Draw() => string.Join('.', random.GetItems(Words, random.Next(6)));

        static string[] Split(string key) => key == "" ? [] : key.Split('.');

        static bool Matches(string[] pattern, string[] key) => pattern switch
        {
            [] => key is [],
            ["#", .. var rest] => Matches(rest, key) || (key is not [] && Matches(pattern, key[1..])),
            [var word, .. var rest] => key is not [] && (word == "*" || word == key[0]) && Matches(rest, key[1..]),
        };
    }

    [Fact]
    public void A_pattern_on_which_backtracking_never_ends_is_matched()
    {
        _bench.Bind("amq.topic", "q", string.Concat(Enumerable.Repeat("#.a.", 60)) + "z");
        string key = string.Concat(Enumerable.Repeat("a.", 126));
        Assert.Empty(_bench.Route("amq.topic", key + "y"));
        Assert.Equal(["q"], _bench.Route("amq.topic", key + "z"));
    }

    [Theory]
    [InlineData("", "", true)]
    [InlineData("'x-match':'any'", "'a':1", false)]
    [InlineData("'a':1,'b':2", "'a':1", false)]
    [InlineData("'a':1,'b':2", "'b':2,'a':1,'c':3", true)]
    [InlineData("'x-match':'any','a':1,'b':2", "'b':2", true)]
    [InlineData("'a':1", "'a':'1'", false)]
    [InlineData("'a':null", "'a':5", true)]
    [InlineData("'a':null", "", false)]
    [InlineData("'x-a':1", "", true)]
    [InlineData("'x-match':'all-with-x','x-a':1", "", false)]
    [InlineData("'x-match':'any-with-x','x-a':1", "'x-a':1", true)]
    public void A_headers_exchange_follows_x_match(string arguments, string headers, bool isRouted)
    {
        _bench.Bind("amq.headers", "q", "ignored", arguments);
        Assert.Equal(isRouted, _bench.Route("amq.headers", headers: headers) is ["q"]);
    }

    [Property(MaxTest = 100)]
    public void A_headers_exchange_agrees_with_a_check_of_every_binding(int seed)
    {
        var (random, bench) = (new Random(seed), new TopologyBench());
        string[] modes = ["all", "any", "all-with-x", "any-with-x"];
        string[] names = ["a", "b", "c", "d", "e", "f", "g", "h", "i", "j", "x-a"];
        string[] values = ["1", "1", "1", "1", "2", "'1'", "1.5", "true", "null", "[1]"];
        BindingDeclaration[] all = [.. Enumerable.Range(10, 40).Select(i =>
            bench.Bind("amq.headers", $"q{i}", "", $"'x-match':'{modes[i % 4]}'{Draw(random.Next(2) == 0 ? 3 : 12)}"))];
        Array.ForEach(all[..10], each => bench.Apply(new DeclarationRemoved(each)));
        foreach (string headers in Enumerable.Range(0, 30).Select(_ => $"'z':0{Draw(12)}")
            .Concat(all.Select(each => string.Join(',', each.Arguments.Fields.Select(at => $"'{at.Name}':1")))))
        {
            Assert.Equal(
                all[10..].Where(each => Matches(each.Arguments, TopologyBench.Table(headers)))
                    .Select(each => each.Destination),
                bench.Route("amq.headers", headers: headers));
        }

        string Draw(int limit)
        {
            int choices = random.Next(2) == 0 ? 1 : values.Length;
            random.Shuffle(names);
            return string.Concat(
                names.Take(random.Next(limit)).Select(name => $",'{name}':{values[random.Next(choices)]}"));
        }

        static bool Matches(FieldTable arguments, FieldTable headers)
        {
            string mode = arguments["x-match"].AsText!;
            bool[] results =
            [
                .. from each in arguments.Fields
                   where each.Name != "x-match" && (each.Name != "x-a" || mode.EndsWith('x'))
                   select !headers[each.Name].IsMissing
                       && (each.Value.Kind == FieldKind.Void || each.Value.IsEquivalentTo(headers[each.Name])),
            ];
            return mode.StartsWith("any", StringComparison.Ordinal) ? results.Contains(true) : !results.Contains(false);
        }
    }

    [Fact]
    public void A_header_matches_an_equivalent_value_of_another_type()
    {
        (FieldValue Bound, FieldValue Sent)[] pairs =
        [
            (FieldValue.Of(-7L), FieldValue.From(FieldKind.I8, new byte[] { 0xf9 })),
            (FieldValue.Of(1.5), FieldValue.From(FieldKind.F32, new byte[] { 0x3f, 0xc0, 0, 0 })),
            (FieldValue.Of(2.5), FieldValue.From(FieldKind.Scaled, new byte[] { 1, 0, 0, 0, 25 })),
            (FieldValue.Of(0.0), FieldValue.Of(double.NegativeZero)),
            (FieldValue.Of(true), FieldValue.From(FieldKind.Bool, new byte[] { 2 })),
            (FieldValue.Of("a"), FieldValue.From(FieldKind.Bytes, "a"u8.ToArray())),
        ];
        BindingDeclaration other = _bench.Bind("amq.headers", "q", arguments: "'other':1");
        Assert.All(pairs, pair =>
        {
            _bench.Apply(other with { Arguments = FieldTable.Of(("h", pair.Bound)) });
            FieldTable headers = FieldTable.Of(("h", pair.Sent));
            Assert.Single(new RouteMatcher().Match(_bench.Image, "/", "amq.headers", "", headers));
        });
    }

    // Allocated bytes stand for the work, because reading a binding's arguments allocates.
    [Theory]
    [InlineData("all")]
    [InlineData("any")]
    public void A_headers_exchange_does_not_read_the_bindings_for_other_values(string mode)
    {
        Assert.InRange(AllocatedBeside(2000), 1, 2 * AllocatedBeside(20));

        long AllocatedBeside(int idle)
        {
            TopologyBench bench = new();
            string shared = mode == "all" ? "'format':'pdf'," : "";
            for (int i = 0; i < idle; i++)
                bench.Bind("amq.headers", $"q{i}", "", $"{shared}'tenant':{i},'x-match':'{mode}'");
            bench.Route("amq.headers", headers: "'format':'pdf','tenant':7");
            long before = GC.GetAllocatedBytesForCurrentThread();
            Assert.Equal(["q7"], bench.Route("amq.headers", headers: "'format':'pdf','tenant':7"));
            return GC.GetAllocatedBytesForCurrentThread() - before;
        }
    }

    [Fact]
    public void Cycles_extra_keys_and_a_binding_to_its_topic_give_a_queue_one_copy()
    {
        TopicImage native = _bench.Topic("a", isQueue: true);
        _bench.Link("amq.direct", "amq.fanout", "k");
        _bench.Link("amq.fanout", "amq.direct");
        _bench.Apply(new BindingDeclaration("/", "amq.fanout", BindingKind.Topic, "a") { Target = native.Id });
        _bench.Bind("amq.direct", "a", "k");
        _bench.Bind("amq.direct", "b", "hidden");
        _bench.Bind("amq.direct", "c", "#");

        Assert.Equal(["a", "b"], _bench.Route("amq.direct", "k", "'CC':['k',1],'BCC':['hidden']"));
        Assert.Equal(["a", "c"], _bench.Route("", "a", "'CC':['a','c','missing']"));
        Assert.NotNull(RouteMatcher.CheckKeys(TopologyBench.Table("'CC':'k'")));
    }

    [Fact]
    public void An_alternate_exchange_gets_only_what_matches_no_binding()
    {
        _bench.Exchange("x", "direct", arguments: "'alternate-exchange':'y'");
        Assert.Empty(_bench.Route("x"));
        _bench.Exchange("y", arguments: "'alternate-exchange':'x'");
        Assert.Empty(_bench.Route("x"));
        _bench.Bind("y", "rest");
        _bench.Link("x", "amq.fanout", "dead end");

        Assert.Equal(["rest"], _bench.Route("x", "other"));
        Assert.Empty(_bench.Route("x", "dead end"));
    }
}
