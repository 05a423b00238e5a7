using System.Threading.Channels;
using Broker.Amqp.Rabbit;
using Broker.Client;
using Broker.Protocol.Admin.Exchanges;
using Broker.Protocol.Records;
using RabbitMQ.Client;
using RabbitMQ.Client.Events;
using RabbitMQ.Client.Exceptions;

namespace Broker.Cli.Migration.RabbitMq;

/// <summary>
/// Moves one queue's messages in rounds. A round is acknowledged at the source only after the target has stored it, and
/// the next one starts only then, so a failure neither loses a message nor lets a later one pass it.
/// </summary>
internal sealed class QueueMove(RabbitSource source, Producer producer, QueueDefinition queue)
{
    /// <summary>Of bodies and headers. A round fits one record batch, which is stored whole or not at all.</summary>
    public const int RoundBytes = 384 << 10;

    private const int FirstPrefetch = 4;
    private const int MaxPrefetch = 2000;
    private const int PrefetchBytes = 16 << 20;

    /// <summary>Counted messages may expire before they are delivered.</summary>
    private static readonly TimeSpan IdleTimeout = TimeSpan.FromSeconds(5);

    public string Name => queue.Name;

    public bool Exists { get; private set; } = true;

    public long Moved { get; private set; }

    /// <summary>The moved messages that the source had delivered before, so that they may be duplicates.</summary>
    public long Redelivered { get; private set; }

    public long Remaining { get; private set; }

    public string? Problem { get; private set; }

    public Task CountAsync() => GuardAsync(async () =>
    {
        QueueDeclareOk? state = await source.DescribeAsync(Name, CancellationToken.None);
        (Exists, Remaining) = (state is not null, state?.MessageCount ?? 0);
        Problem ??= state is null ? "the source has no such queue"
            : state.ConsumerCount > 0 ? "it has consumers at the source; stop them first"
            : null;
    });

    /// <summary>Moves as many messages as the queue has now, and then counts it again.</summary>
    public async Task MoveAsync(CancellationToken stop)
    {
        if (Remaining > 0)
            await GuardAsync(() => queue.AutoDelete ? PollAsync(stop) : DrainAsync(stop));
        await CountAsync();
    }

    private async Task GuardAsync(Func<Task> step)
    {
        try
        {
            await step();
        }
        catch (OperationInterruptedException e)
        {
            Problem ??= $"the source ended the transfer: {e.ShutdownReason?.ReplyText ?? e.Message}";
        }
        catch (Exception e) when (e is RequestException or IOException or FormatException or TimeoutException)
        {
            Problem ??= e.Message;
        }
    }

    /// <summary>RabbitMQ would delete an auto-delete queue, with its messages, when a consumer is cancelled.</summary>
    private async Task PollAsync(CancellationToken stop)
    {
        await using IChannel channel = await source.OpenAsync(CancellationToken.None);
        var inbox = Channel.CreateUnbounded<Delivery>();
        for (bool hasMore = true; hasMore && Remaining > 0 && !stop.IsCancellationRequested;)
        {
            for (long bytes = 0; hasMore && bytes < RoundBytes;)
            {
                BasicGetResult? got = await channel.BasicGetAsync(Name, autoAck: false, CancellationToken.None);
                hasMore = got is not null;
                if (got is not null && Delivery.Of(got) is var delivery && inbox.Writer.TryWrite(delivery))
                    bytes += delivery.Bytes;
            }

            while (Take(inbox) is [_, ..] round)
                await StoreAsync(channel, round);
        }

        await channel.CloseAsync(CancellationToken.None);
    }

    private async Task DrainAsync(CancellationToken stop)
    {
        await using IChannel channel = await source.OpenAsync(CancellationToken.None);
        var inbox = Channel.CreateUnbounded<Delivery>();
        AsyncEventingBasicConsumer consumer = new(channel);
        consumer.ReceivedAsync += (_, message) => inbox.Writer.WriteAsync(Delivery.Of(message)).AsTask();

        // The size of the messages is unknown at first, and a quorum queue takes a prefetch only from a new consumer.
        await channel.BasicQosAsync(0, FirstPrefetch, global: false, CancellationToken.None);
        string tag = await channel.BasicConsumeAsync(Name, autoAck: false, consumer, CancellationToken.None);
        for (int prefetch = FirstPrefetch; Remaining > 0 && await ReceiveAsync(inbox, stop) is [_, ..] round;)
        {
            int fitting = Math.Clamp(PrefetchBytes / round.Max(each => each.Bytes), FirstPrefetch, MaxPrefetch);
            if (fitting > 2 * prefetch || fitting < prefetch / 2)
            {
                await channel.BasicCancelAsync(tag, noWait: false, CancellationToken.None);
                await channel.BasicQosAsync(0, (ushort)(prefetch = fitting), global: false, CancellationToken.None);
                tag = await channel.BasicConsumeAsync(Name, autoAck: false, consumer, CancellationToken.None);
            }

            await StoreAsync(channel, round);
        }

        // A message that returned to a quorum queue would count as failed, and could lose its place.
        await channel.BasicCancelAsync(tag, noWait: false, CancellationToken.None);
        while (consumer.IsRunning && channel.IsOpen)
            await Task.Delay(10, CancellationToken.None);
        while (Take(inbox) is [_, ..] rest)
            await StoreAsync(channel, rest);
        await channel.CloseAsync(CancellationToken.None);
    }

    private static async Task<List<Delivery>> ReceiveAsync(Channel<Delivery> inbox, CancellationToken stop)
    {
        using var idle = CancellationTokenSource.CreateLinkedTokenSource(stop);
        idle.CancelAfter(IdleTimeout);
        try
        {
            await inbox.Reader.WaitToReadAsync(idle.Token);
            return Take(inbox);
        }
        catch (OperationCanceledException)
        {
            return [];
        }
    }

    private static List<Delivery> Take(Channel<Delivery> inbox)
    {
        (List<Delivery> round, long bytes) = ([], 0);
        while (inbox.Reader.TryPeek(out Delivery? next) && ((bytes += next.Bytes) <= RoundBytes || round is []))
            round.Add(inbox.Reader.TryRead(out _) ? next : throw new InvalidOperationException("another reader"));
        return round;
    }

    private async Task StoreAsync(IChannel channel, List<Delivery> round)
    {
        ProducerRecord[] records = [.. round.Select(each => each.ToRecord(queue.Topic!))];
        List<Task> writes = [];
        foreach (ProducerRecord record in records)
            writes.Add(await producer.EnqueueAsync(record));
        Task all = Task.WhenAll(writes);
        await all.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        foreach ((Delivery stored, _) in round.Zip(writes).Where(each => each.Second.IsCompletedSuccessfully))
        {
            if (!all.IsCompletedSuccessfully || stored == round[^1])
                await channel.BasicAckAsync(stored.Tag, multiple: all.IsCompletedSuccessfully);
            (Moved, Remaining) = (Moved + 1, Math.Max(0, Remaining - 1));
            Redelivered += stored.IsRedelivered ? 1 : 0;
        }

        await all;
    }

    /// <summary>A copy, since the library reuses its buffers.</summary>
    private sealed record Delivery(
        ulong Tag, bool IsRedelivered, string Exchange, string RoutingKey, byte[] Properties, byte[] Body)
    {
        /// <summary>The properties are stored twice: as they are, and as text.</summary>
        public int Bytes => Body.Length + (3 * Properties.Length) + 256;

        public static Delivery Of(BasicDeliverEventArgs message) => new(
            message.DeliveryTag, message.Redelivered, message.Exchange, message.RoutingKey,
            Encode(message.BasicProperties), message.Body.ToArray());

        public static Delivery Of(BasicGetResult message) => new(
            message.DeliveryTag, message.Redelivered, message.Exchange, message.RoutingKey,
            Encode(message.BasicProperties), message.Body.ToArray());

        /// <summary>Messages that were days apart arrive together, so a queue must not take them for repeats.</summary>
        public ProducerRecord ToRecord(string topic) => new()
        {
            Topic = topic,
            Partition = 0,
            Value = Body,
            Headers =
                [new(QueueHeaders.Redriven, null), .. ImportedMessage.HeadersOf(Exchange, RoutingKey, Properties)],
        };

        private static byte[] Encode(IReadOnlyBasicProperties received)
        {
            IAmqpWriteable properties = new BasicProperties(received);
            byte[] encoded = new byte[properties.GetRequiredBufferSize()];
            return encoded[..properties.WriteTo(encoded)];
        }
    }
}
