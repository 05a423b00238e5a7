using Broker.Metadata;

namespace Broker.Workflows.Migration.Planning;

/// <summary>The properties file for Kafka's <c>connect-mirror-maker.sh</c>.</summary>
internal static class MirrorConfig
{
    /// <summary>MirrorMaker stores its progress under this alias, so it must never change.</summary>
    public const string Source = "old";
    public const string Target = "new";

    /// <summary>The configs that can refuse or change records, or that depend on the source's brokers.</summary>
    public const string ExcludedConfigs = "broker[.].*, confluent[.].*, message[.]timestamp[.].*, remote[.].*, "
        + "local[.].*, leader[.].*, follower[.].*, min[.]insync[.]replicas, unclean[.].*";

    /// <param name="logins">The connection settings of both clusters.</param>
    /// <param name="skipped">Selected topics that must not be copied.</param>
    public static string Of(
        IEnumerable<string> logins, TopicSelection topics, IEnumerable<string> skipped, int replicas, long messageBytes)
    {
        const string Flow = $"{Source}->{Target}";
        string known = string.Join('|', TopicConfigTable.All.Select(config => config.Name));
        return $"""
            # Written by `broker migrate plan`, for MirrorMaker 2 of Kafka 4.0 or later.
            clusters = {Source}, {Target}
            {string.Join('\n', logins)}

            # Secrets stay in their own files, because MirrorMaker stores this configuration in a topic.
            config.providers = file, dir, env
            config.providers.file.class = org.apache.kafka.common.config.provider.FileConfigProvider
            config.providers.dir.class = org.apache.kafka.common.config.provider.DirectoryConfigProvider
            config.providers.env.class = org.apache.kafka.common.config.provider.EnvVarConfigProvider

            {Flow}.enabled = true
            {Flow}.topics = {string.Join(", ", topics.Included)}
            {Flow}.topics.exclude = {string.Join(", ", topics.Excluded.Union(skipped.Select(TopicSelection.PatternOf)))}
            refresh.topics.interval.seconds = 60
            tasks.max = 4

            # Keep the topic names. The policy alone would rename those that end in "heartbeats".
            replication.policy.class = org.apache.kafka.connect.mirror.IdentityReplicationPolicy
            {Flow}.transforms = name
            {Flow}.transforms.name.type = org.apache.kafka.connect.transforms.RegexRouter
            {Flow}.transforms.name.regex = {Source}[.](.*heartbeats)
            {Flow}.transforms.name.replacement = $1

            # Copy each committed record once. Several processes must be able to reach each other's listeners.
            {Source}.consumer.isolation.level = read_committed
            {Target}.exactly.once.source.support = enabled
            dedicated.mode.enable.internal.rest = true
            listeners = http://127.0.0.1:0

            # Every client library can read gzip. The size limit applies before compression.
            {Target}.producer.compression.type = gzip
            {Target}.producer.batch.size = 131072
            {Target}.producer.max.request.size = {messageBytes}
            {Target}.producer.buffer.memory = {2 * messageBytes}

            # Write nothing to the source.
            {Source}.consumer.allow.auto.create.topics = false
            emit.heartbeats.enabled = false
            heartbeats.replication.enabled = false
            offset-syncs.topic.location = target

            # `broker apply` copies the configs and ACLs, and `broker migrate offsets` the groups.
            sync.topic.configs.enabled = false
            sync.topic.acls.enabled = false
            sync.group.offsets.enabled = false
            {Flow}.groups.exclude = .*

            # For topics that appear after the plan. The last entry matches every config that the target does not know.
            config.properties.exclude = {ExcludedConfigs}, \
              (?!(?:{known})$).*
            replication.factor = {replicas}

            checkpoints.topic.replication.factor = {replicas}
            heartbeats.topic.replication.factor = {replicas}
            offset-syncs.topic.replication.factor = {replicas}
            offset.storage.replication.factor = {replicas}
            status.storage.replication.factor = {replicas}
            config.storage.replication.factor = {replicas}

            """;
    }
}
