using Broker.Server.Configuration;
using Broker.Server.Node;
using Xunit;

namespace Broker.Server.Tests.Node;

public sealed class NodePeersTests
{
    [Theory]
    [InlineData(1, 16_384, 65_536, 1)]
    [InlineData(16, 16_384, 65_536, 4)]
    [InlineData(64, 16_384, 65_536, 8)]
    [InlineData(16, 384, 65_536, 1)]
    [InlineData(16, 16_384, 1024, 1)]
    public void Append_connections_follow_the_scarcest_resource(int loops, long heapMib, int files, int expected)
    {
        var threads = new ThreadCounts { GroupLoops = loops };
        var limits = new ResourceLimits(heapMib << 20, files);

        Assert.Equal(1, NodePeers.AppendConnectionsFor(threads, limits));
        Assert.Equal(expected, NodePeers.AppendConnectionsFor(threads with { ScalesWithHost = true }, limits));
    }
}
