using System.Collections.Concurrent;
using Broker.Client.Tests.Threads;
using Broker.Model;
using Broker.Protocol;
using Broker.Protocol.Messages;
using Broker.Protocol.Records;

namespace Broker.Client.Tests;

/// <summary>Three addresses without sockets, at which scripted brokers of any cluster start and stop.</summary>
internal sealed class ScriptedNetwork
{
    private readonly ConcurrentDictionary<int, (ScriptedBroker Broker, Lock Serving)> _hosts = [];
    private readonly ConcurrentQueue<(int Host, MemoryConnection Connection)> _connections = [];

    public short ApiVersionsVersion { get; set; } = 5;

    /// <summary>The broker that accepted each produce request, as "cluster/id".</summary>
    public ConcurrentQueue<string> Written { get; } = [];

    public ConcurrentQueue<(long Producer, int Sequence)> Batches { get; } = [];

    /// <summary>No request times out during a test.</summary>
    public ClientOptions Options => new()
    {
        BootstrapServers = [At(3), At(2), At(1)],
        OpenTunnel = OpenAsync,
        RequestTimeout = TimeSpan.FromHours(1),
        SilenceLimit = TimeSpan.FromMilliseconds(20),
    };

    public ScriptedBroker this[int host] => _hosts[host].Broker;

    public static HostAndPort At(int host) => new("127.0.0.1", host);

    /// <summary>Starts the cluster's brokers in place of those on their hosts.</summary>
    public ScriptedCluster Start(ScriptedCluster cluster)
    {
        Stop(cluster.Hosts);
        foreach ((int index, int host) in cluster.Hosts.Index())
            _hosts[host] = (Create(cluster, new BrokerId(index + 1)), new());
        return cluster;
    }

    public void Stop(params int[] hosts)
    {
        foreach (int host in hosts)
            _hosts.TryRemove(host, out _);
        foreach (var each in _connections.Where(each => hosts.Contains(each.Host)))
            each.Connection.Disconnect();
    }

    private static ApiVersionsResponse Versions(short ownVersion)
    {
        ApiVersionsResponse response = new();
        foreach (ApiDescription api in ApiCatalogue.All)
        {
            short max = api.Key == ApiKey.ApiVersions ? ownVersion : api.MaxVersion;
            response.ApiKeys.Add(new() { ApiKey = (short)api.Key, MinVersion = api.MinVersion, MaxVersion = max });
        }

        return response;
    }

    private ScriptedBroker Create(ScriptedCluster cluster, BrokerId id)
    {
        ScriptedBroker broker = new(listens: false);
        broker.On<ApiVersionsRequest>(ApiKey.ApiVersions, request =>
            request.ClusterId is null || (request.ClusterId, request.NodeId) == (cluster.Id, id)
                ? Versions(ApiVersionsVersion)
                : new ApiVersionsResponse { ErrorCode = ErrorCode.RebootstrapRequired });
        broker.On<SaslHandshakeRequest>(ApiKey.SaslHandshake, _ => new SaslHandshakeResponse());
        broker.On<SaslAuthenticateRequest>(
            ApiKey.SaslAuthenticate, _ => new SaslAuthenticateResponse { ErrorCode = cluster.Login });
        broker.On<MetadataRequest>(ApiKey.Metadata, cluster.Metadata);
        broker.On<DescribeClusterRequest>(ApiKey.DescribeCluster, _ => cluster.Describe());
        broker.On<InitProducerIdRequest>(
            ApiKey.InitProducerId, _ => new InitProducerIdResponse { ProducerId = new(cluster.ProducerId) });
        broker.On<ProduceRequest>(ApiKey.Produce, request =>
        {
            Written.Enqueue($"{cluster.Id}/{id}");
            var header = RecordBatchHeader.Read(request.TopicData[0].PartitionData[0].Records.Memory.Span);
            Batches.Enqueue((header.ProducerId.Value, header.BaseSequence));
            ProduceResponse response = new() { Responses = { new() { Name = "t" } } };
            foreach (var partition in request.TopicData[0].PartitionData)
                response.Responses[0].PartitionResponses.Add().Index = partition.Index;
            return response;
        });
        return broker;
    }

    private Task<Stream> OpenAsync(HostAndPort address, CancellationToken token)
    {
        if (!_hosts.TryGetValue(address.Port, out var host))
            throw new IOException("Connection refused");
        MemoryConnection connection = new(host.Broker, host.Serving);
        _connections.Enqueue((address.Port, connection));
        return Task.FromResult<Stream>(connection);
    }
}
