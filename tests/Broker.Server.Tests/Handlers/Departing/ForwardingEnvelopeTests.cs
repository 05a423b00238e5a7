using Broker.Model;
using Broker.Server.Handlers.Departing;
using Broker.Server.Network;
using Xunit;

namespace Broker.Server.Tests.Handlers.Departing;

public sealed class ForwardingEnvelopeTests
{
    [Fact]
    public void Corrupt_bytes_are_rejected_or_leave_a_whole_header()
    {
        var client = new ClientIdentity("client", "192.0.2.1") { Principal = new("alice") { Roles = ["a", "b"] } };
        var random = new Random(1);
        for (int run = 0; run < 2000; run++)
        {
            byte[] bytes = ForwardingEnvelope.Wrap(client, new byte[16]);
            random.NextBytes(bytes.AsSpan(random.Next(bytes.Length - 5), random.Next(6)));
            ReadOnlyMemory<byte> body = bytes.AsMemory(0, random.Next(bytes.Length + 1));

            Assert.True(ForwardingEnvelope.Unwrap(new BrokerId(1), ref body) is null || body.Length >= 8);
        }
    }
}
