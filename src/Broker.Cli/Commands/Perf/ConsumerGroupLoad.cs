using System.Diagnostics;
using Broker.Client;
using Broker.Client.Groups;
using Broker.Model;

namespace Broker.Cli.Commands.Perf;

/// <summary>Reads as a consumer group that commits its offsets.</summary>
internal sealed class ConsumerGroupLoad(BrokerClient client, string id, Receipts receipts) : IGroupLoad
{
    private readonly List<IConsumerControl> _members = [];

    public string Id => id;

    public Receipts Receipts => receipts;

    public Task CreateAsync(IReadOnlyList<OffsetReset> starts, CancellationToken token) =>
        client.Groups.ResetAsync(id, starts, token);

    public Task[] Start(string topic, int members, CancellationToken token) =>
        [.. Enumerable.Range(0, members).Select(_ => ReadAsync(topic, token))];

    public int?[] AssignmentSizes() => [.. _members.Select(each => each.IsMember ? each.Assignment.Count : (int?)null)];

    public async Task<bool> HasReachedAsync(IReadOnlyDictionary<TopicPartition, Offset> ends, CancellationToken token)
    {
        HashSet<TopicPartition> reached = [];
        try
        {
            foreach (var (member, partition) in _members.SelectMany(each => each.Assignment, ValueTuple.Create))
            {
                if (await member.PositionAsync(partition, token) < ends.GetValueOrDefault(partition))
                    return false;
                reached.Add(partition);
            }
        }
        catch (InvalidOperationException)
        {
            return false; // revoked during the lookup
        }

        return reached.IsSupersetOf(ends.Keys);
    }

    public async ValueTask DisposeAsync() => await Task.WhenAll(_members.Select(each => each.DisposeAsync().AsTask()));

    private async Task ReadAsync(string topic, CancellationToken token)
    {
        var consumer = client.CreateConsumer(
            new() { GroupId = id, Isolation = Isolation.ReadUncommitted }, receipts.Serde, receipts.Serde);
        _members.Add(consumer);
        consumer.Rebalance = new()
        {
            OnAssigned = (_, _) =>
            {
                receipts.NoteAssigned();
                return Task.CompletedTask;
            },
        };
        consumer.Subscribe(topic);
        await foreach (var batch in consumer.ReadBatchesAsync(token))
        {
            long now = Stopwatch.GetTimestamp();
            foreach (var record in batch)
                receipts.Add(record.Value, now);
        }
    }
}
