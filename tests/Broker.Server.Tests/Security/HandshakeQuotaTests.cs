using Broker.Metadata;
using Broker.Model.Quotas;
using Broker.Protocol.Messages;
using Broker.Server.Security.Sasl;
using Broker.Server.Tests.Handlers;
using Xunit;

namespace Broker.Server.Tests.Security;

public sealed class HandshakeQuotaTests
{
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Requests_before_authentication_use_no_quota(bool awaitsLogin)
    {
        using var bench = new HandlerBench();
        var quota = new ClientQuota(new(ClientId: "bench"), ClientQuota.RequestPercentage, 1e-12);
        bench.Cluster.Apply(new AccessChanged([], [], [quota]));
        bench.Session.Sasl = awaitsLogin ? new SaslSession(null!, "test", _ => { }) : null;

        // Metadata stands in for the SASL requests, whose responses have no throttle time.
        MetadataResponse response = await bench.AskAsync(new MetadataRequest(), 9);

        Assert.Equal(awaitsLogin, response.ThrottleTimeMs == 0);
    }
}
