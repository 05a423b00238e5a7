using Broker.Client;
using Broker.Protocol.Admin.Exchanges;

namespace Broker.Workflows.Migration.RabbitMq;

/// <summary>The queues of the target's virtual host, whose policies may change during a move. Thread-safe.</summary>
internal sealed class TargetQueues(BrokerClient client, string host)
{
    private static readonly TimeSpan MaxAge = TimeSpan.FromSeconds(2);

    private readonly Lock _gate = new();
    private Task<Dictionary<string, QueueDefinition>>? _listing;
    private long _listedAt;

    private TimeProvider Clock => client.Options.Clock;

    public Task<Dictionary<string, QueueDefinition>> ListAsync(CancellationToken token)
    {
        lock (_gate)
        {
            if (_listing is null || (_listing.IsCompleted && Clock.GetElapsedTime(_listedAt) > MaxAge))
                (_listing, _listedAt) = (ReadAsync(), Clock.GetTimestamp());
            return _listing.WaitAsync(token);
        }
    }

    private async Task<Dictionary<string, QueueDefinition>> ReadAsync() =>
        (await client.Exchanges.ListAsync(host)).Queues.ToDictionary(each => each.Name);
}
