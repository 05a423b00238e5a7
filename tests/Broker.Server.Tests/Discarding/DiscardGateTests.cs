using System.Collections.Immutable;
using Broker.Metadata;
using Broker.Model;
using Broker.Server.Compaction;
using Broker.Server.Configuration.Live;
using Broker.Server.Discarding;
using Broker.Server.Tests.Handlers;
using Broker.Server.Tests.Network;
using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Extensions.Time.Testing;
using Xunit;

namespace Broker.Server.Tests.Discarding;

public sealed class DiscardGateTests
{
    private readonly FakeCluster _cluster = new();
    private readonly FakeTimeProvider _time = new();
    private readonly LiveOptions _options = new(TestOptions.With());
    private readonly DiscardGate _gate;
    private readonly TopicImage _topic;
    private bool _isCurrent = true;

    public DiscardGateTests()
    {
        _gate = new(() => _cluster.Image, _options, () => _isCurrent, new(_time, NullLogger.Instance), _time);
        _topic = _cluster.AddTopic("t", 1, ("cleanup.policy", "compact,delete"), ("retention.bytes", "5000"));
        Report(2);
    }

    private PartitionId Id => new(_topic.Id, 0);

    [Fact]
    public void Nothing_is_deleted_until_the_settings_of_all_running_brokers_are_known()
    {
        Assert.Null(_gate.Rules());
        Assert.Null(_gate.RulesOf(Id));
        Assert.Contains("broker(s) 3 are unknown", _gate.Obstacle);

        Report(3, "--log.retention.ms=-1");
        PartitionRules rules = _gate.RulesOf(Id)!;
        Assert.Equal(-1, rules.OlderThan);
        Assert.Equal("log.retention.ms=-1 (static setting of broker 3)", rules.Explain("retention.ms"));
    }

    [Fact]
    public void Rules_stop_applying_when_they_change_or_may_be_stale()
    {
        Report(3);
        PartitionRules rules = _gate.RulesOf(Id)!;
        _cluster.AddTopic("other", 1);
        Assert.True(rules.StillApply(_gate.RulesOf(Id)));

        _isCurrent = false;
        Assert.False(rules.StillApply(_gate.RulesOf(Id)));

        _isCurrent = true;
        Configure("retention.ms", "-1");
        Assert.False(rules.StillApply(_gate.RulesOf(Id)));
    }

    [Fact]
    public void Retention_counts_each_record_for_the_limit_that_deleted_it()
    {
        Report(3);
        _gate.RulesOf(Id)!.ReportRetention(new(10), new(50), expiredBelow: new(25));
        Assert.Equal(15, _gate.Log.TotalOf(DiscardReason.RetentionTime));
        Assert.Equal(25, _gate.Log.TotalOf(DiscardReason.RetentionSize));
    }

    [Theory]
    [InlineData("cleanup.policy", "delete", false)]
    [InlineData("min.compaction.lag.ms", "60000", false)]
    [InlineData("segment.ms", "60000", true)]
    public async Task A_compaction_pass_ends_when_its_rules_change(string key, string value, bool continues)
    {
        using GatedCompaction pass = BeginPass();
        Configure(key, value);
        Assert.Equal(continues, await pass.MayReplaceAsync());
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_compaction_pass_outlasts_only_a_short_pause(bool isShort)
    {
        using GatedCompaction pass = BeginPass();
        _isCurrent = false;
        Task<bool> replaces = pass.MayReplaceAsync().AsTask();
        Assert.False(replaces.IsCompleted);

        _isCurrent = isShort;
        _time.Advance(TimeSpan.FromMinutes(1));
        Assert.Equal(isShort, await replaces);
    }

    private GatedCompaction BeginPass()
    {
        Report(3);
        var policy = new RecordCompaction(new KeyTable(KeyTable.SmallestBytes), AbortedRecords.None, 0, 0, 0);
        return new(policy, Id, _gate.RulesOf(Id)!, _gate);
    }

    private void Configure(string key, string value) =>
        _cluster.Apply(new TopicConfigsChanged(_topic.Id, _topic.Configs.SetItem(key, value)));

    private void Report(int broker, params string[] settings) => _cluster.Apply(new StaticSettingsReported(
        new(broker), StaticValues.Of(TestOptions.With(settings)).NonDefault.ToImmutableSortedDictionary()));
}
