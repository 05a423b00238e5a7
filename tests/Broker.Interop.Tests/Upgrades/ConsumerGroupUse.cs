using System.Text.Json.Nodes;
using Broker.Client;
using Xunit;

namespace Broker.Interop.Tests.Upgrades;

/// <summary>A consumer group that resumes at its committed offset. Each round leaves it one record.</summary>
internal sealed class ConsumerGroupUse : IFeatureUse
{
    private const string Topic = "invoices";

    public void Configure(JsonObject settings) => settings["group.initial.rebalance.delay.ms"] = 0;

    public Task CreateAsync(Round round) => round.CreateTopicAsync(Topic);

    public async Task RunAsync(Round round)
    {
        await round.SendAsync(Topic, round.Own("read"));
        await ConsumeAsync(round, [.. round.Previous("unread"), round.Own("read")]);
        await round.SendAsync(Topic, round.Own("unread"));
    }

    private static async Task ConsumeAsync(Round round, string[] expected)
    {
        await using var consumer = round.Client.CreateConsumer<string, string>(
            new() { GroupId = "billing", OffsetReset = OffsetResetPolicy.Earliest, AutoCommit = false });
        consumer.Subscribe(Topic);
        var records = await consumer.ReadAsync(round.Token).Take(expected.Length).ToListAsync(round.Token);
        Assert.Equal(expected, records.Select(record => record.Value));
        await consumer.CommitAsync(
            new Dictionary<Model.TopicPartition, Model.Offset> { [records[^1].Partition] = records[^1].Offset + 1 },
            round.Token);
    }
}
