using Broker.Metadata.Fields;
using FsCheck.Xunit;
using Xunit;

namespace Broker.Metadata.Tests.Fields;

public sealed class FieldTableTests
{
    private static readonly FieldTable Sample = FieldTable.Of(
        ("n", FieldValue.Of(-2)), ("s", FieldValue.Of("é")), ("d", FieldValue.Of(2.0)), ("v", FieldValue.Void),
        ("a", FieldValue.OfArray([FieldValue.Of(FieldTable.Of(("t", FieldValue.Of(true))))])));

    [Fact]
    public void A_table_has_the_wire_format() => Assert.Equal(
        "016E49FFFFFFFE" + "01735300000002C3A9" + "0164644000000000000000" + "017656"
        + "01614100000009460000000401747401",
        Convert.ToHexString(Sample.Encoded.Span));

    [Theory]
    [InlineData("62FF", -1)]
    [InlineData("42FF", 255)]
    [InlineData("73FFFE", -2)]
    [InlineData("75FFFE", 65534)]
    [InlineData("69FFFFFFFF", uint.MaxValue)]
    [InlineData("4C0000000100000000", 1L << 32)]
    public void Integers_of_any_width_are_equivalent(string encoded, long number)
    {
        Assert.True(FieldTable.TryParse(Convert.FromHexString("016E" + encoded), out FieldTable table));
        Assert.True(table["n"].IsEquivalentTo(FieldValue.Of(number)));
        Assert.False(table["n"].IsEquivalentTo(FieldValue.Of((double)number)));
        Assert.Equal(FieldTable.Of(("n", FieldValue.Of(number))), table.Normalize());
    }

    [Theory]
    [InlineData("016E")]
    [InlineData("056E56")]
    [InlineData("016E3F")]
    [InlineData("016E53000000")]
    [InlineData("016E53FFFFFFFF")]
    [InlineData("016E537FFFFFFF")]
    [InlineData("016E410000000149")]
    public void A_malformed_table_is_refused(string encoded) =>
        Assert.False(FieldTable.TryParse(Convert.FromHexString(encoded), out _));

    [Fact]
    public void Nesting_is_limited()
    {
        FieldTable table = FieldTable.Empty;
        for (int depth = 1; depth < 100; depth++, table = FieldTable.Of(("t", FieldValue.Of(table))))
            Assert.Equal(depth <= FieldTable.MaxDepth, FieldTable.TryParse(table.Encoded, out _));
    }

    [Fact]
    public void Arguments_survive_JSON() =>
        Assert.Equal(Sample.Normalize(), FieldJson.ToTable(FieldJson.FromTable(Sample)));

    [Property(MaxTest = 2000)]
    public void Any_accepted_table_can_be_changed_and_listed(byte at, byte value)
    {
        byte[] bytes = Sample.Encoded.ToArray();
        bytes[at % bytes.Length] = value;
        if (!FieldTable.TryParse(bytes, out FieldTable table))
            return;
        FieldTable changed = FieldJson.ToTable(FieldJson.FromTable(table.With("s", FieldValue.Of(7)).Without("n")));
        Assert.Equal((7L, true), (changed["s"].AsInteger!.Value, changed["n"].IsMissing));
    }
}
