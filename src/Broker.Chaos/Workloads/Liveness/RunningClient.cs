using Broker.Client;

namespace Broker.Chaos.Workloads.Liveness;

/// <summary>An application that keeps its connections, metadata, producer and consumer through all faults.</summary>
internal sealed class RunningClient(BrokerClient client, ProbeOperations operations) : IAsyncDisposable
{
    private readonly Producer _producer = client.CreateProducer(operations.Idempotent);
    private Consumer? _consumer;

    public BrokerClient Client => client;

    public (string Kind, ProbeAction RunAsync)[] All =>
    [
        ("running-produce-fetch", (_, token) => ProduceAndFetchAsync(token)),
        ("running-group", operations.JoinAndCommitAsync),
        ("running-transaction", operations.TransactAsync),
    ];

    public async ValueTask DisposeAsync()
    {
        await (_consumer?.DisposeAsync() ?? ValueTask.CompletedTask);
        await _producer.DisposeAsync();
        await client.DisposeAsync();
    }

    private async Task ProduceAndFetchAsync(CancellationToken token)
    {
        if (_consumer is null)
        {
            Consumer consumer = client.CreateConsumer(new());
            await operations.AssignAsync(consumer, _ => StartPosition.Earliest, token);
            _consumer = consumer;
        }

        await operations.ReadAsync(_consumer, await operations.SendAsync(_producer, token), token);
    }
}
