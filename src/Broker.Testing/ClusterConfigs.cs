using Broker.Server.Configuration;

namespace Broker.Testing;

/// <summary>Builds the configuration of each broker of a test cluster.</summary>
internal static class ClusterConfigs
{
    /// <exception cref="ConfigurationException">A setting is unknown or invalid.</exception>
    public static BrokerOptions Load(KeyValuePair<string, string>[] settings) => BrokerOptionsLoader.Load(
        "the test cluster",
        "{}",
        [],
        [.. settings.GroupBy(setting => setting.Key, (key, values) => $"--{key}={values.Last().Value}")]);

    /// <summary>The settings of each broker. A later value of a key overrides an earlier one.</summary>
    public static List<KeyValuePair<string, string>[]> Create(
        TestClusterOptions options, string root, PortReservation ports, TestSecurity? security)
    {
        int[] ids = [.. Enumerable.Range(1, options.Brokers)];
        string Address(int offset) => $"127.0.0.1:{options.FirstPort + offset ?? ports.Next()}";
        Dictionary<int, string> peers = ids.ToDictionary(
            id => id, id => Address(TestClusterOptions.PeerPortOffset + id - 1));

        return [.. ids.Select(id =>
        {
            Dictionary<string, string> settings = Defaults(options.Brokers);
            if (options.UsesBuiltInReplication)
                settings.Remove("default.replication.factor");
            settings["broker.id"] = $"{id}";
            settings["data.dir"] = Path.Combine(root, $"broker-{id}");
            settings["listeners.client.bind"] = Address(id - 1);
            settings["schema.registry.bind"] = $"127.0.0.1:{RegistryPort(options.FirstPort, ports)}";
            settings["peer.bind"] = peers[id];
            settings["metadata.voters"] = string.Join(',', peers.Select(peer => $"{peer.Key}@{peer.Value}"));
            if (options.RemoteStorage)
                settings["remote.storage.url"] = FileUrl(Path.Combine(root, "remote-storage"));
            IEnumerable<KeyValuePair<string, string>>? own = options.BrokerSettings?.Invoke(id);
            return settings.Concat(security?.CreateSettings(id) ?? [])
                .Concat(options.Settings).Concat(own ?? []).ToArray();
        })];
    }

    // Fixed ports are not reserved, and may lie in the range of the free ones.
    private static int RegistryPort(int? firstPort, PortReservation ports)
    {
        while (true)
        {
            int port = ports.Next();
            if (port - firstPort is not (>= 0 and <= 2 * TestClusterOptions.PeerPortOffset))
                return port;
        }
    }

    // Not new Uri(path), which would read a percent sign in the path as an escape.
    private static string FileUrl(string path) => "file:///" + string.Join(
        '/', path.TrimStart('/').Split(Path.DirectorySeparatorChar).Select(Uri.EscapeDataString)).Replace("%3A", ":");

    private static Dictionary<string, string> Defaults(int brokers)
    {
        string replicas = $"{Math.Min(3, brokers)}";
        return new Dictionary<string, string>(StringComparer.Ordinal)
        {
            ["auto.create.topics.enable"] = "true",
            ["balancer.enable"] = "false",
            ["default.replication.factor"] = replicas,
            ["offsets.topic.num.partitions"] = "3",
            ["transaction.state.log.num.partitions"] = "3",
            ["group.initial.rebalance.delay.ms"] = "0",
            ["group.streams.initial.rebalance.delay.ms"] = "0",
            ["group.min.session.timeout.ms"] = "1000",
            ["group.consumer.heartbeat.interval.ms"] = "200",
            ["disk.reserve.bytes"] = "0",
            ["clock.step.delay.ms"] = "0",
        };
    }
}
