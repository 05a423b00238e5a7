using System.Collections.Immutable;
using Broker.Model;
using Xunit;

namespace Broker.Metadata.Tests;

public sealed class TieringConfigsTests
{
    private const string On = "remote.storage.enable=true";
    private const string Off = "remote.storage.enable=false";
    private const string NoCopy = "remote.log.copy.disable=true";

    private static readonly TopicDefaults WithStore = TopicDefaults.Default with { HasRemoteStorage = true };

    [Theory]
    [InlineData("", On)]
    [InlineData("", $"{On} retention.ms=10 local.retention.ms=10 local.retention.bytes=-1")]
    [InlineData("", $"{On} broker.queue=true")]
    [InlineData("", "local.retention.ms=11 retention.ms=10")]
    [InlineData(On, $"{NoCopy} retention.ms=10 local.retention.ms=10")]
    [InlineData(On, $"{Off} remote.log.delete.on.disable=true")]
    public void Valid_changes_are_accepted(string before, string changes) =>
        Assert.Null(Change(before, changes, WithStore).Refusal);

    [Theory]
    [InlineData("cleanup.policy=compact,delete", On, "a compacted topic cannot be tiered")]
    [InlineData(On, "cleanup.policy=compact", "a compacted topic cannot be tiered")]
    [InlineData(On, "retention.ms=10 local.retention.ms=11", "from 0 to 'retention.ms', which is 10")]
    [InlineData(On, "retention.bytes=10 local.retention.bytes=-1", "from 0 to 'retention.bytes', which is 10")]
    [InlineData(On, $"{NoCopy} local.retention.ms=5", "must be -2 or equal 'retention.ms'")]
    [InlineData(On, Off, "remote.log.delete.on.disable=true")]
    public void Invalid_changes_are_refused(string before, string changes, string reason) =>
        AssertRefused(Change(before, changes, WithStore), reason);

    [Fact]
    public void Replacing_all_configs_does_not_turn_tiering_off_unnoticed() => AssertRefused(
        Change(On, "retention.ms=5", WithStore, replacesAll: true), "deletes the records in remote storage");

    [Fact]
    public void Only_turning_it_on_needs_a_store()
    {
        AssertRefused(Change("", On, TopicDefaults.Default), "Set remote.storage.url on every broker");
        Assert.Null(Change(On, "retention.ms=5", TopicDefaults.Default).Refusal);
    }

    [Fact]
    public void The_defaults_of_the_broker_count()
    {
        AssertRefused(Change("", On, WithStore with { Configs = Parse("cleanup.policy=compact") }), "compacted");
        AssertRefused(
            Change("retention.ms=5", On, WithStore with { Configs = Parse("local.retention.ms=6") }), "which is 5");
    }

    private static void AssertRefused(Plan plan, string reason)
    {
        Assert.Equal(RefusalReason.InvalidConfig, plan.Refusal?.Reason);
        Assert.Contains(reason, plan.Refusal!.Message, StringComparison.Ordinal);
    }

    private static Plan Change(string before, string changes, TopicDefaults defaults, bool replacesAll = false)
    {
        ClusterImage image = ClusterImage.Empty.Apply([new ClusterCreated(Cluster.Id, FeatureLevel.Newest)], 1)
            .Then(Cluster.Broker(1)).Then(new TopicCreated(Cluster.Topic(1), "t", [Cluster.Ids(1)], Parse(before)));
        ImmutableArray<ConfigChange> set =
            [.. Parse(changes).Select(config => new ConfigChange(config.Key, ConfigOperation.Set, config.Value))];
        return TopicConfigPlanner.Change(image, new TopicConfigWish("t", Cluster.Topic(1), replacesAll, set), defaults);
    }

    private static ImmutableSortedDictionary<string, string> Parse(string configs) =>
        configs.Split(' ', StringSplitOptions.RemoveEmptyEntries).Select(config => config.Split('='))
            .ToImmutableSortedDictionary(pair => pair[0], pair => pair[1], StringComparer.Ordinal);
}
