using Broker.Chaos.Sweeps;
using Xunit;

namespace Broker.Interop.Tests.Links;

/// <summary>Three voters and two observers, where partitions differ in whether they have a majority.</summary>
public sealed class RandomLinkTests
{
    /// <summary>These many patterns can be selected by name. The search runs two, and then new ones.</summary>
    private const int Named = 24;

    [Fact]
    [Trait("Tier", "Full")]
    public Task Each_healthy_majority_among_five_keeps_serving_with_random_links_broken() =>
        LinkTrial.RunAsync(
            5,
            (LinkTrial.Selector == "" ? Search.Seeds(2, first: 0) : Enumerable.Range(0, Named))
            .Select(LinkPattern.OfFive));
}
