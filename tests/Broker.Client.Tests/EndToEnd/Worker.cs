using System.Collections.Concurrent;

namespace Broker.Client.Tests.EndToEnd;

/// <summary>Runs a consumer's read loop in the background, and records what it sees.</summary>
internal sealed class Worker : IAsyncDisposable
{
    private readonly Task _reading;

    public Worker(BrokerClient client, ConsumerOptions options, string topic)
    {
        Consumer = client.CreateConsumer<string, int>(options);
        Consumer.Rebalance = new()
        {
            OnAssigned = (partitions, _) => Record($"+{partitions.Count}"),
            OnRevoked = (partitions, _) => Record($"-{partitions.Count}"),
            OnLost = (partitions, _) => Record($"lost {partitions.Count}"),
        };
        Consumer.Subscribe(topic);
        _reading = ReadAsync();
    }

    public IBrokerConsumer<string, int> Consumer { get; }
    public ConcurrentQueue<int> Values { get; } = [];
    public ConcurrentQueue<string> Events { get; } = [];
    public Func<Task> Process { get; set; } = () => Task.CompletedTask;
    public int Owned => _reading.Exception is { } failure ? throw failure : Consumer.Assignment.Count;

    public async ValueTask DisposeAsync()
    {
        await Consumer.DisposeAsync();
        await _reading;
    }

    private Task Record(string change)
    {
        Events.Enqueue(change);
        return Task.CompletedTask;
    }

    private async Task ReadAsync()
    {
        await foreach (var record in Consumer.ReadAsync())
        {
            Values.Enqueue(record.Value);
            await Process();
        }
    }
}
