using Broker.Client;
using Broker.Interop.Tests.Cluster;
using Broker.Model;
using Broker.Testing;
using Xunit;

namespace Broker.Server.Tests.Budgets;

/// <summary>Clusters with small budgets, and the clients that fill them.</summary>
internal static class BudgetCluster
{
    public const int Partitions = 2;

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    /// <param name="settings">As name=value.</param>
    public static Task<TestCluster> StartAsync(int brokers, params string[] settings)
    {
        var options = new TestClusterOptions { Brokers = brokers };
        foreach (string[] pair in settings.Select(setting => setting.Split('=')))
            options.Settings[pair[0]] = pair[1];
        return TestCluster.StartAsync(options, Token);
    }

    public static async Task<StateFlood> PrepareAsync(TestCluster cluster)
    {
        await cluster.CreateTopicAsync(StateFlood.Topic, Partitions, Token);
        await using BrokerClient client = await cluster.ConnectAsync(Token);
        TopicId topic = (await client.Admin.DescribeTopicAsync(StateFlood.Topic, Token)).Id;
        var flood = new StateFlood([.. cluster.Brokers.Select(broker => broker.Address)], topic, Partitions);
        await flood.CreateCoordinatorsAsync();
        return flood;
    }

    /// <summary>Writes one record to partition 0 in a transaction.</summary>
    public static async Task TransactAsync(
        this IBrokerProducer<string, string> producer, string topic, string key, bool commit)
    {
        await using IBrokerTransaction transaction = await producer.BeginTransactionAsync(Token);
        await producer.SendAsync(new(topic, key, key) { Partition = 0 }, Token);
        if (commit)
            await transaction.CommitAsync(Token);
    }
}
