using Broker.Chaos.Reports;

namespace Broker.Chaos.Clusters;

/// <summary>
/// The directory store of a tiered run. Each broker reaches it through a link of its own, so that an outage can hit
/// some brokers or all.
/// </summary>
internal sealed class TieredStore(string brokers)
{
    public const string EnableConfig = "remote.storage.enable";

    private readonly string _root = Path.Combine(brokers, "remote-storage");

    /// <summary>Every uploaded segment is evicted at once, so that consumers read from the store.</summary>
    public static IReadOnlyDictionary<string, string?> TopicConfigs { get; } =
        new Dictionary<string, string?> { [EnableConfig] = "true", ["local.retention.bytes"] = "0" };

    /// <summary>Short intervals, so that a run sees many uploads, merges, deletions and backups.</summary>
    private static IReadOnlyDictionary<string, string> Defaults { get; } = new Dictionary<string, string>
    {
        ["remote.log.object.bytes"] = "16384",
        ["remote.log.upload.interval.ms"] = "500",
        ["remote.log.delete.delay.ms"] = "5000",
        ["remote.log.manager.task.interval.ms"] = "1000",
        ["log.retention.check.interval.ms"] = "500",
        ["backup.interval.ms"] = "6000",
        ["backup.retained.points"] = "3",
    };

    private string Objects => Path.Combine(_root, "objects");

    /// <summary>Fails a run that did not exercise the store.</summary>
    public RunCheck Check =>
        new("nothing-tiered", "A tiered run uploaded no records", TopicObjects == 0 ? 1 : 0, []) { IsError = true };

    public int TopicObjects => Path.Combine(Objects, "topics") is var topics && Directory.Exists(topics)
        ? Directory.EnumerateFiles(topics, "*", SearchOption.AllDirectories).Count()
        : 0;

    /// <summary>Adds the store to each broker's configuration. The user's settings stay.</summary>
    public void Attach(NodeCluster cluster)
    {
        Directory.CreateDirectory(Objects);
        foreach (Node node in cluster.All)
        {
            string gate = Directory.CreateDirectory(GateOf(node)).FullName;
            string link = Path.Combine(_root, $"broker-{node.Host}");
            Directory.CreateSymbolicLink(link, Directory.CreateSymbolicLink($"{gate}/objects", Objects).FullName);
            node.AddSettings(Defaults.Append(new("remote.storage.url", new Uri(link).AbsoluteUri)));
        }
    }

    /// <summary>Leaves the broker's link dangling, which its store reports as an outage.</summary>
    public void Disconnect(Node node) => Directory.Move(GateOf(node), GateOf(node) + ".off");

    public void Reconnect(Node node) => Directory.Move(GateOf(node) + ".off", GateOf(node));

    private string GateOf(Node node) => Path.Combine(_root, $"gate-{node.Host}");
}
