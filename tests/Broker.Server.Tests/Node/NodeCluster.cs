using Broker.Metadata;
using Broker.Model;
using Broker.Protocol;
using Broker.Protocol.Messages;
using Broker.Server.Configuration;
using Broker.Server.Partitions;
using Broker.Testing;
using Xunit;

namespace Broker.Server.Tests.Node;

/// <summary>Brokers in this process, on free loopback ports and in a temporary folder.</summary>
internal sealed class NodeCluster : IAsyncDisposable
{
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(60);

    // Long ones: a leader whose process waits for a busy processor is no fault that a test asked for. That one is gone
    // is known at once.
    private static readonly string[] Elections = ["--raft.election.min.ms=2000", "--raft.election.max.ms=4000"];

    private TestCluster _cluster = null!;

    private NodeCluster(int brokers) =>
        Nodes = [.. Enumerable.Range(1, brokers).Select(id => new NodeUnderTest(() => _cluster[id]))];

    public IReadOnlyList<NodeUnderTest> Nodes { get; }

    public EventLog Log { get; } = new();

    private IEnumerable<NodeUnderTest> Up => Nodes.Where(node => node.IsUp);

    /// <param name="brokers">How many.</param>
    /// <param name="settings">For each of them, as on the command line.</param>
    public static Task<NodeCluster> StartAsync(int brokers, params string[] settings) =>
        StartAsync(brokers, configure: null, settings);

    /// <summary>Every read goes to the files.</summary>
    public static Task<NodeCluster> StartWithoutTailCacheAsync(int brokers, params string[] settings) =>
        StartAsync(brokers, options => options with { TailCacheBytes = 0 }, settings);

    private static async Task<NodeCluster> StartAsync(
        int brokers, Func<BrokerOptions, BrokerOptions>? configure, string[] settings)
    {
        var cluster = new NodeCluster(brokers);
        var options = new TestClusterOptions
        {
            Brokers = brokers,
            Loggers = cluster.Log,
            ConfigureEnvironment = (id, environment) => cluster.Nodes[id - 1].Configure(environment),
            ConfigureOptions = configure,
            Settings = { ["auto.create.topics.enable"] = "false" },
        };
        foreach (string[] setting in Elections.Concat(settings).Select(text => text[2..].Split('=', 2)))
            options.Settings[setting[0]] = setting[1];
        cluster._cluster = await TestCluster.StartAsync(options, TestContext.Current.CancellationToken);
        return cluster;
    }

    public static async Task UntilAsync(Func<bool> holds, string what)
    {
        using var limit = new CancellationTokenSource(Patience);
        while (!holds())
        {
            Assert.False(limit.IsCancellationRequested, $"not within {Patience}: {what}");
            await Task.Delay(10, TestContext.Current.CancellationToken);
        }
    }

    /// <summary>Asks again, as clients do, while nobody leads or it is not known who does.</summary>
    public static async Task<ErrorCode> AskUntilLedAsync(Func<Task<ErrorCode>> ask)
    {
        using var limit = new CancellationTokenSource(Patience);
        while (true)
        {
            ErrorCode error = await ask();
            if (limit.IsCancellationRequested || error is not (ErrorCode.NotLeaderOrFollower
                or ErrorCode.LeaderNotAvailable or ErrorCode.UnknownTopicOrPartition))
                return error;

            await Task.Delay(10, TestContext.Current.CancellationToken);
        }
    }

    public async Task CreateTopicAsync(
        string name, int partitions, int replicas, int minInSync, string durability = "flushed")
    {
        var request = new CreateTopicsRequest { TimeoutMs = 30_000 };
        CreateTopicsRequest.CreatableTopic topic = request.Topics.Add();
        topic.Name = name;
        topic.NumPartitions = partitions;
        topic.ReplicationFactor = (short)replicas;
        Configure(TopicConfigTable.MinInSyncReplicas, $"{minInSync}");
        Configure(TopicConfigTable.Durability, durability);
        using KafkaClient client = await KafkaClient.ConnectAsync(Nodes[0].Address);
        CreateTopicsResponse response = await client.AskAsync(request, 7);
        Assert.Equal(ErrorCode.None, Assert.Single(response.Topics).ErrorCode);

        void Configure(string config, string value)
        {
            CreateTopicsRequest.CreatableTopicConfig one = topic.Configs.Add();
            one.Name = config;
            one.Value = value;
        }
    }

    public TopicImage? Topic(string name) => Up.Select(node => node.Current?.Cluster?.Image.FindTopic(name))
        .FirstOrDefault(topic => topic is not null);

    /// <summary>
    /// Who leads a topic's first partition, as the broker that is up and knows of the latest epoch sees it; null while
    /// none does. One that has just given up the lead or opens its replica again is behind the others for a moment.
    /// </summary>
    public NodeUnderTest? LeaderOf(string topic)
    {
        IEnumerable<LeaderView> views =
            from node in Up
            let view = node.Current?.Cluster
            where view is not null
            let image = view.Image.FindTopic(topic)
            where image is not null
            select view.LeaderOf(image, 0);
        LeaderView? latest = views.OrderByDescending(view => view.Epoch)
            .ThenByDescending(view => view.Leader != BrokerId.None)
            .Select(view => (LeaderView?)view)
            .FirstOrDefault();
        return Up.FirstOrDefault(node => node.Id == latest?.Leader);
    }

    public async Task<NodeUnderTest> UntilLedAsync(string topic)
    {
        NodeUnderTest? leader = null;
        await UntilAsync(() => (leader = LeaderOf(topic)) is not null, $"{topic} has a leader");
        return leader!;
    }

    /// <summary>Every replica of the topic's first partition has reached its leader's end.</summary>
    public Task UntilInSyncAsync(string topic, int replicas) => UntilAsync(
        () => LeaderOf(topic) is { } leader
            && leader.Current!.Cluster!.Image.FindTopic(topic)!.Partitions[0].InSync.Length == replicas,
        $"{replicas} replicas of {topic} are in sync");

    /// <summary>Where a broker keeps the topic's first partition.</summary>
    public string DirectoryOf(NodeUnderTest node, string topic) =>
        Path.Combine(_cluster[node.Id.Value].Options.DataDirectory, "topics", $"{Topic(topic)!.Id}", "0");

    public ValueTask DisposeAsync() => _cluster.DisposeAsync();
}
