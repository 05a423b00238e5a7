using System.Buffers.Binary;
using System.Collections.Concurrent;
using System.Net;
using System.Net.Sockets;
using System.Security.Cryptography;
using System.Text;
using Broker.Interop.Tests.Upgrades;
using Broker.Protocol;
using Broker.Protocol.Messages;
using Broker.Protocol.Records;
using RabbitMQ.Client;
using RabbitMQ.Client.Events;
using RabbitMQ.Client.Exceptions;

namespace Broker.Interop.Tests.Cluster;

/// <summary>
/// Many clients of one broker with large messages, over all protocols. They reconnect when the broker sheds them, and
/// each stops after a fixed number of rounds.
/// </summary>
internal sealed class TrafficFlood(BrokerProcess broker, int amqpPort) : IAsyncDisposable
{
    public const string Topic = "bulk";
    public const int Partitions = 3;

    private const int Clients = 20;
    private const int Rounds = 100;
    private const string Durable = "durable";
    private const string Transient = "transient";

    private static readonly byte[] Body = RandomNumberGenerator.GetBytes(900_000);
    private static readonly TimeSpan Pause = TimeSpan.FromSeconds(3);

    private readonly CancellationTokenSource _stop = new();
    private readonly HttpClient _http = new();
    private readonly List<Task> _clients = [];
    private readonly ConcurrentBag<TcpClient> _idle = [];
    private readonly ConcurrentDictionary<string, bool> _hasSucceeded = [];
    private readonly ConnectionFactory _amqp =
        new() { HostName = "127.0.0.1", Port = amqpPort, AutomaticRecoveryEnabled = false };

    private IConnection? _owner;
    private int _produced;

    /// <summary>The rounds of large produce requests that have received their responses.</summary>
    public int Produced => Volatile.Read(ref _produced);

    /// <summary>The named loads that have not had a successful round yet.</summary>
    public string[] Unserved => [.. _hasSucceeded.Where(each => !each.Value).Select(each => each.Key)];

    private CancellationToken Token => _stop.Token;

    /// <summary>Backlogs move to disk at half of their budget, which has the size of the AMQP budgets.</summary>
    public static bool IsTransientMemoryFull(Dictionary<string, long> metrics) => metrics["transient_disk_bytes"] > 0
        && metrics["transient_memory_bytes"] + Body.Length > metrics["amqp_memory_limit_bytes state"] / 2;

    /// <summary>Declares the queues, which a full metadata budget would refuse, and fills the transient one.</summary>
    public async Task PrepareAsync()
    {
        _owner = await _amqp.CreateConnectionAsync(Token);
        IChannel channel = await _owner.CreateChannelAsync(new(true, true), Token);
        await channel.QueueDeclareAsync(Durable, true, false, false, cancellationToken: Token);
        await channel.QueueDeclareAsync(Transient, false, true, false, cancellationToken: Token);
        for (int i = 0; i < 6; i++)
            await channel.BasicPublishAsync("", Transient, Body, Token);

        // An open transaction holds its messages in the budget for AMQP state.
        for (int i = 0; i < 5; i++)
        {
            IChannel transaction = await _owner.CreateChannelAsync(null, Token);
            await transaction.TxSelectAsync(Token);
            await transaction.BasicPublishAsync("", Durable, Body, Token);
        }
    }

    /// <summary>Publishes until one more message would move the transient queue's backlog to disk again.</summary>
    public async Task FillTransientMemoryAsync()
    {
        await using IChannel channel = await _owner!.CreateChannelAsync(new(true, true), Token);
        await Deadline.UntilAsync("full transient memory", TimeSpan.FromMinutes(1), async () =>
        {
            if (IsTransientMemoryFull(await BrokerMetrics.ByBudgetAsync(broker, Token)))
                return true;
            await channel.BasicPublishAsync("", Transient, Body, Token);
            return false;
        });
    }

    public async Task OpenIdleConnectionsAsync(int count)
    {
        for (int i = 0; i < count; i++)
            _idle.Add(await SendAsync(Encode(new ApiVersionsRequest(), 0), 1));
    }

    /// <summary>The clients replace as many idle connections, because an exhausted broker accepts few more.</summary>
    public void Start()
    {
        for (int i = 0; i < 5 * Clients && _idle.TryTake(out TcpClient? idle); i++)
            idle.Dispose();
        byte[] produce = [.. Enumerable.Range(0, Partitions).SelectMany(Produce)];
        byte[] fetch = [.. Enumerable.Range(0, Partitions).SelectMany(Fetch)];
        var metadata = new MetadataRequest { Topics = new(), AllowAutoTopicCreation = false };
        for (int i = 0; i < 4000; i++)
            metadata.Topics.Add().Name = $"{i}".PadRight(240, 'x');
        byte[] describe = Encode(metadata, 8);
        string records = $"http://{broker.Http}/api/v1/topics/{Topic}/records";
        string json = $$"""{"records":[{"value":"{{new string('x', Body.Length)}}"}]}""";
        for (int i = 0; i < Clients; i++)
        {
            Repeat(() => ProduceAsync(produce));
            Repeat(() => SendWithoutReadingAsync(fetch, 10));
            Repeat(PublishAndConsumeAsync);
            if (i % 4 != 0)
                continue;
            Repeat(() => SendWithoutReadingAsync(describe, 8));
            Repeat("HTTP bodies", async () => await PostAsync(records, json) < HttpStatusCode.MultipleChoices);
        }
    }

    /// <summary>Adds a client, whose rounds return whether they have succeeded.</summary>
    public void Repeat(string load, Func<Task<bool>> round)
    {
        _hasSucceeded.TryAdd(load, false);
        Repeat(async () =>
        {
            if (await round())
                _hasSucceeded[load] = true;
        });
    }

    /// <summary>Sends the requests one at a time over a new connection.</summary>
    public async Task<List<T>> CallAsync<T>(short version, IEnumerable<IRequestFor<T>> requests)
        where T : class, IResponse, new()
    {
        using var client = new TcpClient();
        await client.ConnectAsync(IPEndPoint.Parse(broker.Client), Token);
        List<T> responses = [];
        foreach (IRequestFor<T> request in requests)
        {
            await client.GetStream().WriteAsync(Encode(request, version), Token);
            responses.Add(Decode(request.ApiKey, await ReceiveAsync(client)));
        }

        return responses;

        T Decode(ApiKey api, byte[] bytes)
        {
            var reader = new ProtocolReader(bytes);
            ResponseHeader.Read(ref reader, ApiCatalogue.Of(api), version);
            var response = new T();
            response.Read(ref reader, version);
            return response;
        }
    }

    public async Task<HttpStatusCode> PostAsync(string url, string json)
    {
        using var body = new StringContent(json, Encoding.UTF8, "application/json");
        using HttpResponseMessage response = await _http.PostAsync(url, body, Token);
        return response.StatusCode;
    }

    public async ValueTask DisposeAsync()
    {
        await _stop.CancelAsync();
        foreach (TcpClient client in _idle)
            client.Dispose();
        if (_owner is not null)
            await _owner.AbortAsync();
        await Task.WhenAll(_clients);
        _http.Dispose();
        _stop.Dispose();
    }

    private static byte[] Produce(int partition)
    {
        using var batch = new RecordBatchBuilder();
        batch.Append(DateTimeOffset.UtcNow.ToUnixTimeMilliseconds(), null, Body);
        var request = new ProduceRequest { Acks = -1, TimeoutMs = 30_000 };
        request.TopicData.Add().Name = Topic;
        var data = request.TopicData[0].PartitionData.Add();
        (data.Index, data.Records) = (partition, batch.Build().ToArray());
        return Encode(request, 9);
    }

    private static byte[] Fetch(int partition)
    {
        var request = new FetchRequest { MaxBytes = 8 << 20, MinBytes = 1, MaxWaitMs = 500 };
        request.Topics.Add().Topic = Topic;
        var read = request.Topics[0].Partitions.Add();
        (read.Partition, read.PartitionMaxBytes) = (partition, request.MaxBytes);
        return Encode(request, 4);
    }

    private static byte[] Encode<T>(IRequestFor<T> request, short version)
        where T : class, IResponse, new()
    {
        using var writer = new ProtocolWriter();
        Frame.WriteRequest(writer, RequestHeader.For(request.ApiKey, version, 0, "flood"), request);
        return writer.ToArray();
    }

    private void Repeat(Func<Task> round) => _clients.Add(Task.Run(
        async () =>
        {
            for (int i = 0; i < Rounds && !Token.IsCancellationRequested; i++)
            {
                try
                {
                    await Task.WhenAll(round(), Task.Delay(Pause, Token));
                }
                catch (Exception refusal) when (refusal is IOException or SocketException or HttpRequestException
                    or OperationCanceledException or RabbitMQClientException or TimeoutException)
                {
                    // The broker may refuse or disconnect any of these clients.
                }
            }
        },
        CancellationToken.None));

    private async Task<TcpClient> SendAsync(byte[] request, int times)
    {
        var client = new TcpClient { ReceiveBufferSize = 4096 };
        try
        {
            await client.ConnectAsync(IPEndPoint.Parse(broker.Client), Token);
            for (int i = 0; i < times; i++)
                await client.GetStream().WriteAsync(request, Token);
            return client;
        }
        catch
        {
            client.Dispose();
            throw;
        }
    }

    private async Task SendWithoutReadingAsync(byte[] request, int times)
    {
        using TcpClient client = await SendAsync(request, times);
        await Task.Delay(Pause, Token);
    }

    private async Task ProduceAsync(byte[] requests)
    {
        using TcpClient client = await SendAsync(requests, 1);
        for (int i = 0; i < Partitions; i++)
            await ReceiveAsync(client);
        Interlocked.Increment(ref _produced);
    }

    private async Task PublishAndConsumeAsync()
    {
        IConnection connection = await _amqp.CreateConnectionAsync(Token);
        try
        {
            IChannel channel = await connection.CreateChannelAsync(new(true, true), Token);
            await channel.BasicPublishAsync("", Durable, Body, Token);
            await channel.BasicQosAsync(0, 2, false, Token);
            await channel.BasicConsumeAsync(Durable, false, new AsyncEventingBasicConsumer(channel), Token);
            await Task.Delay(Pause, Token);
        }
        finally
        {
            await connection.AbortAsync();
        }
    }

    private async Task<byte[]> ReceiveAsync(TcpClient client)
    {
        byte[] length = new byte[sizeof(int)];
        await client.GetStream().ReadExactlyAsync(length, Token);
        byte[] response = new byte[BinaryPrimitives.ReadInt32BigEndian(length)];
        await client.GetStream().ReadExactlyAsync(response, Token);
        return response;
    }
}
