using Broker.Amqp.Wire;

namespace Broker.Amqp.Tests.Wire;

public sealed class TypeValidatorTests
{
    [Theory]
    [InlineData("40")]
    [InlineData("98 00112233445566778899aabbccddeeff")]
    [InlineData("84 0011223344556677")]
    [InlineData("c1 05 02 a1016b 41")]
    [InlineData("e0 04 02 54 01 02")]
    [InlineData("e0 07 02 00 5301 45 0000", false)]
    [InlineData("f0 00000005 ffffffff 40")]
    [InlineData("a1 05 6162", false)]
    [InlineData("b0 ffffffff 00", false)]
    [InlineData("c0 03 01 40 40", false)]
    [InlineData("c1 02 01 40", false)]
    [InlineData("d0 00000004 7fffffff", false)]
    [InlineData("57 00", false)]
    public void Sizes_and_counts_must_match_the_bytes(string hex, bool isValid = true)
    {
        byte[] bytes = Convert.FromHexString(hex.Replace(" ", ""));
        if (isValid)
            Assert.Equal(bytes, Encoded.First(bytes.AsSpan(0, TypeValidator.Measure(bytes))).Bytes.ToArray());
        else
            Assert.Equal(AmqpFault.DecodeError, Assert.Throws<AmqpFault>(() => TypeValidator.Measure(bytes)).Condition);
    }

    [Theory]
    [InlineData("f000000005ffffffff40")]
    [InlineData("e0050100530145")]
    public void The_library_gets_no_array_that_expands_or_that_it_misreads(string hex)
    {
        byte[] bytes = Convert.FromHexString(hex);
        Assert.Equal(bytes.Length, TypeValidator.Measure(bytes));
        Assert.Throws<AmqpFault>(() => TypeValidator.Measure(bytes, isDecoded: true));
    }

    [Fact]
    public void Nesting_is_limited_for_lists_and_descriptors()
    {
        byte[] list = [0x45];
        for (int depth = 1; depth < TypeValidator.MaxDepth; depth++)
            list = [0xc0, (byte)(list.Length + 1), 1, .. list];

        Assert.Equal(list.Length, TypeValidator.Measure(list));
        Assert.Throws<AmqpFault>(() => TypeValidator.Measure([0xc0, (byte)(list.Length + 1), 1, .. list]));
        Assert.Contains("nested", Assert.Throws<AmqpFault>(() => TypeValidator.Measure(new byte[1 << 20])).Message);
    }
}
