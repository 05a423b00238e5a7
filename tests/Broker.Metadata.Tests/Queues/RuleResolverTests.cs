using System.Buffers;
using Broker.Metadata.Exchanges;
using Broker.Metadata.Tests.Protection;
using Xunit;

namespace Broker.Metadata.Tests.Queues;

public sealed class RuleResolverTests
{
    private const string Ttl = "share.record.ttl.ms";
    private const string OverflowConfig = "broker.backlog.overflow";
    private const string Rejecting = "'x-overflow':'reject-publish'";

    [Theory]
    [InlineData("queue q 'x-message-ttl':0", 0L, "Argument")]
    [InlineData($"queue q 'x-message-ttl':0; set q {Ttl} 9", 9L, "Config")]
    [InlineData($"queue q 'x-message-ttl':0; set q {Ttl} 0", null, "Config")]
    [InlineData($"queue q 'x-message-ttl':5; unset q {Ttl}", null, "Config")]
    [InlineData($"queue q; set q {Ttl} 0; policy p q 'message-ttl':0", null, "Config")]
    [InlineData($"policy p q 'message-ttl':7; queue q; set q {Ttl} 7; policy p q 'message-ttl':1", 7L, "Config")]
    [InlineData($"queue q; set q {Ttl} 7; unset q {Ttl}; policy p q 'message-ttl':1", 1L, "Policy")]
    [InlineData("queue q 'x-message-ttl':5; policy p q 'message-ttl':9", 5L, "Argument")]
    [InlineData($"queue q; unset q {Ttl}; policy p q 'message-ttl':1", null, "Config")]
    [InlineData($"policy p q 'message-ttl':7; queue q; unset q {Ttl}; policy p q 'message-ttl':1", null, "Config")]
    [InlineData("queue q", null, "Default")]
    public void A_config_overrides_arguments_and_policies(string steps, long? ttl, string source)
    {
        QueueImage queue = new ReviewBench(steps).Image.GroupOf("q");

        Assert.Equal((ttl, source), (queue.Rules.TtlMs, $"{queue.SourceOf(RuleResolver.Ttl).Kind}"));
    }

    [Theory]
    [InlineData("", "reject", 12, false)]
    [InlineData("", "reject", 13, false)]
    [InlineData("", "drop-oldest", 12, true)]
    [InlineData($",{Rejecting}", "drop-oldest", 13, true)]
    [InlineData($",{Rejecting}", "drop-oldest", 12, false)]
    public void The_overflow_config_covers_the_byte_limit_but_an_upgrade_drops_nothing_new(
        string arguments, string overflow, int level, bool drops)
    {
        ReviewBench bench = new($"queue q 'x-max-length-bytes':9{arguments}; set q {OverflowConfig} {overflow}", level);

        Assert.Equal(drops, bench.RulesOf("q").DropsOldest);
    }

    [Theory]
    [InlineData(12)]
    [InlineData(13)]
    public void Until_an_upgrade_is_finalized_deleting_the_overflow_config_makes_both_limits_reject(int level)
    {
        ReviewBench bench = new($"queue q 'x-max-length-bytes':9; unset q {OverflowConfig}", level);

        Assert.False(bench.RulesOf("q").DropsOldest);
        Assert.False(bench.Run("policy p q 'max-length':1").RulesOf("q").DropsOldest);
    }

    [Theory]
    [InlineData("queue q 'x-max-length':3", "reject", true)]
    [InlineData("queue q 'x-max-length-bytes':9", "reject", true)]
    [InlineData("policy p q 'max-length':3; queue q", "reject", true)]
    [InlineData($"queue q 'x-max-length':3,'x-max-length-bytes':9,{Rejecting}", "drop-oldest", false)]
    public void Deleting_the_overflow_config_returns_to_the_argument_or_policy(string steps, string value, bool drops)
    {
        QueueRules declared = new ReviewBench(steps).RulesOf("q");
        ReviewBench bench = new($"{steps}; set q {OverflowConfig} {value}");
        Assert.Equal(!drops, bench.RulesOf("q").DropsOldest);

        for (int repeats = 0; repeats < 2; repeats++)
        {
            Assert.Equal(declared, bench.Run($"unset q {OverflowConfig}").RulesOf("q"));
            Assert.NotEqual(RuleSourceKind.Config, bench.Image.GroupOf("q").SourceOf(RuleResolver.BytesOverflow).Kind);
        }

        Assert.False(bench.Run("policy pp q 'overflow':'reject-publish','max-length':2").RulesOf("q").DropsOldest);
    }

    [Fact]
    public void Replacing_all_configs_without_the_overflow_removes_its_override()
    {
        ClusterImage image = new ReviewBench($"queue q 'x-max-length':3; set q {OverflowConfig} reject").Image;
        TopicImage topic = image.Topics["q"];
        Plan plan = Plan.Of(new TopicConfigsChanged(topic.Id, topic.Configs.Remove(OverflowConfig)));

        image = image.Then(QueueOverrides.AddTo(plan, image, "q", [], replacesAll: true));

        Assert.Equal(3, image.GroupOf("q").Rules.DropsBeyondLength);
    }

    /// <summary>The conditions are those by which the engine of 1.3.0 discards.</summary>
    [Fact]
    public void No_stored_queue_discards_more_than_it_did_before_the_upgrade()
    {
        string[] limits = ["'x-max-length':3", "'x-max-length-bytes':9", "'x-max-length':0,'x-max-length-bytes':0"];
        string[] ttls = ["", ",'x-message-ttl':0", ",'x-message-ttl':5"];
        string[] changes =
        [
            "", $"set q {OverflowConfig} reject", $"set q {OverflowConfig} drop-oldest", $"unset q {OverflowConfig}",
            $"set q {Ttl} 0", $"set q {Ttl} 9", $"unset q {Ttl}", "set q broker.backlog.max.records -1",
            "policy p q 'max-length':1,'overflow':'reject-publish'", "policy pp q 'message-ttl':0",
        ];
        IEnumerable<string> histories =
            from limit in limits
            from overflow in (string[])["", $",{Rejecting}"]
            from ttl in ttls
            from first in changes
            from second in changes.Except([first])
            select $"queue q {limit}{overflow}{ttl}; {first}; {second}";
        foreach (string history in histories)
        {
            ReviewBench bench = new(history, level: 12);
            (TopicImage topic, QueueRules rules) = (bench.Image.Topics["q"], bench.RulesOf("q"));
            QueueArguments arguments = bench.Image.FindDeclaration("/", "q")!.Settings;
            long stored = long.Parse(bench.Image.ConfigsOfGroup("q").GetValueOrDefault(Ttl, "0"), null);
            long? oldTtl = arguments.MessageTtlMs == 0 ? 0 : stored > 0 ? stored : null;
            long max = long.Parse(topic.Configs.GetValueOrDefault(QueueConfigs.MaxBacklogRecords, "-1"), null);
            bool drops = topic.Configs.GetValueOrDefault(QueueConfigs.Overflow) == QueueConfigs.DropOldest;
            long? oldLength = drops && max >= 0 ? max : null;

            Assert.True(rules.TtlMs is null || rules.TtlMs >= oldTtl, history);
            Assert.True(rules.DropsBeyondLength == oldLength, history);
            Assert.True(rules.DropsBeyondBytes is null || arguments.DropsHead, history);
            Assert.True(rules.OfRefused <= Overflow.Reject || !arguments.DropsHead, history);
        }
    }

    [Fact]
    public void Replacing_all_configs_with_the_same_values_overrides_nothing()
    {
        ClusterImage image = new ReviewBench("queue q 'x-message-ttl':5").Image;

        Assert.Empty(
            QueueOverrides.AddTo(Plan.Nothing, image, "q", [new(Ttl, ConfigOperation.Set, "5")], true).Records);
    }

    [Fact]
    public void A_snapshot_keeps_the_overrides()
    {
        ReviewBench bench = new($"queue q 'x-message-ttl':0; set q {Ttl} 0");

        bench.Image = ImageCodec.Decode(new ReadOnlySequence<byte>(ImageCodec.Encode(bench.Image)));

        Assert.Null(bench.RulesOf("q").TtlMs);
    }
}
