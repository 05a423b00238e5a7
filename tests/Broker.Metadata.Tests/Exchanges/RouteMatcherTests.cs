using Broker.Metadata.Exchanges;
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
