using System.Text;
using Broker.Client;
using Broker.Client.Administration;
using Broker.Testing;
using Xunit;
using Stock = Confluent.Kafka;

namespace Broker.Interop.Tests.Queues;

/// <summary>Three brokers and a stock producer. Each queue is a topic and a share group of the same name.</summary>
public sealed class QueueCluster : IAsyncLifetime
{
    private Stock.IProducer<Stock.Null, string> _producer = null!;

    internal TestCluster Brokers { get; private set; } = null!;

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    public async ValueTask InitializeAsync()
    {
        Brokers = await TestCluster.StartAsync(
            new TestClusterOptions { Settings = { ["group.share.heartbeat.interval.ms"] = "200" } }, Token);
        var config = new Stock.ProducerConfig { BootstrapServers = Brokers.BootstrapServers, EnableIdempotence = true };
        _producer = new Stock.ProducerBuilder<Stock.Null, string>(config).SetLogHandler((_, _) => { }).Build();
    }

    public ValueTask DisposeAsync()
    {
        _producer.Dispose();
        return Brokers.DisposeAsync();
    }

    /// <param name="configs">Group configs, as "name=value".</param>
    internal async Task CreateAsync(string queue, int partitions, params string[] configs)
    {
        await Brokers.CreateTopicAsync(queue, partitions, Token);
        await using BrokerClient client = await Brokers.ConnectAsync(Token);
        Dictionary<string, string?> changes = configs.Append("share.auto.offset.reset=earliest")
            .Select(config => config.Split('=')).ToDictionary(pair => pair[0], string? (pair) => pair[1]);
        await client.Configs.AlterAsync(ConfigResourceType.Group, queue, changes, Token);
    }

    internal Task SendAsync(string queue, string value, int partition = 0, (string Name, long Value)? header = null)
    {
        var message = new Stock.Message<Stock.Null, string> { Value = value, Headers = [] };
        if (header is { } set)
            message.Headers.Add(set.Name, Encoding.ASCII.GetBytes($"{set.Value}"));
        return _producer.ProduceAsync(new Stock.TopicPartition(queue, partition), message, Token);
    }

    internal ShareConsumer Join(string queue, string mode = "explicit", int maxRecords = 500) =>
        new(Brokers.BootstrapServers, queue, mode, maxRecords);

    /// <summary>The first record of a topic: its value, then the values of the given headers.</summary>
    internal string[] ReadFirst(string topic, params string[] headers)
    {
        var config = new Stock.ConsumerConfig { BootstrapServers = Brokers.BootstrapServers, GroupId = "reader" };
        using Stock.IConsumer<Stock.Null, string> reader =
            new Stock.ConsumerBuilder<Stock.Null, string>(config).Build();
        reader.Assign(new Stock.TopicPartitionOffset(topic, 0, 0));
        Stock.Message<Stock.Null, string>? first = reader.Consume(TimeSpan.FromSeconds(60))?.Message;
        Assert.NotNull(first);
        return [first.Value, .. headers.Select(name => Encoding.UTF8.GetString(first.Headers.GetLastBytes(name)))];
    }
}
