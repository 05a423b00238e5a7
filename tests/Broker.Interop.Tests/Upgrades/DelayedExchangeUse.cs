using System.Text;
using RabbitMQ.Client;
using Xunit;

namespace Broker.Interop.Tests.Upgrades;

/// <summary>
/// A delayed exchange that routes through a consistent-hash exchange to a queue with deduplication. Each round repeats
/// the undelayed messages of all earlier rounds, and adds three: one undelayed, one due soon, and one left waiting.
/// </summary>
internal sealed class DelayedExchangeUse(AmqpListeners listeners) : IFeatureUse
{
    private const string Delayed = "later";
    private const string Hashed = "shards";
    private const string Queue = "reminders";
    private const int DayMs = 86_400_000;

    private readonly List<string> _undelayed = [];
    private readonly List<string> _waiting = [];

    public Task CreateAsync(Round round) => listeners.WithChannelAsync(round, round.Leader, async channel =>
    {
        CancellationToken token = round.Token;
        Dictionary<string, object?> type = new() { ["x-delayed-type"] = ExchangeType.Fanout };
        Dictionary<string, object?> window = new() { ["x-deduplication-window"] = DayMs };
        await channel.ExchangeDeclareAsync(Delayed, "x-delayed-message", true, false, type, cancellationToken: token);
        await channel.ExchangeDeclareAsync(Hashed, "x-consistent-hash", true, cancellationToken: token);
        await channel.QueueDeclareAsync(Queue, true, false, false, window, cancellationToken: token);
        await channel.ExchangeBindAsync(Hashed, Delayed, "", cancellationToken: token);
        await channel.QueueBindAsync(Queue, Hashed, "1", cancellationToken: token);
    });

    public Task RunAsync(Round round) => listeners.WithChannelAsync(round, round.Follower, async channel =>
    {
        _undelayed.Add(round.Own("undelayed"));
        _waiting.Add(round.Own("waiting"));
        foreach (string id in _undelayed)
            await PublishAsync(round, channel, id, delayMs: null);
        await PublishAsync(round, channel, round.Own("due"), delayMs: 100);
        await PublishAsync(round, channel, _waiting[^1], DayMs);
        await round.UntilAsync($"{Delayed} to hold only {string.Join(", ", _waiting)}", async () =>
            (await round.PeekAsync($"{Delayed}.delayed")).SequenceEqual(_waiting));

        List<string?> received = [];
        await round.UntilAsync($"two messages in {Queue}", async () =>
        {
            if (await channel.BasicGetAsync(Queue, autoAck: true, round.Token) is { } message)
                received.Add(message.BasicProperties.MessageId);
            return received.Count == 2;
        });
        Assert.Equal([_undelayed[^1], round.Own("due")], received);
        await round.UntilAsync($"{Queue} to drop the repeats", async () =>
            await round.Client.Queues.ListOffsetsAsync(Queue, round.Token) is [{ Backlog: 0 }]);
    });

    private static ValueTask PublishAsync(Round round, IChannel channel, string id, int? delayMs)
    {
        BasicProperties properties = new() { MessageId = id };
        if (delayMs is not null)
            properties.Headers = new Dictionary<string, object?> { ["x-delay"] = delayMs };
        return channel.BasicPublishAsync(Delayed, id, false, properties, Encoding.UTF8.GetBytes(id), round.Token);
    }
}
