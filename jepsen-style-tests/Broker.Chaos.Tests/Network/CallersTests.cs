using System.Net;
using System.Net.Sockets;
using Broker.Chaos.Network;
using Xunit;

namespace Broker.Chaos.Tests.Network;

public sealed class CallersTests
{
    [Fact]
    public async Task A_burst_of_lookups_finds_the_process_of_a_connection_that_is_newer_than_the_last_scan()
    {
        using TcpListener listener = new(IPAddress.Loopback, 0);
        listener.Start();
        int port = ((IPEndPoint)listener.LocalEndpoint).Port;
        Callers callers = new();
        callers.Track(7, Environment.ProcessId);
        Assert.Equal(Callers.Unknown, await callers.FindAsync(1, port));

        using TcpClient client = new();
        await client.ConnectAsync(IPAddress.Loopback, port, TestContext.Current.CancellationToken);
        int from = ((IPEndPoint)client.Client.LocalEndPoint!).Port;
        int[] found = await Task.WhenAll(Enumerable.Range(0, 1000).Select(_ => callers.FindAsync(from, port)));

        // The kernel may skip a line of its table while other sockets close, so one scan in a burst can miss.
        Assert.Contains(7, found.Append(await callers.FindAsync(from, port)));
        Assert.All(found, each => Assert.True(each is 7 or Callers.Unknown));
    }
}
