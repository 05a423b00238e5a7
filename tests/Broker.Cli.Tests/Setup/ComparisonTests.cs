using Broker.Metadata;
using Broker.Server.Configuration.Live;
using Broker.Workflows.Setup;
using Broker.Workflows.Setup.Files;
using Xunit;

namespace Broker.Cli.Tests.Setup;

public sealed class ComparisonTests
{
    [Theory]
    [InlineData("topics", "retention.ms: 2d", "retention.ms: 1d")]
    [InlineData("topics", "retention.ms: -1", "")]
    [InlineData("topics", "", "retention.ms: 0")]
    [InlineData("topics", "", "retention.bytes: 1TiB")]
    [InlineData("topics", "", "cleanup.policy: [compact, delete]")]
    [InlineData("topics", "cleanup.policy: compact", "cleanup.policy: [compact, delete]")]
    [InlineData("topics", "cleanup.policy: compact", "cleanup.policy: compact, delete.retention.ms: 1h")]
    [InlineData("topics", "cleanup.policy: compact, min.compaction.lag.ms: 1d", "cleanup.policy: compact")]
    [InlineData("topics", "remote.storage.enable: true", "")]
    [InlineData("queues", "", "share.record.ttl.ms: 1h")]
    [InlineData("queues", "", "broker.queue.unused.expiry.ms: 1h")]
    [InlineData("queues", "", "broker.backlog.max.records: 9, broker.backlog.overflow: drop-oldest")]
    [InlineData("groups", "errors.deadletterqueue.topic.name: b", "")]
    [InlineData("groups", "", "errors.deadletterqueue.copy.record.enable: false")]
    [InlineData("groups", "", "share.delivery.count.limit: 2")]
    [InlineData("groups", "", "errors.deadletterqueue.loop.action: discard")]
    [InlineData("groups", "share.auto.offset.reset: earliest", "")]
    [InlineData("brokers", "log.retention.ms: 30d", "")]
    [InlineData("brokers", "", "log.retention.bytes: 1GiB")]
    [InlineData("brokers", "", "offsets.retention.minutes: 1")]
    [InlineData("brokers", "", "offsets.expire.unsubscribed.enable: true")]
    [InlineData("brokers", "offsets.expire.unsubscribed.enable: false", "")]
    [InlineData("brokers", "backup.retained.days: 30", "")]
    public void A_change_that_discards_data_is_marked_and_its_reverse_is_not(string section, string from, string to)
    {
        Assert.Single(Losses(Compare(section, from, to)));
        Assert.Empty(Losses(Compare(section, to, from)));
    }

    [Theory]
    [InlineData("topics", "", "retention.ms: 7d")]
    [InlineData("topics", "", "local.retention.ms: 1h")]
    [InlineData("queues", "", "broker.backlog.max.records: 9")]
    public void Other_changes_are_not_marked(string section, string from, string to)
    {
        Assert.Single(Compare(section, from, to).Differences);
        Assert.Empty(Losses(Compare(section, from, to)));
    }

    [Fact]
    public void Configs_of_operations_are_not_drift() => Assert.Empty(
        Compare("topics", "broker.ordered.partitions: 1, leader.replication.throttled.replicas: '*'", "").Differences);

    private static IEnumerable<string> Losses(Change change)
    {
        Resource after = change.Current!.Copy();
        change.Differences.ForEach(each => after[each.Key] = each.To);
        return change.Differences
            .Select(each => KafkaReview.LossOf(each.Key, change.Current.Effective, after.Effective))
            .OfType<string>().Distinct();
    }

    private static Change Compare(string section, string from, string to)
    {
        Resource current = Read(from);
        foreach (TopicConfigDefinition config in TopicConfigTable.All.Concat(GroupConfigTable.All))
            current.Inherited[config.Name] = config.Default;
        foreach (DynamicSetting setting in DynamicSettings.All)
            current.Inherited[setting.Key] = setting.Definition.Default!;
        return Comparison.Of(ResourceKinds.All.Single(kind => kind.Section == section), current, Read(to));

        Resource Read(string configs) => SetupFile
            .Parse("f", $"{section}:\n- {(section == "brokers" ? "id" : "name")}: 1\n  configs: {{{configs}}}")
            .Sections.Values.Single().Resources["1"];
    }
}
