using Broker.Metadata;

namespace Broker.Server.Configuration;

/// <summary>The replication factors of the internal topics, in a cluster with a number of metadata voters.</summary>
internal static class InternalReplicas
{
    /// <summary>Also of the schema registry's topic.</summary>
    public static int OfOffsets(BrokerOptions options, int voters) =>
        Resolve(options, Settings.OffsetsReplicas, options.Offsets.TopicReplicas, voters);

    public static int OfTransactions(BrokerOptions options, int voters) =>
        Resolve(options, Settings.TransactionReplicas, options.Transactions.TopicReplicas, voters);

    // An embedding program may have changed the option without going through the settings.
    private static int Resolve(BrokerOptions options, Setting<int> setting, int configured, int voters) =>
        options.Given.ContainsKey(setting.Key) || !configured.Equals(setting.Read(setting.Default!))
            ? configured
            : DefaultReplication.BuiltIn(voters);
}
