using Xunit;

namespace Broker.Metadata.Tests.Records;

public sealed class TopicOpeningTests
{
    [Theory]
    [InlineData(100, -1, 99, 999, true)]
    [InlineData(100, -1, 100, 0, false)]
    [InlineData(100, -1, 0, 1000, false)]
    [InlineData(-1, 500, 1_000_000, 499, true)]
    [InlineData(-1, 500, 0, 500, false)]
    public void Copied_records_stay_for_a_retention_period_or_a_segment(
        long ms, long bytes, long elapsed, long newBytes, bool keeps) =>
        Assert.Equal(keeps, new TopicOpening(7, ms, bytes).KeepsCopied(SettingsOf(ms, bytes), 7 + elapsed, newBytes));

    [Theory]
    [InlineData(99, -1, false)]
    [InlineData(100, 5000, false)]
    [InlineData(101, -1, true)]
    [InlineData(-1, -1, true)]
    public void A_lowered_limit_applies_at_once(long ms, long bytes, bool keeps) =>
        Assert.Equal(keeps, new TopicOpening(7, 100, -1).KeepsCopied(SettingsOf(ms, bytes), 7, 0));

    private static TopicSettings SettingsOf(long ms, long bytes) =>
        TopicSettings.Default with { RetentionMs = ms, RetentionBytes = bytes, SegmentBytes = 1000 };
}
