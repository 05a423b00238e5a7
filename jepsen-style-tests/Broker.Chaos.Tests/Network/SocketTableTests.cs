using System.Net;
using System.Net.Sockets;
using Broker.Chaos.Clusters;
using Broker.Chaos.Network;
using Xunit;

namespace Broker.Chaos.Tests.Network;

public sealed class SocketTableTests
{
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task The_lookup_and_the_scan_find_the_inode_of_a_socket(bool isDualMode)
    {
        CancellationToken token = TestContext.Current.CancellationToken;
        using TcpListener listener = new(IPAddress.Loopback, 0);
        listener.Start();
        using Socket socket = isDualMode
            ? new(SocketType.Stream, ProtocolType.Tcp)
            : new(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
        await socket.ConnectAsync(listener.LocalEndpoint, token);
        SocketPorts ports = new(((IPEndPoint)socket.LocalEndPoint!).Port, ((IPEndPoint)socket.RemoteEndPoint!).Port);
        HashSet<SocketPorts> wanted = [ports with { Local = 1 }, ports];

        await AssertFindsAsync(SocketTable.InodesOf);
        await AssertFindsAsync(SocketTable.Scan);

        async Task AssertFindsAsync(Func<HashSet<SocketPorts>, Dictionary<SocketPorts, uint>> find)
        {
            // A scan can miss a line while other sockets close.
            Dictionary<SocketPorts, uint> found = [];
            await Deadline.UntilAsync(
                "the socket", TimeSpan.FromMinutes(1), () => Task.FromResult((found = find(wanted)).Count > 0), token);
            Assert.Equal([ports], found.Keys);
            Assert.Equal(new FileInfo($"/proc/self/fd/{socket.Handle}").LinkTarget, $"socket:[{found[ports]}]");
        }
    }
}
