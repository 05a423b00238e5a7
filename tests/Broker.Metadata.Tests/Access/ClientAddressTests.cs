using Xunit;

namespace Broker.Metadata.Tests;

public sealed class ClientAddressTests
{
    [Theory]
    [InlineData("10.1.2.3/8", "10.0.0.0/8")]
    [InlineData("0.0.0.0/0", "0.0.0.0/0")]
    [InlineData("192.0.2.1/32", "192.0.2.1/32")]
    [InlineData("2001:DB8::1/32", "2001:db8::/32")]
    [InlineData("::ffff:10.0.0.0/104", "10.0.0.0/8")]
    [InlineData("::ffff:10.0.0.0/8", null)]
    [InlineData("10.0.0.0/33", null)]
    [InlineData("::/129", null)]
    [InlineData("10/8", null)]
    [InlineData("010.0.0.0/8", null)]
    [InlineData("10.0.0.0/-1", null)]
    [InlineData("10.0.0.0/ 8", null)]
    [InlineData("10.0.0.0/", null)]
    [InlineData("10.0.0.0/8/8", null)]
    [InlineData("fe80::%1/64", null)]
    [InlineData("10.0.0.1", null)]
    public void A_range_is_in_CIDR_notation(string text, string? range) =>
        Assert.Equal(range, ClientAddress.RangeOf(text)?.ToString());
}
