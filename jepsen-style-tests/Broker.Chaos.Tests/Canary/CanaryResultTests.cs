using Broker.Chaos.Canary;
using Xunit;

namespace Broker.Chaos.Tests.Canary;

public sealed class CanaryResultTests
{
    [Theory]
    [InlineData(5, 5, null, "Passed")]
    [InlineData(5, 5, 30, "Failed")]
    [InlineData(0, 0, 30, "Failed")]
    [InlineData(5, 5, 12, "Inconclusive")]
    [InlineData(0, 0, null, "Inconclusive")]
    [InlineData(5, 0, null, "Inconclusive")]
    public void The_canary_passes_only_if_its_writes_resumed(int written, int read, int? stalled, string outcome)
    {
        CanaryCounts counts = new() { Acknowledged = written, Verified = read };

        CanaryResult result = new(counts, stalled * TimeSpan.FromSeconds(1), MaxWritePause: null);

        Assert.Equal(outcome, $"{result.Outcome}");
    }
}
