using System.Text;
using System.Threading.Channels;
using RabbitMQ.Client;
using RabbitMQ.Client.Events;
using Xunit;

namespace Broker.Interop.Tests.Upgrades;

/// <summary>
/// An AMQP 0-9-1 queue with a dead-letter exchange. Each round adds a binding at the leader, publishes through all
/// bindings so far at a follower, rejects one message, and leaves one in the queue. It also uses transient queues
/// across brokers, in both directions.
/// </summary>
internal sealed class ExchangeUse(AmqpListeners listeners) : IFeatureUse
{
    private const string Exchange = "orders";
    private const string Queue = "shipping";
    private const string Failed = "unshipped";

    private readonly List<string> _keys = [];
    private readonly List<string> _rejected = [];

    public Task CreateAsync(Round round) => listeners.WithChannelAsync(round, round.Leader, async channel =>
    {
        await channel.ExchangeDeclareAsync(Exchange, ExchangeType.Topic, true, cancellationToken: round.Token);
        await channel.ExchangeDeclareAsync(Failed, ExchangeType.Fanout, true, cancellationToken: round.Token);
        await channel.QueueDeclareAsync(Failed, true, false, false, cancellationToken: round.Token);
        await channel.QueueBindAsync(Failed, Failed, "", cancellationToken: round.Token);
        await DeclareQueueAsync(round, channel);
    });

    public async Task RunAsync(Round round)
    {
        _keys.Add($"round{round.Number}");
        await listeners.WithChannelAsync(round, round.Leader, async channel =>
        {
            // This is refused unless the stored arguments are equal.
            await DeclareQueueAsync(round, channel);
            await channel.QueueBindAsync(Queue, Exchange, $"{_keys[^1]}.#", cancellationToken: round.Token);
        });
        await PublishAsync(round, [.. _keys.Select(key => (key, round.Own(key))), (_keys[0], round.Own("rejected"))]);

        string[] expected = [.. round.Previous("stored"), .. _keys.Select(round.Own), round.Own("rejected")];
        await listeners.WithChannelAsync(round, round.Leader, channel => ConsumeAsync(round, channel, expected));
        _rejected.Add(round.Own("rejected"));

        // Dead letters are written at least once.
        await round.UntilAsync($"the dead letters {string.Join(", ", _rejected)}", async () =>
            (await round.PeekAsync(Failed)).Distinct().SequenceEqual(_rejected));
        await PublishAsync(round, [(_keys[^1], round.Own("stored"))]);
        await UseTransientAsync(round, owner: round.Leader, user: round.Follower);
        await UseTransientAsync(round, owner: round.Follower, user: round.Leader);
    }

    private static Task<QueueDeclareOk> DeclareQueueAsync(Round round, IChannel channel)
    {
        Dictionary<string, object?> arguments = new() { ["x-dead-letter-exchange"] = Failed };
        return channel.QueueDeclareAsync(Queue, true, false, false, arguments, cancellationToken: round.Token);
    }

    private static async Task ConsumeAsync(Round round, IChannel channel, string[] expected)
    {
        var deliveries = Channel.CreateUnbounded<(ulong Tag, string Body)>();
        AsyncEventingBasicConsumer consumer = new(channel);
        consumer.ReceivedAsync += async (_, delivery) => await deliveries.Writer.WriteAsync(
            (delivery.DeliveryTag, Encoding.UTF8.GetString(delivery.Body.Span)), round.Token);
        await channel.BasicConsumeAsync(Queue, autoAck: false, consumer, round.Token);
        foreach (string body in expected)
        {
            (ulong tag, string received) = await deliveries.Reader.ReadAsync(round.Token);
            Assert.Equal(body, received);
            if (body == round.Own("rejected"))
                await channel.BasicRejectAsync(tag, requeue: false, round.Token);
            else
                await channel.BasicAckAsync(tag, multiple: false, round.Token);
        }

        await round.UntilAsync($"the acknowledgements of {Queue}", async () =>
            await round.Client.Queues.ListOffsetsAsync(Queue, round.Token) is [{ Backlog: 0, PendingDeadLetters: 0 }]);
    }

    private static async Task UseTransientAsync(Round round, IChannel channel, string queue)
    {
        foreach (byte priority in (byte[])[1, 9, 5, 9])
        {
            BasicProperties properties = new() { Priority = priority };
            await channel.BasicPublishAsync("", queue, true, properties, new[] { priority }, round.Token);
        }

        var deliveries = Channel.CreateUnbounded<(byte, bool)>();
        AsyncEventingBasicConsumer consumer = new(channel);
        consumer.ReceivedAsync += async (_, each) =>
            await deliveries.Writer.WriteAsync((each.Body.Span[0], each.Redelivered), round.Token);
        string tag = await channel.BasicConsumeAsync(queue, autoAck: false, consumer, round.Token);
        foreach (byte priority in (byte[])[9, 9, 5, 1])
            Assert.Equal((priority, false), await deliveries.Reader.ReadAsync(round.Token));
        await channel.BasicAckAsync(3, multiple: true, round.Token);
        await channel.BasicRejectAsync(4, requeue: true, round.Token);
        Assert.Equal(((byte)1, true), await deliveries.Reader.ReadAsync(round.Token));

        await channel.BasicCancelAsync(tag, cancellationToken: round.Token);
        await channel.BasicRejectAsync(5, requeue: true, round.Token);
        QueueDeclareOk counts = await channel.QueueDeclarePassiveAsync(queue, round.Token);
        Assert.Equal((1u, 0u), (counts.MessageCount, counts.ConsumerCount));
        Assert.Equal(1u, await channel.QueuePurgeAsync(queue, round.Token));
        await channel.QueueDeleteAsync(queue, cancellationToken: round.Token);
    }

    private Task UseTransientAsync(Round round, int owner, int user) =>
        listeners.WithChannelAsync(round, owner, async channel =>
        {
            Dictionary<string, object?> arguments = new() { ["x-max-priority"] = 9 };
            string queue =
                await channel.QueueDeclareAsync("", false, false, false, arguments, false, false, round.Token);
            await listeners.WithChannelAsync(round, user, remote => UseTransientAsync(round, remote, queue));
        });

    // A message that no binding matches is returned, which throws.
    private Task PublishAsync(Round round, (string Key, string Body)[] messages) =>
        listeners.WithChannelAsync(round, round.Follower, async channel =>
        {
            foreach ((string key, string body) in messages)
                await channel.BasicPublishAsync(Exchange, key, true, Encoding.UTF8.GetBytes(body), round.Token);
        });
}
