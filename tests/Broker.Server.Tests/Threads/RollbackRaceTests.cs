using Broker.Interleaving;
using Broker.Model;
using Broker.Server.Recovery.Rollbacks;
using Xunit;
using static Broker.Server.Tests.Recovery.Rollbacks.RollbackDetectorTests;

namespace Broker.Server.Tests.Threads;

[Collection(nameof(Interleavings))]
public sealed class RollbackRaceTests
{
    [Fact]
    public void A_broker_either_serves_or_is_reset_once() => Interleavings.Explore(async run =>
    {
        (int resets, bool serves) = (0, false);
        RollbackDetector detector = Detector("a", () => Interlocked.Increment(ref resets));
        await run.Together(
            () => Assert.NotNull(detector.Import(Peer, TableOf("aa").Encode())),
            () => Assert.NotNull(detector.Import(new(3), TableOf("aab").Encode())),
            () => serves = detector.TryBeginServing(ClusterId.Empty));

        Assert.Equal(serves ? 0 : 1, resets);
    });
}
