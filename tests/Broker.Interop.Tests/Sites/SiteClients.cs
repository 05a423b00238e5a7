using System.Collections.Concurrent;
using Broker.Client;
using Confluent.Kafka;
using Xunit;
using TopicPartition = Confluent.Kafka.TopicPartition;

namespace Broker.Interop.Tests.Sites;

/// <summary>librdkafka's producers and consumer, and the SDK's on a queue. Each value is a new number.</summary>
internal sealed class SiteClients(ClientOptions connection) : IAsyncDisposable
{
    public const int Partitions = 3;

    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(20);
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(60);

    private readonly CancellationTokenSource _writing = new();
    private readonly CancellationTokenSource _reading = new();
    private readonly BrokerClient _client = BrokerClient.Create(connection);
    private Task[] _writers = [];
    private Task[] _readers = [];

    /// <summary>By topic.</summary>
    public Dictionary<string, ConcurrentQueue<string>> Acknowledged { get; } =
        new() { ["events"] = [], ["ledger"] = [], ["jobs"] = [] };

    public Dictionary<string, ConcurrentQueue<string>> Received { get; } = new() { ["events"] = [], ["jobs"] = [] };

    /// <summary>Turns on the error handling that librdkafka needs for a failover, but not for a switch.</summary>
    public bool ExpectsLoss { get; set; }

    public Task Failure => Array.Find([.. _writers, .. _readers], each => each.IsFaulted) ?? Task.CompletedTask;

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    private Dictionary<string, string> Settings => new()
    {
        ["bootstrap.servers"] = string.Join(',', connection.BootstrapServers),
        ["security.protocol"] = "SASL_SSL",
        ["ssl.ca.location"] = connection.Tls!.CaFile!,
        ["sasl.mechanism"] = "SCRAM-SHA-256",
        ["sasl.username"] = connection.Sasl!.Username!,
        ["sasl.password"] = connection.Sasl.Password!,
        ["log_level"] = "0",
    };

    public async Task StartAsync()
    {
        await _client.Admin.CreateTopicAsync("events", new() { Partitions = Partitions }, Token);
        await _client.Admin.CreateTopicAsync("ledger", new() { Partitions = Partitions }, Token);
        await _client.Queues.CreateAsync("jobs", new() { Partitions = Partitions }, Token);
        _writers = [ProduceAsync(), OnThread(Transact), EnqueueAsync()];
        _readers = [OnThread(Consume), WorkAsync()];
    }

    public async Task StopWritingAsync()
    {
        await _writing.CancelAsync();
        await Task.WhenAll(_writers);
    }

    public async ValueTask DisposeAsync()
    {
        await Task.WhenAll(_writing.CancelAsync(), _reading.CancelAsync());
        await Task.WhenAll(_readers);
        await _client.DisposeAsync();
    }

    private static Task OnThread(Action loop) =>
        Task.Factory.StartNew(loop, Token, TaskCreationOptions.LongRunning, TaskScheduler.Default);

    private static void Report(string client, Exception error) =>
        TestContext.Current.TestOutputHelper?.WriteLine($"{DateTime.UtcNow:T} {client}: {error.Message}");

    private void OnError(IClient client, Error error)
    {
        if (ExpectsLoss && error.Code == Confluent.Kafka.ErrorCode.Local_AllBrokersDown)
            client.AddBrokers(Settings["bootstrap.servers"]);
    }

    private IProducer<Null, string> NewProducer(ProducerConfig config) =>
        new ProducerBuilder<Null, string>(config).SetErrorHandler(OnError).Build();

    private async Task ProduceAsync()
    {
        for (int number = 0; !_writing.IsCancellationRequested; number++)
        {
            using IProducer<Null, string> producer = NewProducer(new(Settings) { EnableIdempotence = true });
            try
            {
                for (; !_writing.IsCancellationRequested; number++)
                {
                    var partition = new TopicPartition("events", number % Partitions);
                    await producer.ProduceAsync(partition, new() { Value = $"{number}" }, Token);
                    Acknowledged["events"].Enqueue($"{number}");
                    await Task.Delay(Pause, Token);
                }
            }
            catch (KafkaException error) when (ExpectsLoss)
            {
                Report("producer", error);
            }
        }
    }

    // The new site knows no transactional id, which is a fatal error for a stock producer.
    private void Transact()
    {
        for (int number = 0; !_writing.IsCancellationRequested; number++)
        {
            using IProducer<Null, string> producer = NewProducer(new(Settings) { TransactionalId = "ledger" });
            try
            {
                for (producer.InitTransactions(Timeout); !_writing.Token.WaitHandle.WaitOne(Pause); number++)
                {
                    producer.BeginTransaction();
                    for (int partition = 0; partition < Partitions; partition++)
                        producer.Produce(new TopicPartition("ledger", partition), new() { Value = $"{number}" });
                    producer.CommitTransaction(Timeout);
                    Acknowledged["ledger"].Enqueue($"{number}");
                }
            }
            catch (KafkaException error)
            {
                Report("transaction", error);
            }
        }
    }

    private void Consume()
    {
        var config = new ConsumerConfig(Settings)
        {
            GroupId = "reader",
            AutoOffsetReset = AutoOffsetReset.Earliest,
            SessionTimeoutMs = 6000,
        };
        using var consumer = new ConsumerBuilder<Ignore, string>(config).SetErrorHandler(OnError).Build();
        consumer.Subscribe("events");
        while (!_reading.IsCancellationRequested)
        {
            if (consumer.Consume(Pause) is { } record)
                Received["events"].Enqueue(record.Message.Value);
        }
    }

    private async Task EnqueueAsync()
    {
        await using var producer = _client.CreateProducer<string, string>();
        for (int number = 0; !_writing.IsCancellationRequested; number++)
        {
            await producer.SendAsync(new("jobs", $"{number}", $"{number}"), Token);
            Acknowledged["jobs"].Enqueue($"{number}");
            await Task.Delay(Pause, Token);
        }
    }

    private async Task WorkAsync()
    {
        await using var queue = _client.CreateQueueConsumer<string, string>(new() { GroupId = "jobs" });
        queue.Subscribe("jobs");
        try
        {
            await foreach (var job in queue.ReadAsync(_reading.Token))
            {
                Received["jobs"].Enqueue(job.Value);
                job.Accept();
            }
        }
        catch (OperationCanceledException) when (_reading.IsCancellationRequested)
        {
        }
    }
}
