using Broker.Metadata;
using Broker.Model;
using Broker.Server.Configuration;
using Broker.Server.Configuration.Live;
using Broker.Server.Controller;
using Broker.Server.Controller.Messages;
using Broker.Server.Monitoring;
using Broker.Server.Security;
using Broker.Server.Services.Configs;
using Broker.Server.Tests.Handlers;
using Broker.Server.Tests.Network;
using Xunit;

namespace Broker.Server.Tests.Configuration.Live;

public sealed class AgreedSettingsTests
{
    private const string Retention = "log.retention.ms";

    private static readonly BrokerId Second = new(2), Third = new(3);

    private readonly FakeCluster _cluster = new();

    [Theory]
    [InlineData(Retention, "5", "-1", "-1")]
    [InlineData(Retention, "5", "604800000", "604800000")]
    [InlineData("log.retention.bytes", "0", "-1", "-1")]
    [InlineData("log.retention.bytes", "9", "10", "10")]
    [InlineData("log.retention.extension.ms", "0", "10", "10")]
    [InlineData("log.cleanup.policy", "delete,compact", "compact", "compact")]
    [InlineData("log.cleanup.policy", "delete", "compact", "")]
    [InlineData("log.cleaner.delete.retention.ms", "9", "10", "10")]
    [InlineData("log.cleaner.min.compaction.lag.ms", "0", "10", "10")]
    [InlineData("log.cleaner.max.compaction.lag.ms", "9", "10", "10")]
    [InlineData("log.cleaner.backoff.ms", "9", "0", "0")]
    [InlineData("offsets.retention.minutes", "9", "2147483647", "2147483647")]
    [InlineData("offsets.expire.unsubscribed.enable", "true", "auto", "auto")]
    [InlineData("offsets.expire.unsubscribed.enable", "False", "auto", "false")]
    [InlineData("producer.id.expiration.ms", "9", "10", "10")]
    [InlineData("transactional.id.expiration.ms", "9", "10", "10")]
    [InlineData("group.share.delivery.count.limit", "9", "10", "10")]
    [InlineData("group.share.min.delivery.count.limit", "9", "10", "10")]
    [InlineData("group.share.max.delivery.count.limit", "9", "10", "10")]
    [InlineData("backup.enable", "false", "true", "true")]
    [InlineData("backup.retained.points", "9", "10", "10")]
    [InlineData("backup.retained.hours", "0", "-1", "24")]
    [InlineData("backup.retained.days", "9", "-1", "9")]
    public void Both_brokers_use_the_value_that_keeps_more(string key, string one, string other, string agreed)
    {
        foreach ((string own, string peer) in new[] { (one, other), (other, one) })
        {
            LiveOptions live = Pair($"--{key}={own}", $"--{key}={peer}");
            Assert.Equal(agreed, Settings.Find(key)!.ValueIn(live.At(_cluster.Image)));
            Assert.Contains($": {key} (", Warning(live));
        }
    }

    [Theory]
    [InlineData("--log.retention.hours=1", "--log.retention.ms=3600000")]
    [InlineData("--log.retention.minutes=10080", "")]
    [InlineData("--log.cleanup.policy=compact,delete", "--log.cleanup.policy=delete,compact")]
    [InlineData("--log.cleaner.min.cleanable.ratio=0.50", "")]
    [InlineData("--log.cleaner.backoff.ms=9", "")]
    [InlineData("--default.replication.factor=3", "")]
    [InlineData("--auto.create.topics.enable=True", "--auto.create.topics.enable=true")]
    [InlineData("--super.users=User:a;User:b", "--super.users=User:b;User:a")]
    [InlineData("--sasl.enabled.mechanisms=SCRAM-SHA-512,SCRAM-SHA-256", "")]
    [InlineData("--broker.rack=a --disk.reserve.bytes=5 --peer.secret=0123456789abcdef", "")]
    [InlineData(
        "--authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer",
        "--authorizer.class.name=StandardAuthorizer")]
    public void Other_spellings_and_local_settings_are_no_difference(string own, string peer)
    {
        LiveOptions live = Pair(own, peer);
        Assert.Null(Warning(live));
        AssertUsesOwn(live);
        Assert.Same(live.Own, live.Described);
    }

    [Fact]
    public void Settings_that_must_agree_are_reported_without_free_text_and_not_applied()
    {
        LiveOptions live = Pair(
            "--super.users=User:ann",
            "--super.users=User:bob --min.insync.replicas=2 --listener.security.protocol.map=client:SASL_PLAINTEXT");

        AssertUsesOwn(live);
        Assert.Contains("super.users (one value on broker 1; another value on broker 2;", Warning(live));
        Assert.Contains("min.insync.replicas (1 on broker 1; 2 on broker 2; each uses its own)", Warning(live));
        Assert.Contains("(no login on broker 1; login required on broker 2;", Warning(live));
    }

    [Fact]
    public void No_secret_is_compared() =>
        Assert.DoesNotContain(StaticValues.Compared, each => each.Definition.Type == TopicConfigType.Password);

    [Fact]
    public void A_dynamic_config_without_effect_hides_no_difference()
    {
        LiveOptions live = Pair("--log.cleaner.backoff.ms=0", "");
        _cluster.Apply(Dynamic(BrokerId.None, "log.cleaner.backoff.ms"));
        Assert.Contains("(0 on broker 1; above 0 on broker 2;", Warning(live));
    }

    [Theory]
    [InlineData(5, 7)]
    [InlineData(9, 9)]
    public void A_config_of_one_broker_can_raise_the_value_but_not_lower_it(int configured, int kept)
    {
        LiveOptions live = Pair($"--{Retention}={configured}", $"--{Retention}={configured}");

        _cluster.Apply(Dynamic(Second, Retention));

        Assert.Equal(kept, live.At(_cluster.Image).Topics.RetentionTime.TotalMilliseconds);
        Assert.Contains($"({configured} on broker 1; 7 on broker 2; the cluster keeps {kept})", Warning(live));
        _cluster.Apply(Dynamic(BrokerId.None, Retention));
        Assert.Null(Warning(live));
    }

    [Theory]
    [InlineData("delete", "compact", "")]
    [InlineData("compact", "delete", "compact")]
    [InlineData("compact", "compact,delete", "compact")]
    public void Files_can_end_deletion_but_not_compaction(string committed, string files, string kept)
    {
        LiveOptions live = Pair($"--log.cleanup.policy={files}", $"--log.cleanup.policy={files}");
        Commit(_cluster, $"log.cleanup.policy={committed}");
        Assert.Equal(kept, live.KeptAt(_cluster.Image)[Settings.Find("log.cleanup.policy")!]);
    }

    [Fact]
    public void A_single_broker_of_the_last_release_keeps_its_value_when_it_is_upgraded_without_the_line()
    {
        LiveOptions live = new(Load(""));
        _cluster.Apply(Reported($"--{Retention}=-1"));
        Decision registration = new([Reported("")], new(ControllerStatus.Done));

        ClusterImage image = _cluster.Image;
        image = image.Apply(new SettingsKeeper(live).Complete(image, registration).Records, image.Index + 1);

        Assert.Equal(-1, live.At(image).Topics.RetentionTime.TotalMilliseconds);

        StaticSettingsReported Reported(string arguments) => StaticSettingsReported.IfChanged(
            _cluster.Image, live.Own.Id, StaticValues.Of(Load(arguments)).NonDefault)!;
    }

    [Fact]
    public void Only_committed_values_that_no_broker_requests_are_described()
    {
        Report(_cluster, "--log.retention.bytes=9");
        Commit(_cluster, "log.retention.bytes=9;log.retention.ms=604800000");
        Assert.Empty(BrokerConfigEntries.OfCluster(_cluster.Image));

        Commit(_cluster, "log.retention.bytes=9;log.retention.ms=-1");
        Assert.Equal("log.retention.ms=-1", BrokerConfigEntries.OfCluster(_cluster.Image).Single().Synonyms[0].Value);
    }

    [Fact]
    public void The_minimum_ISR_size_of_each_broker_is_known()
    {
        LiveOptions live = Pair("", "--min.insync.replicas=2");
        _cluster.Apply(Dynamic(Third, "min.insync.replicas"));

        Assert.Equal(
            [1, 2, 7],
            _cluster.Image.Brokers.Keys.Select(id => live.MinInSyncAs(_cluster.Image, id).Topics.MinInSyncReplicas));
    }

    [Fact]
    public void A_value_is_explained_by_its_source()
    {
        LiveOptions live = Pair("", $"--{Retention}=-1");
        Assert.Equal("log.retention.bytes=-1 (default)", live.Explain("log.retention.bytes", _cluster.Image));
        Assert.Equal($"{Retention}=-1 (static setting of broker 2)", live.Explain(Retention, _cluster.Image));
        _cluster.Apply(Dynamic(BrokerId.None, Retention));
        Assert.Equal($"{Retention}=7 (dynamic config of all brokers)", live.Explain(Retention, _cluster.Image));
        _cluster.Apply(Dynamic(live.Own.Id, Retention));
        Assert.Equal($"{Retention}=7 (dynamic config of broker 1)", live.Explain(Retention, _cluster.Image));
        Commit(_cluster, "offsets.retention.minutes=99999");
        Assert.EndsWith("=99999 (kept by the cluster)", live.Explain("offsets.retention.minutes", _cluster.Image));
    }

    [Fact]
    public void The_cluster_keeps_every_backup_point_that_any_broker_would_keep()
    {
        LiveOptions live = Pair("--backup.retained.points=500", "--backup.retained.hours=3");
        BackupOptions kept = live.At(_cluster.Image).Backup;
        Assert.Equal((500, 3, 7), (kept.RetainedPoints, kept.RetainedHours, kept.RetainedDays));

        Commit(_cluster, "backup.retained.points=1000");
        Assert.Equal(1000, live.At(_cluster.Image).Backup.RetainedPoints);
    }

    [Fact]
    public void A_live_broker_is_unknown_until_the_metadata_has_its_settings()
    {
        LiveOptions live = new(Load($"--{Retention}=5"));
        Assert.Equal([Second, Third], live.UnknownBrokers(_cluster.Image));

        Report(_cluster, $"--{Retention}=6");
        BrokerOptions agreed = live.At(_cluster.Image);
        Assert.Equal(6, agreed.Topics.RetentionTime.TotalMilliseconds);
        Assert.Equal([Third], live.UnknownBrokers(_cluster.Image));

        _cluster.Apply(new BrokerFenced(Third, _cluster.Image.Brokers[Third].Process));
        Assert.Empty(live.UnknownBrokers(_cluster.Image));
        Assert.Same(agreed, live.At(_cluster.Image));
    }

    [Fact]
    public void The_values_of_an_embedding_program_are_described_even_beyond_the_range_of_a_file()
    {
        BrokerOptions loaded = Load("--log.retention.hours=1");
        LiveOptions peer = new(loaded with
        {
            Topics = loaded.Topics with { RetentionTime = TimeSpan.FromDays(-1) },
            Transactions = loaded.Transactions with { IdExpiration = TimeSpan.FromDays(90) },
        });
        StaticValues described = StaticValues.OfGiven(peer.Described.Given);

        Assert.Equal("-1", described.NonDefault[Retention]);
        Assert.Equal("7776000000", described.NonDefault["transactional.id.expiration.ms"]);
    }

    [Fact]
    public async Task Topics_and_groups_are_described_with_the_agreed_values_and_a_broker_with_its_own()
    {
        using var bench = new HandlerBench("--log.retention.hours=1");
        bench.Cluster.AddTopic("t", 1);
        Report(bench.Cluster, $"--{Retention}=-1 --group.share.delivery.count.limit=9");

        List<DescribedConfigs> described = await bench.Services.ConfigService.DescribeAsync(
            CallContext.OfBroker(Second, TestContext.Current.CancellationToken),
            [
                new(ConfigResource.Topic, "t", ["retention.ms"]),
                new(ConfigResource.Group, "g", ["share.delivery.count.limit"]),
                new(ConfigResource.Broker, "1", [Retention]),
            ]);
        Assert.Equal(["-1", "9", "1"], described.Select(each => each.Entries.Single().Synonyms[0].Value));
    }

    [Fact]
    public void A_topic_is_not_described_with_a_dynamic_config_that_keeps_less_than_the_cluster()
    {
        LiveOptions live = Pair("", $"--{Retention}=-1");
        _cluster.Apply(Dynamic(live.Own.Id, Retention));
        Assert.Equal("-1", Described());
        _cluster.Apply(Dynamic(BrokerId.None, Retention));
        Assert.Equal("7", Described());

        string? Described() => TopicConfigEntry
            .All(new Dictionary<string, string>(), live.StaticAt(_cluster.Image), _cluster.Image)
            .Single(each => each.Definition.Name == "retention.ms").Value;
    }

    [Fact]
    public void A_protection_refuses_a_dynamic_config_below_the_agreed_value()
    {
        LiveOptions live = Pair($"--{Retention}=5", $"--{Retention}=-1");
        _cluster.AddTopic("t", 1);
        _cluster.Apply(new ProtectionChanged("t", IsPrefix: false));
        ClusterImage image = _cluster.Image;

        Assert.NotNull(MetadataReview.Refuse(
            image, [Dynamic(BrokerId.None, Retention)], ReviewContext.BuiltIn with { DefaultsOf = live.DefaultsOf }));
    }

    private static BrokerOptions Load(string arguments) =>
        TestOptions.With(arguments.Split(' ', StringSplitOptions.RemoveEmptyEntries));

    private static BrokerConfigsChanged Dynamic(BrokerId broker, string key) =>
        new(broker, ClusterImage.Empty.ConfigsOf(broker).Add(key, "7"));

    private static void Commit(FakeCluster cluster, string values) => cluster.Apply(new BrokerConfigsChanged(
        BrokerId.None, cluster.Image.ConfigsOf(BrokerId.None).SetItem(KeptValues.Config, values)));

    private static void Report(FakeCluster cluster, string arguments) => cluster.Apply(
        StaticSettingsReported.IfChanged(cluster.Image, Second, StaticValues.Of(Load(arguments)).NonDefault)!);

    private LiveOptions Pair(string own, string peer)
    {
        Report(_cluster, peer);
        return new(Load(own));
    }

    private void AssertUsesOwn(LiveOptions live) => Assert.Equal(
        live.Own with { Backup = live.Own.Backup with { RetainedHours = 24, RetainedDays = 7 } },
        live.At(_cluster.Image));

    private string? Warning(LiveOptions live) => new SettingDifferences(_cluster, live, () => 3).Describe();
}
