using Xunit;

namespace Broker.Model.Tests;

public sealed class UnitsTests
{
    [Theory]
    [InlineData("500ms", null, 500L)]
    [InlineData(" 90 S ", null, 90_000L)]
    [InlineData(".5s", null, 500L)]
    [InlineData("10min", null, 600_000L)]
    [InlineData("1h30m", null, 5_400_000L)]
    [InlineData("7d", "s", 604_800_000L)]
    [InlineData("0.5", "s", 500L)]
    [InlineData("0", "ms", 0L)]
    [InlineData("10", null, null)]
    [InlineData("1h30", "s", null)]
    [InlineData("-5", "s", null)]
    [InlineData("", "s", null)]
    [InlineData("1M", null, null)]
    [InlineData("1.000s", null, null)]
    [InlineData("999999999999d", null, null)]
    public void A_duration_has_a_unit_or_the_default_one(string text, string? defaultUnit, long? milliseconds) =>
        Assert.Equal(milliseconds, (long?)Units.ParseDuration(text, defaultUnit)?.TotalMilliseconds);

    [Theory]
    [InlineData("100", 100L)]
    [InlineData("100b", 100L)]
    [InlineData("16k", 16_384L)]
    [InlineData("16KB", 16_384L)]
    [InlineData("1.5 MiB", 1_572_864L)]
    [InlineData("2tib", 2L << 40)]
    [InlineData("1.5", null)]
    [InlineData("5parsecs", null)]
    public void A_size_counts_in_powers_of_1024(string text, long? bytes) =>
        Assert.Equal(bytes, Units.Bytes.Parse(text));
}
