using Broker.Amqp.Subscriptions;
using Xunit;

namespace Broker.Amqp.Tests.Subscriptions;

public sealed class PeerClaimsTests
{
    [Theory]
    [InlineData(true, null, "010000000000000000")]
    [InlineData(false, 300L, "02000000000000012C")]
    public void The_wire_bytes_never_change(bool isChanging, long? definition, string response)
    {
        var claim = new Claim(isChanging, definition);
        Assert.Equal(169, PeerClaims.Call.Method.Number);
        Assert.Equal("67C3BC", Convert.ToHexString(PeerClaims.Call.Request.Encode("gü").Span));
        Assert.Equal(response, Convert.ToHexString(PeerClaims.Call.Response.Encode(claim).Span));
        Assert.Equal(claim, PeerClaims.Call.Response.Decode(Convert.FromHexString(response)));
    }
}
