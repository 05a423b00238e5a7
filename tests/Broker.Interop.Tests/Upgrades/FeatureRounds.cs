using System.Text.Json.Nodes;
using Broker.Client;
using Broker.Interop.Tests.Cluster;
using Xunit;

namespace Broker.Interop.Tests.Upgrades;

/// <summary>Uses the features of a release at each stage of an upgrade, and in a restored cluster.</summary>
internal sealed class FeatureRounds : IDisposable
{
    private static readonly string ThisVersion = typeof(BrokerClient).Assembly.GetName().Version!.ToString(3);

    private readonly string _release;
    private readonly string _loadTopic;
    private readonly List<IFeatureUse> _uses;
    private readonly AmqpListeners _amqp = new();
    private readonly BackupStore _store = new();
    private int _rounds;

    /// <param name="release">The version that the old brokers must report.</param>
    /// <param name="loadTopic">Its leaders stay spread over the brokers.</param>
    public FeatureRounds(string release, string oldExecutable, string loadTopic)
    {
        (_release, _loadTopic) = (release, loadTopic);
        _uses =
        [
            new QueueUse(), new SubscriptionUse(_amqp), new ConsumerGroupUse(), new SchemaUse(), new TieredTopicUse(),
            new AdminUse(oldExecutable), new ExchangeUse(_amqp), new QueuePolicyUse(), new TeamUse(),
            new SetupFileUse(oldExecutable), new SavedPlanUse(oldExecutable), new DelayedExchangeUse(_amqp),
            new OverrideUse(oldExecutable),
        ];
    }

    public void Configure(JsonObject settings)
    {
        // Only the rounds move leaders. An election on a busy machine would also end the locks of jobs.
        settings["balancer.enable"] = false;
        settings["raft.election.min.ms"] = 3000;
        settings["raft.election.max.ms"] = 6000;
        settings["slow.broker.demotion.enable"] = false;
        _amqp.Configure(settings);
        _store.Configure(settings);
        foreach (IFeatureUse use in _uses)
            use.Configure(settings);
    }

    /// <summary>Runs a round, and waits for a backup point that includes it.</summary>
    /// <param name="oldBrokers">The brokers that run the old release.</param>
    public async Task RunAsync(ProcessCluster cluster, int leader, params int[] oldBrokers)
    {
        using var deadline = CancellationTokenSource.CreateLinkedTokenSource(TestContext.Current.CancellationToken);
        deadline.CancelAfter(2 * Round.Limit);
        await using BrokerClient client =
            await BrokerClient.ConnectAsync(ClientOptions.For(cluster.Bootstrap), deadline.Token);
        Round round = new(_rounds++, cluster, client, leader, deadline.Token);
        TestContext.Current.TestOutputHelper?.WriteLine(
            $"round {round.Number}: leader {leader}; brokers on {_release}: [{string.Join(", ", oldBrokers)}]");
        foreach (BrokerProcess broker in cluster.Brokers)
        {
            string expected = oldBrokers.Contains(broker.Id) ? _release : ThisVersion;
            Assert.Equal(expected, await BrokerMetrics.VersionAsync(broker, round.Token));
        }

        if (round.Number == 0)
            await Task.WhenAll(_uses.Select(use => use.CreateAsync(round)));
        await Leadership.MoveAsync(round, topic => topic != _loadTopic);
        await Task.WhenAll(_uses.Select(use => use.RunAsync(round)));
        await _store.WaitForPointAsync();
    }

    /// <summary>Restores a new cluster from the backup of the stopped one, and runs a round on it.</summary>
    /// <param name="check">Further checks of the restored cluster.</param>
    public async Task RestoreAsync(Action<JsonObject> configure, Func<ProcessCluster, Task> check)
    {
        await using ProcessCluster restored = await ProcessCluster.StartAsync(count: 0, more: 3, configure: configure);
        await _store.RestoreAsync(restored);
        await RunAsync(restored, leader: 2);
        await check(restored);
    }

    public void Dispose() => _store.Dispose();
}
