using System.Net.Sockets;
using System.Runtime.CompilerServices;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Xunit;
using static Broker.Client.Hosting.Tests.Scenario;

namespace Broker.Client.Hosting.Tests;

public sealed class HealthCheckCostTests
{
    [Fact]
    public async Task A_check_receives_nothing_about_the_topics_that_no_handler_reads()
    {
        await using Scenario test = await CreateAsync();
        StrongBox<long> received = new();
        await using BrokerClient client = BrokerClient.Create(test.Cluster.ClientOptions with
        {
            OpenTunnel = async (address, token) =>
            {
                Socket socket = new(SocketType.Stream, ProtocolType.Tcp) { NoDelay = true };
                await socket.ConnectAsync(address.Host, address.Port, token);
                return new CountingStream(socket, received);
            },
        });
        BrokerHealthCheck check = new(client, [new("workers", ["in", "missing"])], [], TimeSpan.FromMinutes(1));
        await ReceivedAsync();
        long few = await ReceivedAsync();
        await test.Cluster.CreateTopicAsync("other", 20, Token);

        Assert.InRange(await ReceivedAsync(), 1, few);

        async Task<long> ReceivedAsync()
        {
            long before = Interlocked.Read(ref received.Value);
            HealthCheckResult result =
                await check.CheckHealthAsync(new() { Registration = new("broker", check, null, null) }, Token);
            Assert.Contains("topic 'missing' does not exist", result.Description);
            Assert.DoesNotContain("topic 'in'", result.Description);
            return Interlocked.Read(ref received.Value) - before;
        }
    }

    private sealed class CountingStream(Socket socket, StrongBox<long> received)
        : NetworkStream(socket, ownsSocket: true)
    {
        public override async ValueTask<int> ReadAsync(
            Memory<byte> buffer, CancellationToken cancellationToken = default)
        {
            int count = await base.ReadAsync(buffer, cancellationToken);
            Interlocked.Add(ref received.Value, count);
            return count;
        }
    }
}
