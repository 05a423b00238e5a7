using Broker.Metadata;
using Broker.Tiering.Uploads;

namespace Broker.Tiering.Tests.Uploads;

public sealed class EvictionLimitTests
{
    [Theory]
    [InlineData(-2, -2, 1000, 900, 800)]
    [InlineData(-1, -1, 1000, -1, -1)]
    [InlineData(10, 300, 1000, 990, 300)]
    [InlineData(-1, -1, 999, -1, 500)]
    [InlineData(-1, 300, 999, -1, 300)]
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

    [Fact]
    public void A_large_disk_is_used_up_to_four_fifths()
    {
        Assert.Equal(DiskPressure.None, Eviction.PressureOf(freeBytes: 100L << 30, logBytes: 400L << 30));
        Assert.Equal(DiskPressure.High, Eviction.PressureOf(freeBytes: 99L << 30, logBytes: 400L << 30));
    }
}
