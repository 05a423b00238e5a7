using System.Buffers.Binary;
using System.Net.Sockets;
using Broker.Model;
using Broker.Protocol;
using Broker.Server.Tests.Node;
using Broker.Testing;
using Microsoft.Extensions.Logging.Abstractions;
using Xunit;

namespace Broker.Server.Tests.Network;

/// <summary>Runs alone, because it counts the allocations of the whole process.</summary>
[CollectionDefinition(nameof(WriteAllocationTests), DisableParallelization = true)]
[Collection(nameof(WriteAllocationTests))]
public sealed class WriteAllocationTests
{
    private const int Samples = 200;

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [Fact]
    public async Task A_small_write_allocates_little_on_three_brokers()
    {
        var real = BrokerEnvironment.Real(TimeProvider.System, new Random(1), NullLoggerFactory.Instance);
        using var files = (IDisposable)real.Files;
        await using TestCluster cluster = await TestCluster.StartAsync(
            new TestClusterOptions
            {
                // The tail cache fills at once, and a write has ended on all brokers when it is acknowledged.
                ConfigureOptions = options => options with { TailCacheBytes = 65_536 },
                Settings = { ["min.insync.replicas"] = "3" },
                ConfigureEnvironment = (_, test) => test with { Files = real.Files, PeerNetwork = real.PeerNetwork },
            },
            Token);
        await cluster.CreateTopicAsync("orders", 1, Token);
        using var client = new TcpClient { NoDelay = true, ReceiveTimeout = 60_000 };
        TestBroker leader = await cluster.WaitForLeaderAsync("orders", 0, Token);
        await client.ConnectAsync(leader.Address.Host, leader.Address.Port, Token);

        NetworkStream stream = client.GetStream();
        Assert.InRange(BytesPerWrite(stream, inFlight: 1), 1, 950);
        Assert.InRange(BytesPerWrite(stream, inFlight: 16), 1, 950);
    }

    // Timers and the growth of pools add to some samples, so this takes the lower quartile.
    private static long BytesPerWrite(NetworkStream stream, int inFlight)
    {
        using var writer = new ProtocolWriter();
        var request = TopicClient.RequestFor("orders", new string('x', 1024), -1, ProducerId.None, -1, -1);
        request.TimeoutMs = 60_000;
        for (int i = 0; i < inFlight; i++)
            Frame.WriteRequest(writer, RequestHeader.For(ApiKey.Produce, 7, i, "test"), request);
        byte[] requests = writer.ToArray(), response = new byte[256];
        List<long> samples = new(Samples);
        for (int sample = 0; sample < Samples; sample++)
        {
            long before = GC.GetTotalAllocatedBytes(precise: true);
            stream.Write(requests);
            int errors = 0;
            for (int i = 0; i < inFlight; i++)
            {
                stream.ReadExactly(response, 0, sizeof(int));
                stream.ReadExactly(response, 0, BinaryPrimitives.ReadInt32BigEndian(response));

                // After the correlation id, the topic count and name, and the partition count and index.
                errors |= BinaryPrimitives.ReadUInt16BigEndian(response.AsSpan(24));
            }

            if (errors == 0)
                samples.Add((GC.GetTotalAllocatedBytes(precise: true) - before) / inFlight);
        }

        Assert.InRange(samples.Count, Samples / 2, Samples);
        return samples.Order().ElementAt(samples.Count / 4);
    }
}
