using Broker.Metadata;
using Broker.Model;
using Broker.Server.Controller.Copies;
using Xunit;

namespace Broker.Server.Tests.Controller.Copies;

/// <summary>Broker 1 starts, and a partition is on brokers 1 to 3.</summary>
public sealed class StaleStartTests
{
    private static readonly BrokerRegistered[] Brokers = [.. Enumerable.Range(1, 4).Select(id => new BrokerRegistered(
        new(id), new(Guid.NewGuid()), new(Guid.NewGuid()), new("host", 9190 + id),
        [new("client", new("host", 9090 + id))], null, 1, FeatureLevel.Newest))];

    private static readonly StaleStart Start = new(
        ImageAt(FeatureLevel.Newest), Brokers[0] with { Process = new(Guid.NewGuid()) }, MinIndex: 5, [new(2)]);

    [Theory]
    [InlineData("usual", null)]
    [InlineData("another rack", null)]
    [InlineData("old level", null)]
    [InlineData("old peers", "older release")]
    [InlineData("lost file", "no copy")]
    [InlineData("torn file", "incomplete")]
    [InlineData("new disk", "data directory")]
    [InlineData("unregistered", "data directory")]
    [InlineData("new peer address", "addresses")]
    [InlineData("new client address", "addresses")]
    [InlineData("twin", "a copy of its data directory")]
    [InlineData("expired", "metadata.max.staleness.ms")]
    [InlineData("alone", "no majority")]
    [InlineData("other peer", "no majority")]
    public void A_broker_serves_without_the_quorum_only_if_that_is_safe_and_useful(string situation, string? obstacle)
    {
        StaleStart start = situation switch
        {
            "another rack" => Start with { Self = Start.Self with { Rack = "b" } },
            "old level" => Start with { Image = ImageAt(FeatureLevel.Floor - 1) },
            "old peers" => Start with { MayHaveOldPeers = true },
            "lost file" => Start with { MinIndex = null },
            "torn file" => Start with { MinIndex = 6 },
            "new disk" => Start with { Self = Start.Self with { Incarnation = new(Guid.NewGuid()) } },
            "unregistered" => Start with { Self = Start.Self with { Broker = new(9) } },
            "new peer address" => Start with { Self = Start.Self with { Peer = new("other", 9191) } },
            "new client address" => Start with { Self = Start.Self with { Listeners = Brokers[1].Listeners } },
            "twin" => Start with { HasTwin = true },
            "expired" => Start with { IsExpired = true },
            "alone" => Start with { Reached = [] },
            "other peer" => Start with { Reached = [new(4)] },
            _ => Start,
        };

        if (obstacle is null)
            Assert.Null(start.Obstacle);
        else
            Assert.Contains(obstacle, start.Obstacle, StringComparison.Ordinal);
    }

    private static ClusterImage ImageAt(int level) => ClusterImage.Empty.Apply(
        [
            new ClusterCreated(new(Guid.NewGuid()), level),
            .. Brokers,
            new TopicCreated(
                new(Guid.NewGuid()), "t", [[new(1), new(2), new(3)]], ClusterImage.Empty.ConfigsOf(new(1))),
        ],
        index: 5);
}
