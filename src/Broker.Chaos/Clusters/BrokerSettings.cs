using System.Collections.Concurrent;
using System.Collections.Immutable;
using System.Globalization;
using System.Net;
using System.Text.Json.Nodes;
using Broker.Chaos.Network;

namespace Broker.Chaos.Clusters;

/// <summary>The configuration of a run's brokers.</summary>
internal static class BrokerSettings
{
    /// <summary>This many of the first brokers of a site are its metadata voters.</summary>
    public const int Voters = 3;

    private const int SmallestSegment = 1 << 20;

    /// <summary>The output of <c>--version</c>, by command.</summary>
    private static readonly ConcurrentDictionary<string, string> Versions = [];

    private static readonly string[] SessionKeys =
        ["group.consumer.session.timeout.ms", "group.consumer.heartbeat.interval.ms"];

    private static readonly string[] DeploymentKeys =
    [
        "broker.id", "node.id", "broker.rack", "data.dir", "log.dir", "log.dirs", "listener", "listeners", "advertised",
        "peer", "http", "metadata.voters", "controller", "process.roles", "inter.broker", "ssl", "sasl", "security",
        "authorizer", "super.users", "allow.everyone", "metrics.otlp", "connections.max.reauth.ms",
        "amqp.bind", "amqp.security", "site",
        "remote.storage.url", "remote.storage.endpoint", "remote.storage.s3", "remote.storage.azure",
    ];

    /// <summary>
    /// Whether a setting is an identity, address, directory or credential. A local broker must not take those from a
    /// production configuration, or it could join that cluster or open its data.
    /// </summary>
    public static bool IsDeploymentKey(string key) =>
        !key.Equals(ClusterTimers.PeerConnect, StringComparison.OrdinalIgnoreCase)
        && DeploymentKeys.Any(prefix => $"{key}.".StartsWith($"{prefix}.", StringComparison.OrdinalIgnoreCase));

    /// <summary>The inherited variables that hold such settings, each with null to remove it.</summary>
    public static Dictionary<string, string?> RemovedVariables() =>
        Environment.GetEnvironmentVariables().Keys.Cast<string>()
            .Where(name => KeyOf(name) is { } key && IsDeploymentKey(key))
            .ToDictionary(name => name, string? (_) => null);

    /// <summary>The variable that turns a quarantine after an internal error into an exit, which fails a run.</summary>
    public static KeyValuePair<string, string?> ExitOnReplicaFailure => new("BROKER_EXIT_ON_REPLICA_FAILURE", "1");

    /// <summary>
    /// The variable that lets a broker serve a run's private network without logins. Releases before 2.0 reject it,
    /// and an upgrade runs both from one file.
    /// </summary>
    public static async Task<KeyValuePair<string, string?>[]> TrustOfAsync(
        NodeAddresses addresses, IReadOnlyList<string> executable)
    {
        if (IPAddress.TryParse(addresses.PeerBind.Host, out IPAddress? address) && IPAddress.IsLoopback(address))
            return [];

        string command = string.Join(' ', executable);
        if (!Versions.TryGetValue(command, out string? version))
            version = Versions[command] = await Tool.RunAsync(executable[0], [.. executable.Skip(1), "--version"]);
        return version.Split('.')[0] is "0" or "1" ? [] : [new("BROKER__ALLOW_INSECURE_LISTENERS", "true")];
    }

    /// <summary>A number that the user has set, in the environment that brokers inherit or in the overrides.</summary>
    public static long? NumberOf(string key, IReadOnlyDictionary<string, string>? overrides)
    {
        string? text = Environment.GetEnvironmentVariables().Keys.Cast<string>()
            .Where(name => key.Equals(KeyOf(name), StringComparison.OrdinalIgnoreCase))
            .Select(Environment.GetEnvironmentVariable)
            .FirstOrDefault() ?? overrides?.GetValueOrDefault(key);
        return long.TryParse(text, CultureInfo.InvariantCulture, out long number) ? number : null;
    }

    public static JsonObject Of(
        Node node, IReadOnlyList<Node> all, int replicas, IReadOnlyDictionary<string, string>? overrides)
    {
        JsonObject settings = new()
        {
            ["broker.id"] = node.Id,
            ["data.dir"] = node.Data,
            ["listeners.client.bind"] = $"{node.Addresses.ClientBind}",
            ["listeners.client.advertised"] = $"{node.Addresses.ClientAdvertised}",
            ["peer.bind"] = $"{node.Addresses.PeerBind}",
            ["peer.advertised"] = $"{node.Addresses.PeerAdvertised}",
            ["http.bind"] = $"{node.Addresses.Http}",
            ["metadata.voters"] = new JsonArray(
                [.. all.Take(Voters).Select(voter => (JsonNode)$"{voter.Id}@{voter.Addresses.PeerAdvertised}")]),
            ["default.replication.factor"] = replicas,
            ["min.insync.replicas"] = (replicas / 2) + 1,

            // Few partitions, so that faults hit those in use. Small segments, so that they roll during a run.
            ["offsets.topic.num.partitions"] = 1,
            ["transaction.state.log.num.partitions"] = 3,
            ["log.segment.bytes"] = SmallestSegment,
            ["log.scrub.interval.ms"] = 1000,
            ["group.initial.rebalance.delay.ms"] = 500,
            ["group.consumer.session.timeout.ms"] = 6000,
            ["group.consumer.heartbeat.interval.ms"] = 1000,
            ["leader.rebalance.delay.ms"] = 10_000,
        };

        // These two are only valid as a pair.
        if (overrides is not null && Array.Exists(SessionKeys, overrides.ContainsKey))
            Array.ForEach(SessionKeys, key => settings.Remove(key));
        foreach ((string key, string value) in overrides ?? ImmutableDictionary<string, string>.Empty)
            settings[key] = value;
        return settings;
    }

    private static string? KeyOf(string variable) => variable.StartsWith("BROKER__", StringComparison.Ordinal)
        ? string.Join('.', variable.Split('_', StringSplitOptions.RemoveEmptyEntries).Skip(1))
        : null;
}
