using System.Text;
using Broker.Client;
using Broker.Interop.Tests.Cluster;
using Broker.Model;

namespace Broker.Interop.Tests.Upgrades;

/// <summary>One use of all features, while no broker restarts.</summary>
/// <param name="Number">From 0, which runs on the old release alone.</param>
/// <param name="Leader">The broker that leads the features' partitions, so that its version serves them.</param>
/// <param name="Token">Cancelled when the round times out.</param>
internal sealed record Round(
    int Number, ProcessCluster Cluster, BrokerClient Client, int Leader, CancellationToken Token)
{
    public static readonly TimeSpan Limit = TimeSpan.FromMinutes(2);

    /// <summary>Another broker. While versions are mixed, it runs the version that the leader does not.</summary>
    public int Follower => Leader == 3 ? 1 : 3;

    /// <summary>A value that names this round.</summary>
    public string Own(string kind) => $"{kind} {Number}";

    /// <summary>The value of this kind that the previous round left, if there was one.</summary>
    public string[] Previous(string kind) => Number == 0 ? [] : [$"{kind} {Number - 1}"];

    public Task CreateTopicAsync(string topic, Dictionary<string, string?>? configs = null) =>
        Client.Admin.CreateTopicAsync(topic, new TopicSettings { Partitions = 1, Configs = configs ?? [] }, Token);

    public async Task SendAsync(string topic, params IEnumerable<string> values)
    {
        await using var producer = Client.CreateProducer<string, string>();
        foreach (string value in values)
            await producer.SendAsync(topic, null, value, Token);
    }

    /// <summary>Every record of a topic with one partition.</summary>
    public async Task<List<ConsumedRecord<string, T>>> ReadAllAsync<T>(string topic)
    {
        TopicPartition partition = new(topic, 0);
        await using var consumer = Client.CreateConsumer<string, T>();
        await consumer.AssignAsync(
            new Dictionary<TopicPartition, StartPosition> { [partition] = StartPosition.Earliest }, Token);
        var ends = await Client.Partitions.ListOffsetsAsync([partition], StartPosition.Latest, token: Token);
        return await consumer.ReadUntilAsync(ends, Token).ToListAsync(Token);
    }

    /// <summary>The values of a queue's unfinished jobs.</summary>
    public async Task<List<string>> PeekAsync(string queue)
    {
        List<string> values = [];
        string? next = null;
        do
        {
            var page = await Client.Queues.PeekAsync(new(queue, After: next), Token);
            values.AddRange(page.Jobs.Select(job => Encoding.UTF8.GetString(job.Value!)));
            next = page.Next;
        }
        while (next is not null);
        return values;
    }

    public Task UntilAsync(string what, Func<Task<bool>> holds) => Deadline.UntilAsync(what, Limit, holds);
}
