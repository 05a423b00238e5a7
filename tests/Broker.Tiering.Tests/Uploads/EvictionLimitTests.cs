using Broker.Metadata;
using Broker.Tiering.Uploads;

namespace Broker.Tiering.Tests.Uploads;

public sealed class EvictionLimitTests
{
    [Theory]
    [InlineData(-2, -2, 250, 900, 800)]
    [InlineData(-1, -1, 250, -1, -1)]
    [InlineData(10, 300, 250, 990, 300)]
    [InlineData(-1, -1, 249, -1, 500)]
    [InlineData(-1, 300, 249, -1, 300)]
    [InlineData(-1, -1, 0, -1, 0)]
    public void Disk_pressure_lowers_the_local_limits(long ms, long bytes, long free, long olderThan, long maxBytes)
    {
        TopicSettings settings = TopicSettings.Default with
        {
            RetentionMs = 100,
            RetentionBytes = 800,
            LocalRetentionMs = ms,
            LocalRetentionBytes = bytes,
        };
        Assert.Equal(
            (olderThan, maxBytes),
            Eviction.LimitsOf(settings, Eviction.PressureOf(free, logBytes: 1000), size: 1000, now: 1000));
    }
}
