using System.Net;
using Broker.Server.Http;
using Broker.Workflows.Deployment.Installing;
using Xunit;

namespace Broker.Cli.Tests.Deployment.Installing;

public sealed class LinkDiagnosisTests
{
    [Theory]
    [InlineData("192.0.2.1", null, "Unreachable", "open port 9192 in this host's firewall")]
    [InlineData("192.0.2.1", null, null, "open port 9192 in this host's firewall")]
    [InlineData(null, null, "Unreachable", "open port 9192 in this host's firewall")]
    [InlineData(null, null, null, "the name c does not resolve here")]
    [InlineData("127.0.1.1", null, "UnknownName", "the name c does not resolve there")]
    [InlineData("127.0.1.1", null, null, "the name c resolves to the loopback address 127.0.1.1")]
    [InlineData("127.0.1.1", "127.0.1.1", "Unreachable", "peer.bind is the loopback address 127.0.1.1")]
    [InlineData("192.0.2.1", null, "Rejected", "its handshake with c:9192 fails")]
    public void The_likeliest_obstacle_comes_first(string? resolved, string? bound, string? reported, string text)
    {
        LinkDiagnosis diagnosis = new(new("c", 9192), Addresses(resolved), Addresses(bound));

        Assert.StartsWith(
            $"broker 1 cannot connect to this host: {text}",
            diagnosis.OfInbound(1, reported is null ? null : Enum.Parse<DialFailure>(reported)));

        static IPAddress[] Addresses(string? address) => address is null ? [] : [IPAddress.Parse(address)];
    }
}
