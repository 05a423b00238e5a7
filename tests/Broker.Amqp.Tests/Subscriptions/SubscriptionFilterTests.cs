using Broker.Amqp.Selectors;
using Broker.Metadata;
using Broker.Server.Routing;
using Microsoft.Azure.Amqp.Encoding;
using Microsoft.Azure.Amqp.Framing;

namespace Broker.Amqp.Tests.Subscriptions;

public sealed class SubscriptionFilterTests
{
    [Theory]
    [InlineData("a='x y'and\n b>1", true, true)]
    [InlineData("a='x y'and\n b>1", false, false)]
    [InlineData("a = 'xy' AND b > 1", true, false)]
    [InlineData("A = 'x y' AND b > 1", true, false)]
    [InlineData("a = \"x y\" AND b > 1", true, false)]
    [InlineData("a = 'x y'", true, false)]
    [InlineData(" ", true, false)]
    public void Only_spacing_and_the_case_of_keywords_may_differ(string selector, bool isNoLocal, bool expected)
    {
        SubscriptionFilter stored = Of(" a = 'x y' AND b > 1 ", isNoLocal: true);

        Assert.Equal(
            expected, Of(selector, isNoLocal).IsEquivalentTo(SubscriptionConfigs.HashOf(stored.Id), stored.Selector));
    }

    private static SubscriptionFilter Of(string selector, bool isNoLocal)
    {
        FilterSet filters = Peer.From("news", selector).FilterSet;
        if (isNoLocal)
            filters["no-local"] = new DescribedType(0x0000468C00000003UL, "");
        var filter = new MessageFilter(filters, origin: 7);
        return new(filter.Text, filter.SelectorText);
    }
}
