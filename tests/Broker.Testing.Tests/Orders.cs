using System.Text;
using Broker.Client;
using Broker.Model;
using Xunit;

namespace Broker.Testing.Tests;

/// <summary>The topic that the tests write and read, with a new client for each call.</summary>
internal static class Orders
{
    public const string Topic = "orders";

    public static CancellationToken Token => TestContext.Current.CancellationToken;

    public static async Task<TestCluster> StartAsync(int brokers, bool isSecure = false, string? setting = null)
    {
        var options = new TestClusterOptions { Brokers = brokers };
        if (setting?.Split('=') is [string key, string value])
            options.Settings[key] = value;
        TestCluster cluster = await (isSecure
            ? TestCluster.StartSecureAsync(options, Token)
            : TestCluster.StartAsync(options, Token));
        await cluster.CreateTopicAsync(Topic, token: Token);
        return cluster;
    }

    public static async Task SendAsync(Producer producer, string value, string topic = Topic) =>
        await producer.SendAsync(new ProducerRecord { Topic = topic, Value = Encoding.UTF8.GetBytes(value) }, Token);

    public static async Task WriteAsync(TestCluster cluster, string value, string topic = Topic)
    {
        await using BrokerClient client = await cluster.ConnectAsync(Token);
        await using Producer producer = client.CreateProducer();
        await SendAsync(producer, value, topic);
    }

    /// <summary>All records that the topic has now.</summary>
    public static async Task<List<string>> ReadAsync(TestCluster cluster, string topic = Topic)
    {
        TopicPartition[] partitions = [new(topic, 0)];
        await using BrokerClient client = await cluster.ConnectAsync(Token);
        await using Consumer consumer = client.CreateConsumer();
        await consumer.AssignAsync(partitions.ToDictionary(each => each, _ => StartPosition.Earliest), Token);
        var ends = await client.Partitions.ListOffsetsAsync(partitions, StartPosition.Latest, token: Token);
        return await consumer.ReadUntilAsync(ends, Token)
            .Select(record => Encoding.UTF8.GetString(record.Value!)).ToListAsync(Token);
    }

    /// <summary>Gives an operation ample time to complete, and fails if it does.</summary>
    public static Task AssertBlockedAsync(Task operation) =>
        Assert.ThrowsAsync<TimeoutException>(() => operation.WaitAsync(TimeSpan.FromMilliseconds(500), Token));
}
