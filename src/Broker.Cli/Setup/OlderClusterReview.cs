using Broker.Client;
using Broker.Client.Queues;
using Broker.Metadata;
using Broker.Protocol;
using Broker.Protocol.Admin.Protecting;
using Broker.Server.Configuration.Live;

namespace Broker.Cli.Setup;

/// <summary>
/// Stands in for the dry run of Apache Kafka and of brokers before 1.3.0. It applies the broker's rules to what the
/// plan has read.
/// </summary>
internal static class OlderClusterReview
{
    public static async Task<ChangeReview[]> RunAsync(SetupPlan plan, (Change Change, ProposedChange Proposal)[] batch)
    {
        var reviews = new ChangeReview[batch.Length];
        await Parallel.ForAsync(
            0,
            batch.Length,
            new ParallelOptions { MaxDegreeOfParallelism = ClusterState.Concurrency },
            async (index, _) => reviews[index] = batch[index] switch
            {
                (_, { Action: ProposedChange.Delete, Kind: ProposedChange.Topic, Name: var topic }) =>
                    new([new(DataLoss.OfTopic)], [], Owner: GeneratedTopics.OwnerOf(topic, mayBeOfStreams: true)),
                (_, { Action: ProposedChange.Delete, Name: var queue }) =>
                    new([new(DataLoss.OfQueue)], [], InUse: await DescribeConsumersAsync(plan.Cluster, queue)),
                var (change, proposal) =>
                    new([.. Discards(change.Current ?? new(""), proposal.Configs!, plan.NewDefault)], []),
            });
        return reviews;
    }

    /// <summary>What the change of a topic, group or broker config discards; null for nothing.</summary>
    public static string? LossOf(string key, Func<string, string?> before, Func<string, string?> after) =>
        DataLoss.OfConfig(key, before, after) ?? DynamicSettings.Find(key)?.DescribeLoss(before(key), after(key));

    /// <param name="newDefault">The default of a config, if it changes too.</param>
    public static IEnumerable<DiscardedData> Discards(
        Resource before, IReadOnlyDictionary<string, string?> configs, Func<string, string?> newDefault)
    {
        return from key in configs.Keys
               let description = LossOf(key, before.Effective, After)
               where description is not null
               select new DiscardedData(description, key);

        string? After(string key) => configs.GetValueOrDefault(key, before[key])
            ?? newDefault(key) ?? before.Inherited.GetValueOrDefault(key);
    }

    private static async Task<string?> DescribeConsumersAsync(ClusterState cluster, string queue)
    {
        IQueueClient queues = cluster.Client.Queues;
        try
        {
            return await queues.DescribeUsageAsync(queue, cluster.Token) is { Consumers.Count: > 0 }
                || (await queues.DescribeAsync(queue, cluster.Token)).Members.Count > 0
                    ? "it has consumers"
                    : null;
        }
        catch (RequestException e) when (e.Code == ErrorCode.GroupIdNotFound)
        {
            // It has never had a consumer.
            return null;
        }
    }
}
