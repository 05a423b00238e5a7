using Broker.Model;
using Broker.Protocol;
using Broker.Protocol.Messages;
using Broker.Protocol.Records;
using Broker.Server.Tests.Node;
using Xunit;

namespace Broker.Server.Tests.Compatibility;

/// <summary>Three real brokers that the tests of a class share. Each test uses its own topics and ids.</summary>
public sealed class WireCluster : IAsyncLifetime
{
    internal NodeCluster Nodes { get; private set; } = null!;

    public async ValueTask InitializeAsync() => Nodes = await NodeCluster.StartAsync(
        3, "--offsets.topic.num.partitions=1", "--transaction.state.log.num.partitions=1");

    public ValueTask DisposeAsync() => Nodes.DisposeAsync();

    /// <summary>Repeats a request until its response meets a condition.</summary>
    internal static async Task<T> UntilAsync<T>(Func<Task<T>> send, Func<T, bool> holds)
    {
        using var timeout = new CancellationTokenSource(TimeSpan.FromSeconds(30));
        while (true)
        {
            T response = await send();
            if (holds(response))
                return response;
            await Task.Delay(10, timeout.Token);
        }
    }

    internal static ProduceRequest Produce(
        string topic, ProducerId producer, short epoch, int sequence, string? transaction = null)
    {
        using var batch = new RecordBatchBuilder();
        batch.Append(DateTimeOffset.UtcNow.ToUnixTimeMilliseconds(), null, [1]);
        byte[] records = batch.Build(producer, epoch, sequence, transaction is not null).ToArray();
        return new ProduceRequest
        {
            Acks = -1,
            TimeoutMs = 30_000,
            TransactionalId = transaction,
            TopicData = { new() { Name = topic, PartitionData = { new() { Records = records } } } },
        };
    }

    /// <summary>Creates a topic and connects to the leader of its first partition.</summary>
    internal async Task<KafkaClient> CreateAsync(string topic, int partitions = 1)
    {
        await Nodes.CreateTopicAsync(topic, partitions, replicas: 3, minInSync: 1);
        return await ConnectAsync(topic);
    }

    /// <summary>Connects to the coordinator of all groups, or of all transactions.</summary>
    internal async Task<KafkaClient> CoordinatorAsync(bool ofTransactions)
    {
        using KafkaClient any = await KafkaClient.ConnectAsync(Nodes.Nodes[0].Address);
        var find = new FindCoordinatorRequest { Key = "any", KeyType = (sbyte)(ofTransactions ? 1 : 0) };
        await UntilAsync(() => any.AskAsync(find, 3), found => found.ErrorCode == ErrorCode.None);
        return await ConnectAsync(ofTransactions ? "__transaction_state" : "__consumer_offsets");
    }

    private async Task<KafkaClient> ConnectAsync(string topic)
    {
        await NodeCluster.UntilAsync(
            () => Nodes.Nodes.All(node =>
                node.Current!.Cluster!.Image.FindTopic(topic) is { Partitions: [{ InSync.Length: 3 }, ..] } found
                && node.Current.SettingsOf(new PartitionId(found.Id, 0)) is not null),
            $"every broker has started its replica of {topic}");
        KafkaClient leader = await KafkaClient.ConnectAsync((await Nodes.UntilLedAsync(topic)).Address);
        var end = new ListOffsetsRequest
        {
            Topics = { new() { Name = topic, Partitions = { new() { Timestamp = -1 } } } },
        };
        await UntilAsync(() => leader.AskAsync(end, 5), r => r.Topics[0].Partitions[0].ErrorCode == ErrorCode.None);
        return leader;
    }
}
