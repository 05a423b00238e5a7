using Broker.Metadata;
using Broker.Model;
using Broker.Model.Quotas;
using Broker.Protocol;
using Broker.Protocol.Messages;
using Broker.Server.Controller;
using Broker.Server.Tests.Handlers;
using Microsoft.Extensions.Time.Testing;
using Xunit;
using static Broker.Protocol.ErrorCode;

namespace Broker.Server.Tests.Services.Access;

/// <summary>The quota controller_mutation_rate. At a rate of 1, the burst is 11 partitions.</summary>
public sealed class PartitionMutationsTests : IDisposable
{
    private const string Key = ClientQuota.ControllerMutationRate;

    private readonly FakeTimeProvider _time = new();
    private readonly HandlerBench _bench;

    public PartitionMutationsTests()
    {
        _bench = new HandlerBench(FeatureLevel.Newest, _time);
        _bench.Cluster.Apply(new AccessChanged([], [], [new(new(ClientId: QuotaEntity.Default), Key, 1)]));
    }

    public void Dispose() => _bench.Dispose();

    [Theory]
    [InlineData(0.5)]
    [InlineData(null)]
    public async Task Strimzi_names_it_in_every_change_of_a_users_quotas(double? rate)
    {
        using var bench = new HandlerBench();
        AlterClientQuotasRequest request = new();
        var entry = request.Entries.Add();
        entry.Entity.Add(new() { EntityType = "user", EntityName = "shop" });
        entry.Ops.Add(new() { Key = ClientQuota.ProducerByteRate, Value = 1000 });
        entry.Ops.Add(new() { Key = ClientQuota.ConsumerByteRate, Remove = true });
        entry.Ops.Add(new() { Key = ClientQuota.RequestPercentage, Remove = true });
        entry.Ops.Add(new() { Key = Key, Value = rate ?? 0, Remove = rate is null });

        Assert.Equal(None, (await bench.AskAsync(request, 1)).Entries[0].ErrorCode);
        double[] stored = rate is null ? [1000] : [rate.Value, 1000];
        Assert.Equal(stored, bench.Cluster.Image.Access.Quotas.Select(quota => quota.Value));
    }

    [Fact]
    public async Task Topics_after_the_burst_are_refused_until_the_debt_is_paid()
    {
        CreateTopicsResponse response = await _bench.AskAsync(Creation(10, 6, 1), 6);
        Assert.Equal([None, None, ThrottlingQuotaExceeded], response.Topics.Select(topic => topic.ErrorCode));
        Assert.Equal((2, 5000), (_bench.Controller.Wishes.Count, response.ThrottleTimeMs));

        _time.Advance(TimeSpan.FromSeconds(5));
        response = await _bench.AskAsync(Creation(100), 6);
        Assert.Equal((None, 0), (response.Topics[0].ErrorCode, response.ThrottleTimeMs));
    }

    [Fact]
    public async Task An_older_client_is_delayed_instead()
    {
        CreateTopicsResponse response = await _bench.AskAsync(Creation(10, 6, 1), 5);
        Assert.Equal((3, 6000), (_bench.Controller.Wishes.Count, response.ThrottleTimeMs));
    }

    [Fact]
    public async Task Added_and_deleted_partitions_count()
    {
        _bench.Cluster.AddTopic("a", 8);
        _bench.Cluster.AddTopic("b", 1);
        CreatePartitionsRequest growth = new() { Topics = { new() { Name = "a", Count = 13 } } };
        Assert.Equal(None, (await _bench.AskAsync(growth, 3)).Results[0].ErrorCode);

        DeleteTopicsResponse deleted = await _bench.AskAsync(new DeleteTopicsRequest { TopicNames = { "a", "b" } }, 5);
        Assert.Equal([None, ThrottlingQuotaExceeded], deleted.Responses.Select(topic => topic.ErrorCode));
        Assert.Equal(2000, deleted.ThrottleTimeMs);
        Assert.Equal(ThrottlingQuotaExceeded, (await _bench.AskAsync(growth, 3)).Results[0].ErrorCode);
    }

    [Fact]
    public async Task Validations_and_refused_changes_are_free()
    {
        CreateTopicsRequest validation = Creation(100, 100);
        validation.ValidateOnly = true;
        Assert.All((await _bench.AskAsync(validation, 7)).Topics, topic => Assert.Equal(None, topic.ErrorCode));
        _bench.Controller.Fault = ControllerFault.Refused;
        _bench.Controller.Refusal = new(RefusalReason.InvalidReplicationFactor, "Too few brokers.");
        await _bench.AskAsync(Creation(100), 7);

        (_bench.Controller.Fault, _bench.Controller.Refusal) = (ControllerFault.None, null);
        Assert.Equal(None, (await _bench.AskAsync(Creation(1), 7)).Topics[0].ErrorCode);
    }

    private static CreateTopicsRequest Creation(params int[] partitions)
    {
        CreateTopicsRequest request = new();
        foreach ((int index, int count) in partitions.Index())
            request.Topics.Add(new() { Name = $"t{index}", NumPartitions = count, ReplicationFactor = 1 });
        return request;
    }
}
