namespace Broker.Client.Tests.EndToEnd;

/// <summary>Gives each test a share group that is named like its topic and has a dead-letter topic.</summary>
public abstract class QueueTest(SharedCluster shared) : ClusterTest(shared)
{
    protected string Dead => $"{Topic}-dead";

    protected async Task PrepareAsync(int partitions, int count, params string[] configs)
    {
        await Task.WhenAll(FillAsync(partitions, count), Cluster.CreateTopicAsync(Dead, 1, Token));
        string[] all = ["share.auto.offset.reset=earliest", $"errors.deadletterqueue.topic.name={Dead}", .. configs];
        await Client.Queues.ConfigureAsync(
            Topic, all.Select(each => each.Split('=')).ToDictionary(each => each[0], each => (string?)each[1]), Token);
    }

    protected IQueueConsumer<string, int> Join(QueueConsumerOptions? options = null)
    {
        var consumer = Client.CreateQueueConsumer<string, int>((options ?? new()) with { GroupId = Topic });
        consumer.Subscribe(Topic);
        return consumer;
    }

    protected ValueTask<QueueRecord<string, int>> NextAsync(IQueueConsumer<string, int> consumer) =>
        consumer.ReadAsync(Token).FirstAsync(Token);

    protected async Task<List<ConsumedRecord<string, byte[]>>> DeadLettersAsync(int count)
    {
        await using var consumer = Client.CreateConsumer<string, byte[]>();
        await consumer.AssignAsync([new Model.TopicPartition(Dead, 0)], Token);
        return await consumer.ReadAsync(Token).Take(count).ToListAsync(Token);
    }
}
