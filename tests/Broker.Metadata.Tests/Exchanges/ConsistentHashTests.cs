using Broker.Metadata.Exchanges;
using Xunit;

namespace Broker.Metadata.Tests.Exchanges;

public sealed class ConsistentHashTests
{
    private readonly TopologyBench _bench = new();

    [Fact]
    public void Keys_follow_the_weights_and_a_new_queue_takes_only_its_share()
    {
        _bench.Exchange("x", ExchangeDeclaration.ConsistentHash);
        _bench.Bind("x", "a", "1");
        _bench.Bind("x", "b", "3");
        string[] before = RouteAll();
        _bench.Bind("x", "c", "4");
        string[] after = RouteAll();

        Assert.InRange(before.Count(each => each == "a"), 900, 1100);
        Assert.InRange(after.Count(each => each == "c"), 1880, 2120);
        Assert.DoesNotContain(before.Zip(after), each => each.First != each.Second && each.Second != "c");

        // Brokers of different releases must agree during an upgrade.
        Assert.Equal("ccaccacbcccbcccccabccbba", string.Concat(after[..24]));

        string[] RouteAll() => [.. Enumerable.Range(0, 4000).Select(key => _bench.Route("x", $"{key}").Single())];
    }

    [Fact]
    public void A_header_can_replace_the_routing_key()
    {
        _bench.Exchange("x", ExchangeDeclaration.ConsistentHash, arguments: "'hash-header':'h'");
        Array.ForEach(["a", "b"], queue => _bench.Bind("x", queue, "1"));

        Assert.Single(Enumerable.Range(0, 50).SelectMany(key => _bench.Route("x", $"{key}", "'h':7")).Distinct());
        Assert.Equal(2, Enumerable.Range(0, 50).SelectMany(n => _bench.Route("x", "", $"'h':{n}")).Distinct().Count());
    }

    [Theory]
    [InlineData("")]
    [InlineData("0")]
    [InlineData("a.b")]
    public void A_binding_key_must_be_a_weight(string key) => Assert.Contains("weight", DeclarationRules.Check(
        new("/", "x", BindingKind.Queue, "q", key), new("/", "x", ExchangeDeclaration.ConsistentHash)));
}
