namespace Broker.Interop.Tests.Compatibility;

/// <summary>All rows of the page, and why some clients have no part in some of them.</summary>
internal static class Capabilities
{
    private const string Newer = "consumer protocol (KIP-848)";
    private const string IsOlder = "not supported by this version";
    private const string Transactions = "transactions";
    private const string Transfer = "consume-transform-produce";
    private const string OnlyReads = "no admin client";
    private const string Unattended = "no control over a running consumer";

    public static IReadOnlyList<string> Clients { get; } =
        ["kcat", "python3-confluent-kafka", "python3-kafka", "kafkajs", "@platformatic/kafka", "Confluent.Kafka"];

    /// <summary>What is tried while nobody is killed.</summary>
    public static IReadOnlyList<Capability> Calm { get; } =
        [.. RecordTrials.All, .. ReaderTrials.All, .. GroupTrials.All, .. AdminTrials.All];

    /// <summary>All of it, tried with the death of a broker in the midst.</summary>
    public static IReadOnlyList<Capability> All { get; } = [.. Calm, .. MortalTrials.All];

    /// <summary>
    /// What a client, in the version that is used here, has no way to do; not what this cluster lacks.
    /// </summary>
    public static IReadOnlyDictionary<(string Client, string Capability), string> Missing { get; } = Build(
        ("kcat", "no transactions", [Transactions, Transfer, MortalTrials.Transfer]),
        ("kcat", Unattended, ["manual commits", "seek", "pause and resume"]),
        ("kcat", OnlyReads, [.. AdminTrials.All.Select(each => each.Name)]),
        ("kcat", IsOlder, [Newer]),
        ("python3-confluent-kafka", IsOlder, [Newer]),
        ("python3-confluent-kafka", "not in this version's admin client",
            ["delete records", "delete groups"]),
        ("python3-kafka", IsOlder, [Newer]),
        ("python3-kafka", "its producer is neither idempotent nor transactional in this version",
            ["idempotent writes", Transactions, Transfer, MortalTrials.Transfer]),
        ("python3-kafka", "not implemented in this version",
            ["cooperative rebalance", "static membership"]),
        ("python3-kafka", "not in this version's admin client", ["delete records"]),
        ("kafkajs", IsOlder, [Newer]),
        ("kafkajs", "needs third-party codecs",
            ["compression with snappy", "compression with lz4", "compression with zstd"]),
        ("kafkajs", "not implemented",
            ["cooperative rebalance", "static membership"]),
        ("@platformatic/kafka", "a running stream cannot seek", ["seek"]));

    /// <summary>What a client can do, but not as long as a broker is missing.</summary>
    public static IReadOnlyDictionary<(string Client, string Capability), string> Fragile { get; } = Build(
        ("Confluent.Kafka", "librdkafka 2.16.0 crashes with a double free in ListConsumerGroups",
            [AdminTrials.Describe]));

    public static bool CanWithoutBroker(string client, Capability capability) =>
        Can(client, capability) && !Fragile.ContainsKey((client, capability.Name));

    public static bool Can(string client, Capability capability) => !Missing.ContainsKey((client, capability.Name));

    private static Dictionary<(string Client, string Capability), string> Build(
        params (string Client, string Reason, string[] Capabilities)[] missing) =>
        missing.SelectMany(each => each.Capabilities.Select(capability => (each.Client, capability, each.Reason)))
            .ToDictionary(each => (each.Client, each.capability), each => each.Reason);
}
