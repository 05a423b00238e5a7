using System.Buffers.Binary;
using System.Net;
using System.Net.Sockets;
using Broker.Model;
using Broker.Protocol;
using Broker.Protocol.Messages;

namespace Broker.Client.Tests;

/// <summary>
/// The only broker of a cluster, on a free port, number 1: it coordinates all groups and leads what it is said to. What
/// else it answers, the test says for each API.
/// </summary>
internal sealed class ScriptedBroker : IAsyncDisposable
{
    public static readonly BrokerId Id = new(1);

    private readonly TcpListener? _listener;
    private readonly CancellationTokenSource _end = new();
    private readonly Dictionary<ApiKey, Func<IRequest, IResponse?>> _answers = [];
    private readonly List<Task> _serving = [];
    private readonly Task _accepting;

    /// <param name="listens">False for a broker that is reached only through <see cref="Answer"/>.</param>
    public ScriptedBroker(bool listens = true)
    {
        _listener = listens ? new(IPAddress.Loopback, 0) : null;
        _listener?.Start();
        Address = new HostAndPort("127.0.0.1", (_listener?.LocalEndpoint as IPEndPoint)?.Port ?? 1);
        On<ApiVersionsRequest>(ApiKey.ApiVersions, _ => Versions());
        On<MetadataRequest>(ApiKey.Metadata, Metadata);
        On<DescribeClusterRequest>(ApiKey.DescribeCluster, _ => Cluster());
        On<FindCoordinatorRequest>(ApiKey.FindCoordinator, FoundHere);
        _accepting = AcceptAsync();
    }

    public HostAndPort Address { get; }

    /// <summary>The topics of which it leads all partitions, and how many there are of each.</summary>
    public Dictionary<string, int> Topics { get; } = new(StringComparer.Ordinal);

    /// <summary>The APIs that it serves only up to an older version.</summary>
    public Dictionary<ApiKey, short> MaxVersions { get; } = [];

    public bool IsApacheKafka { get; init; }

    /// <summary>If they are set, it reports these feature levels, and lists the Admin API.</summary>
    public (short Supported, short Finalized)? Levels { get; set; }

    /// <summary>Of all of them.</summary>
    public TopicId TopicId { get; set; }

    /// <summary>Topics that are missing are created with one partition where a request allows it.</summary>
    public bool CreatesTopics { get; init; }

    /// <summary>It accepts connections and requests, and answers none: it was halted, or cut off.</summary>
    public bool IsSilent { get; set; }

    /// <summary>Requests that are answered when the next one has come.</summary>
    public Func<IRequest, bool> Waits { get; set; } = _ => false;

    /// <param name="answer">Called by one connection at a time. Null: no answer comes.</param>
    public void On<TRequest>(ApiKey api, Func<TRequest, IResponse?> answer)
        where TRequest : IRequest => _answers[api] = request => answer((TRequest)request);

    public Task<BrokerClient> ConnectAsync(CancellationToken token) =>
        BrokerClient.ConnectAsync(new ClientOptions { BootstrapServers = [Address] }, token);

    public FindCoordinatorResponse FoundHere(FindCoordinatorRequest request)
    {
        var response = new FindCoordinatorResponse();
        foreach (string group in request.CoordinatorKeys)
        {
            FindCoordinatorResponse.Coordinator found = response.Coordinators.Add();
            (found.Key, found.NodeId) = (group, Id);
            (found.Host, found.Port) = (Address.Host, Address.Port);
        }

        return response;
    }

    public async ValueTask DisposeAsync()
    {
        await _end.CancelAsync();
        await _accepting;
        _listener?.Stop();
        await Task.WhenAll(_serving);
        _end.Dispose();
    }

    private async Task AcceptAsync()
    {
        try
        {
            while (_listener is not null)
                _serving.Add(ServeAsync(await _listener.AcceptTcpClientAsync(_end.Token)));
        }
        catch (OperationCanceledException)
        {
            // The test is over.
        }
    }

    private async Task ServeAsync(TcpClient client)
    {
        using TcpClient connection = client;
        connection.NoDelay = true;
        try
        {
            NetworkStream stream = connection.GetStream();
            byte[] length = new byte[4];
            byte[] held = [];
            while (true)
            {
                await stream.ReadExactlyAsync(length, _end.Token);
                byte[] frame = new byte[BinaryPrimitives.ReadInt32BigEndian(length)];
                await stream.ReadExactlyAsync(frame, _end.Token);
                await stream.WriteAsync(held, _end.Token);
                held = [];
                if (Answer(frame, out bool waits) is not { } answer)
                    await Task.Delay(Timeout.Infinite, _end.Token);
                else if (waits)
                    held = answer;
                else
                    await stream.WriteAsync(answer, _end.Token);
            }
        }
        catch (Exception e) when (e is IOException or OperationCanceledException)
        {
            // The client has gone, or the test is over.
        }
    }

    public byte[]? Answer(byte[] frame, out bool waits)
    {
        var reader = new ProtocolReader(frame);
        RequestHeader header = RequestHeader.Read(ref reader);
        IRequest request = header.Api!.NewRequest();
        request.Read(ref reader, header.ApiVersion);
        waits = Waits(request);
        if (IsSilent || _answers[header.ApiKey](request) is not { } response)
            return null;

        using var writer = new ProtocolWriter();
        Frame.WriteResponse(writer, header, response);
        return writer.ToArray();
    }

    private ApiVersionsResponse Versions()
    {
        var response = new ApiVersionsResponse();
        if (IsApacheKafka)
            response.SupportedFeatures.Add().Name = "metadata.version";
        if (Levels is var (supported, finalized))
        {
            response.SupportedFeatures.Add(new() { Name = "broker.version", MinVersion = 1, MaxVersion = supported });
            response.FinalizedFeatures.Add(new() { Name = "broker.version", MaxVersionLevel = finalized });
            response.FinalizedFeaturesEpoch = 1;
        }

        foreach (var api in ApiCatalogue.All.Where(a => a.Key is not ApiKey.SaslHandshake and < ApiKey.Admin
            || (a.Key == ApiKey.Admin && Levels is not null)))
        {
            ApiVersionsResponse.ApiVersion served = response.ApiKeys.Add();
            (served.ApiKey, served.MinVersion) = ((short)api.Key, api.MinVersion);
            served.MaxVersion = MaxVersions.GetValueOrDefault(api.Key, api.MaxVersion);
        }

        return response;
    }

    private MetadataResponse Metadata(MetadataRequest request)
    {
        var response = new MetadataResponse { ControllerId = Id };
        MetadataResponse.MetadataResponseBroker broker = response.Brokers.Add();
        (broker.NodeId, broker.Host, broker.Port) = (Id, Address.Host, Address.Port);
        foreach (MetadataRequest.MetadataRequestTopic asked in request.Topics ?? [])
        {
            MetadataResponse.MetadataResponseTopic topic = response.Topics.Add();
            (topic.Name, topic.TopicId) = (asked.Name, TopicId);
            if (CreatesTopics && request.AllowAutoTopicCreation)
                Topics.TryAdd(asked.Name!, 1);
            if (!Topics.TryGetValue(asked.Name ?? "", out int partitions))
                topic.ErrorCode = ErrorCode.UnknownTopicOrPartition;
            for (int index = 0; index < partitions; index++)
            {
                MetadataResponse.MetadataResponsePartition partition = topic.Partitions.Add();
                (partition.PartitionIndex, partition.LeaderId) = (index, Id);
            }
        }

        return response;
    }

    private DescribeClusterResponse Cluster()
    {
        var response = new DescribeClusterResponse { ClusterId = "scripted", ControllerId = Id };
        DescribeClusterResponse.DescribeClusterBroker broker = response.Brokers.Add();
        (broker.BrokerId, broker.Host, broker.Port) = (Id, Address.Host, Address.Port);
        return response;
    }
}
