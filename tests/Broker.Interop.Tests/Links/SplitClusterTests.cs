using Broker.Chaos.Network;
using Broker.Chaos.Sweeps;
using Xunit;

namespace Broker.Interop.Tests.Links;

/// <summary>Five brokers split into two sides that both lead partitions. Random patterns rarely do that.</summary>
public sealed class SplitClusterTests
{
    [Fact]
    [Trait("Tier", "Full")]
    public Task Both_sides_of_a_split_keep_serving() =>
        LinkTrial.RunAsync(5, [Split(1, 2), Split(2, 3), Split(4, 5), Split(1, 4)]);

    private static LinkPattern Split(params int[] side) => new(
        $"split-{string.Concat(side)}",
        LinkFault.Drop,
        [.. LinkGraph.AllLinks(5).Where(link => side.Contains(link.From) != side.Contains(link.To))]);
}
