using Broker.Chaos.Sweeps;
using Xunit;

namespace Broker.Interop.Tests.Links;

/// <summary>Three voters and two observers, where partitions differ in whether they have a majority.</summary>
public sealed class RandomLinkTests
{
    [Fact]
    [Trait("Tier", "Full")]
    public Task Each_healthy_majority_among_five_keeps_serving_with_random_links_broken() =>
        LinkTrial.RunAsync(5, Enumerable.Range(0, 24).Select(LinkPattern.OfFive));
}
