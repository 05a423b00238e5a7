using System.Buffers.Binary;
using System.Net.Sockets;
using Broker.Model;
using Broker.Protocol;
using Broker.Protocol.Messages;
using Xunit;

namespace Broker.Interop.Tests.Cluster;

/// <summary>Sends one broker the requests whose responses grow with the cluster, each on a new connection.</summary>
internal sealed class ListingFlood(BrokerProcess broker, int topics) : IDisposable
{
    private const sbyte TopicResource = 2;

    private readonly List<TcpClient> _stalled = [];

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    private IEnumerable<string> Names => Enumerable.Range(0, topics).Select(number => $"topic-{number}");

    public void Dispose() => _stalled.ForEach(client => client.Dispose());

    public async Task CreateTopicsAsync()
    {
        foreach (string[] names in Names.Chunk(500))
        {
            var request = new CreateTopicsRequest();
            foreach (string name in names)
                request.Topics.Add(new() { Name = name, NumPartitions = 1, ReplicationFactor = 1 });
            await SendAsync(request, 7);
        }
    }

    /// <summary>Returns the size of the response.</summary>
    public Task<int> DescribeConfigsAsync(bool repeatsOneTopic) =>
        SendAsync(ConfigsOf(repeatsOneTopic ? Enumerable.Repeat(Names.First(), topics) : Names), 4);

    public Task<int> ListTopicsAsync() => SendAsync(new MetadataRequest { Topics = null }, 12);

    /// <summary>Requests the configs of all topics, and never reads the response.</summary>
    public async Task StallAsync()
    {
        _stalled.Add(new TcpClient { ReceiveBufferSize = 4096 });
        await WriteAsync(_stalled[^1], ConfigsOf(Names), 4);
    }

    private static DescribeConfigsRequest ConfigsOf(IEnumerable<string> names)
    {
        var request = new DescribeConfigsRequest { IncludeSynonyms = true, IncludeDocumentation = true };
        foreach (string name in names)
            request.Resources.Add(new() { ResourceType = TopicResource, ResourceName = name });
        return request;
    }

    private async Task WriteAsync(TcpClient client, IRequest request, short version)
    {
        Assert.True(HostAndPort.TryParse(broker.Client, out HostAndPort address));
        await client.ConnectAsync(address.Host, address.Port, Token);
        using var writer = new ProtocolWriter();
        Frame.WriteRequest(writer, RequestHeader.For(request.ApiKey, version, 1, "listing-flood"), request);
        await client.GetStream().WriteAsync(writer.ToArray(), Token);
    }

    private async Task<int> SendAsync(IRequest request, short version)
    {
        using var client = new TcpClient();
        await WriteAsync(client, request, version);
        byte[] buffer = new byte[256 << 10];
        await client.GetStream().ReadExactlyAsync(buffer.AsMemory(0, sizeof(int)), Token);
        int length = BinaryPrimitives.ReadInt32BigEndian(buffer);
        for (int left = length; left > 0; left -= buffer.Length)
            await client.GetStream().ReadExactlyAsync(buffer.AsMemory(0, Math.Min(left, buffer.Length)), Token);
        return length;
    }
}
