using System.Text.Json.Nodes;
using Broker.Chaos.Clients;
using Broker.Chaos.Clients.Killing;
using Broker.Chaos.Clusters;
using Broker.Chaos.Disks;
using Broker.Chaos.Faults;
using Broker.Chaos.Runs;
using Broker.Client;
using Broker.Model;

namespace Broker.Chaos.Harness.Drills;

/// <summary>
/// The three brokers of a drill. A drill injects a fixed sequence of built-in faults under bulk load, which is too fast
/// for a history, and then compares the topics with the driver's file of acknowledged records.
/// </summary>
internal sealed class DrillCluster : IAsyncDisposable
{
    public const int Partitions = 3;

    private readonly LoopbackNetwork _network = new();
    private readonly Progress _progress;
    private readonly Rig _rig;
    private readonly CancellationToken _token;

    public DrillCluster(
        string folder, IReadOnlyDictionary<string, string> settings, Progress progress, CancellationToken token)
    {
        // The broker's defaults instead of those of a chaos run, which suit a small load.
        Dictionary<string, string> all = new(settings);
        all.TryAdd("log.segment.bytes", "1073741824");
        all.TryAdd("log.scrub.interval.ms", "604800000");
        (Folder, _progress, _token) = (folder, progress, token);
        Brokers = new NodeCluster(folder, 3, _network, [Tree.Broker], settings: all);
        _rig = new Rig(Brokers, _network, new MortalLibrary(new SdkLibrary(Brokers.Connection)));
    }

    public string Folder { get; }

    public NodeCluster Brokers { get; }

    public void Say(string text) => _progress.Say(text);

    /// <param name="disks">If not null, each broker gets a loop-mounted disk of this format.</param>
    public async Task StartAsync(DiskFormat? disks = null)
    {
        if (disks is not null)
        {
            _rig.Disks.Format = disks;
            await _rig.Disks.PrepareAsync();
        }

        await Brokers.StartAsync(_token);
    }

    /// <summary>Injects a fault, heals it after <paramref name="meanwhile"/>, and waits until all are ready.</summary>
    public async Task InjectAsync(Fault fault, IReadOnlyList<Node> victims, Func<Task>? meanwhile = null)
    {
        await fault.BeginAsync(_rig, victims, new Random(1));
        await (meanwhile?.Invoke() ?? Task.CompletedTask);
        Brokers.ThrowIfAnyExited();
        await fault.EndAsync(_rig);
        await Brokers.StartAsync(_token);
    }

    public async Task CreateTopicAsync(string topic, IReadOnlyDictionary<string, string?>? configs = null)
    {
        await using BrokerClient client = BrokerClient.Create(Brokers.Connection);
        TopicSettings settings = new() { Partitions = Partitions };
        await client.Admin.CreateTopicAsync(topic, settings with { Configs = configs ?? settings.Configs }, _token);
    }

    /// <summary>Waits until every partition of a topic has a leader, and returns them in order.</summary>
    public async Task<Node[]> LeadersAsync(string topic)
    {
        BrokerId[] leaders = [];
        await Deadline.UntilAsync($"the leaders of {topic}", TimeSpan.FromSeconds(30), async () =>
        {
            await using BrokerClient client = BrokerClient.Create(Brokers.Connection);
            TopicDescription description = await client.Admin.DescribeTopicAsync(topic, _token);
            leaders = [.. description.Partitions.OrderBy(each => each.Index).Select(each => each.Leader)];
            return leaders.Length == Partitions && !leaders.Contains(BrokerId.None);
        }, _token);
        return Array.ConvertAll(leaders, leader => Brokers[leader.Value]);
    }

    /// <param name="mode">A mode of <c>scripts/load</c>, and its options, separated by spaces.</param>
    /// <param name="name">Names the file of acknowledged records; by default the topic.</param>
    public BulkLoad StartLoad(string topic, string mode, string? name = null, string? content = null) => new(
        Path.Combine(Folder, $"acked-{name ?? topic}"),
        [.. mode.Split(' '), "-b", Brokers.Bootstrap, "-t", topic, .. content is null ? [] : ContentOption(content)]);

    /// <summary>Requires every acknowledged record, byte for byte at its offset, and contiguous offsets.</summary>
    /// <param name="isStrict">Whether duplicates and reordering fail too.</param>
    public async Task VerifyAsync(string topic, bool isStrict = true, string? content = null)
    {
        using BulkLoad load = StartLoad(topic, isStrict ? "verify --strict" : "verify", content: content);
        JsonNode found = await load.ResultAsync(TimeSpan.FromMinutes(30), _token);
        Say($"read back {topic}: {found.ToJsonString()}");
        string[] always = ["missing", "damaged", "offset_gaps", "foreign"];
        string[] wrong =
        [
            .. always.Concat(isStrict ? ["duplicates", "out_of_order"] : [])
                .Where(name => (long)found[name]! != 0).Select(name => $"{found[name]} {name}"),
        ];
        if (wrong.Length > 0)
            throw new ClusterException($"{topic}: {string.Join(", ", wrong)}");
    }

    /// <summary>Stops the brokers, and compares their replicas entry by entry.</summary>
    public async Task CompareReplicasAsync()
    {
        await Brokers.StopAsync();
        string output = await Tool.RunAsync(Tree.Broker, ["log", "verify", .. Brokers.Nodes.Select(node => node.Data)]);
        Say($"broker log verify: {output.Trim().Split('\n')[^1]}");
    }

    public async ValueTask DisposeAsync()
    {
        await Brokers.DisposeAsync();
        await _rig.Disks.ReleaseAsync();
        await _network.DisposeAsync();
        Brokers.ThrowIfAnyExited();
    }

    private static string[] ContentOption(string file) => ["--content", file];
}
