using Broker.Chaos.Clients;
using Broker.Chaos.Clusters;
using Broker.Chaos.Harness.Clients;
using Broker.Chaos.Network;
using Broker.Chaos.Sweeps;
using Broker.Client;
using Broker.Client.Health;
using Broker.Interop.Tests.Cluster;
using Broker.Model;
using Xunit;

namespace Broker.Interop.Tests.Links;

/// <summary>
/// Brokers in network namespaces, of which 1 to 3 are the metadata voters. Each topic, also those of the coordinators,
/// has one partition for each broker to lead, and equal partition numbers have equal replicas.
/// </summary>
internal sealed class LinkCluster : IAsyncDisposable
{
    public const string Records = "records";
    public const string Transactions = "transactions";

    /// <summary>The broker session, the rebuild delay and the other timers that react to a broken link.</summary>
    public static readonly TimeSpan Timer = TimeSpan.FromSeconds(2);

    public static readonly string[] Topics =
        [Records, Transactions, Coordinators.OfGroups, Coordinators.OfTransactions];

    private static readonly int[] Voters = [1, 2, 3];

    private IReadOnlyList<string?> _usualWarnings = [];

    private LinkCluster(string folder, int size, NamespaceNetwork network)
    {
        string timer = $"{Timer.TotalMilliseconds}";
        Brokers = new NodeCluster(folder, size, network, [Tree.Executable], settings: new Dictionary<string, string>
        {
            ["broker.session.timeout.ms"] = timer,
            ["broker.replica.rebuild.delay.ms"] = timer,
            ["replica.lag.time.max.ms"] = timer,
            ["leader.rebalance.delay.ms"] = timer,
            ["offsets.topic.num.partitions"] = $"{size}",
            ["transaction.state.log.num.partitions"] = $"{size}",
            ["log.scrub.interval.ms"] = "3600000",
            ["balancer.enable"] = "false",
        });
        Filter = new LinkFilter(network);
        Client = BrokerClient.Create(Brokers.Connection with { OperationTimeout = TimeSpan.FromSeconds(10) });
        Librdkafka = new RdkafkaLibrary(Brokers.Connection) { FetchWaitMs = 500 };
        Libraries = [new SdkLibrary(Brokers.Connection), Librdkafka];
    }

    public NodeCluster Brokers { get; }

    public LinkFilter Filter { get; }

    public BrokerClient Client { get; }

    public RdkafkaLibrary Librdkafka { get; }

    public IReadOnlyList<IClientLibrary> Libraries { get; }

    public RecordLedger Ledger { get; } = new();

    /// <summary>The pattern that is in force, or is about to be.</summary>
    public LinkPattern Pattern { get; set; } = LinkPattern.OfThree(LinkFault.Drop, 0);

    public int Size => Brokers.Nodes.Count;

    public IEnumerable<int> Partitions => Enumerable.Range(0, Size);

    /// <summary>The partition numbers that have a healthy majority.</summary>
    public IEnumerable<int> Available => Partitions.Where(partition => ReachOf(partition).Count > 0);

    /// <summary>The partition numbers whose healthy majority is connected to that of the metadata voters.</summary>
    public IEnumerable<int> ConnectedToVoters =>
        Partitions.Where(partition => ReachOf(partition).Overlaps(Pattern.ReachOf(Voters, Size)));

    public bool HasMetadataQuorum => Pattern.ReachOf(Voters, Size).Count > 0;

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    public static async Task<LinkCluster> CreateAsync(string folder, int size) =>
        new(folder, size, await NamespaceNetwork.CreateAsync(size));

    public async Task StartAsync()
    {
        await Brokers.StartAsync(Token);
        ClusterHealthReport health = await ClusterHealthCheck.RunAsync(Client, Token);
        _usualWarnings = [.. health.Warnings.Select(warning => warning.Condition)];
        foreach (string topic in (string[])[Records, Transactions])
            await Client.Admin.CreateTopicAsync(topic, new() { Partitions = Size, ReplicationFactor = 3 }, Token);
    }

    /// <summary>A partition number, and those whose healthy majority is connected to its own.</summary>
    public IEnumerable<int> ConnectedTo(int partition) =>
        Partitions.Where(other => other == partition || ReachOf(other).Overlaps(ReachOf(partition)));

    /// <summary>Whether the broker's side lacks the metadata quorum, but is large enough to stay ready.</summary>
    public bool ServesWithoutQuorum(int broker) =>
        new LinkGraph(Size, Pattern.Broken, down: []).ReachOf([broker]) is var side
        && 2 * side.Count >= Size && !side.Overlaps(Pattern.ReachOf(Voters, Size));

    /// <summary>Health's errors, and the warnings that the new cluster did not have.</summary>
    public async Task<string[]> FindProblemsAsync()
    {
        ClusterHealthReport report = await ClusterHealthCheck.RunAsync(Client, Token);
        return
        [
            .. report.ClusterProblems().Where(problem => problem.Severity != HealthSeverity.Note)
                .Concat(report.Warnings.Where(warning => !_usualWarnings.Contains(warning.Condition)))
                .Concat(report.Partitions.Select(partition => partition.ToProblem()))
                .Select(problem => problem.ToString()),
        ];
    }

    /// <summary>Undoes rebuilds, deletes other topics, and waits until each broker leads its partitions.</summary>
    public Task ArrangeAsync() => Outcome.UntilAsync("every partition has its usual replicas and leader", async () =>
    {
        IReadOnlyList<TopicDescription> topics = await Client.Admin.ListTopicsAsync(Token);
        string? obstacle = Topics.Except(topics.Select(topic => topic.Name)).FirstOrDefault();
        foreach (TopicDescription topic in topics.Where(topic => !topic.IsInternal && !Topics.Contains(topic.Name)))
            await Client.Admin.DeleteTopicAsync(topic.Name, Token);
        foreach (TopicDescription topic in topics.Where(topic => Topics.Contains(topic.Name)))
        {
            foreach (PartitionDescription partition in topic.Partitions)
            {
                BrokerId[] replicas = [.. ReplicasOf(partition.Index).Select(id => new BrokerId(id))];
                bool isPlaced = partition.Replicas.SequenceEqual(replicas);
                if (!isPlaced)
                    await Client.Admin.ReassignAsync(topic.Name, partition.Index, replicas, Token);
                if (!isPlaced || partition.Leader != replicas[0] || partition.InSync.Count < replicas.Length)
                    obstacle = $"{topic.Name}-{partition.Index} is led by {partition.Leader}";
            }
        }

        return obstacle;
    });

    public async ValueTask DisposeAsync()
    {
        await Client.DisposeAsync();
        await Brokers.DisposeAsync();
        Brokers.ThrowIfAnyExited();
    }

    private int[] ReplicasOf(int partition) => [.. Enumerable.Range(partition, 3).Select(i => (i % Size) + 1)];

    private IReadOnlySet<int> ReachOf(int partition) => Pattern.ReachOf(ReplicasOf(partition), Size);
}
