using Broker.Amqp.Rabbit;
using static Broker.Workflows.Migration.RabbitMq.SourceFrames;

namespace Broker.Workflows.Migration.RabbitMq;

/// <summary>The AMQP methods of a move, for one queue. Not thread-safe.</summary>
internal sealed class SourceQueue(SourceConnection connection, string name)
{
    private const byte Passive = 1;
    private const byte Durable = 2;
    private const byte Mandatory = 1;

    /// <summary>Counted messages may expire before they are delivered.</summary>
    private static readonly TimeSpan IdleTimeout = TimeSpan.FromSeconds(5);

    /// <summary>RabbitMQ does not read from a publisher while it has a memory or disk alarm.</summary>
    private static readonly TimeSpan ConfirmTimeout = TimeSpan.FromSeconds(10);

    private readonly byte[] _subject = [0, 0, .. ShortString(name)];

    /// <summary>Null if the queue does not exist.</summary>
    public async Task<(long Ready, long Consumers)?> CountAsync()
    {
        try
        {
            SourceReply state = await DeclareAsync(Passive);
            return (state.Number, state.Consumers);
        }
        catch (SourceException e) when (e is { Code: SourceException.NotFound, KeepsConnection: true })
        {
            return null;
        }
    }

    /// <summary>
    /// AMQP shows a queue's flags and arguments only by refusing a declaration that has others, and compares the flags
    /// first. Returns the first in which the queue differs from a plain durable one, or an empty text for none. Null if
    /// the source does not compare them, because the user may not declare the queue.
    /// </summary>
    public async Task<string?> FindDifferenceAsync()
    {
        try
        {
            await DeclareAsync(Durable);
            return "";
        }
        catch (SourceException e) when (e.KeepsConnection)
        {
            return e.Message.Split("inequivalent arg '", 2) is [_, var argument] ? argument.Split('\'')[0] : null;
        }
    }

    /// <summary>Takes up to <paramref name="count"/> messages without becoming a consumer.</summary>
    public async Task<List<SourceMessage>> GetAsync(int count)
    {
        byte[] get = Of(Method.BasicGet, [.. _subject, 0]);
        await connection.SendAsync([.. Enumerable.Repeat(get, count).SelectMany(frame => frame)]);
        List<SourceMessage> taken = [];
        for (int i = 0; i < count; i++)
        {
            SourceReply reply = await connection.ReceiveAsync();
            if (reply.Method != Method.BasicGetEmpty)
                taken.Add(MessageOf(reply, Method.BasicGetOk));
        }

        return taken;
    }

    /// <summary>
    /// Takes up to <paramref name="count"/> messages. The consumer is cancelled before any is acknowledged, so the
    /// source sends no more than the caller has checked the target for.
    /// </summary>
    public async Task<List<SourceMessage>> ConsumeAsync(int count)
    {
        byte[] tag = ShortString($"{Guid.NewGuid():N}");
        await connection.CallAsync(Of(Method.BasicQos, [0, 0, 0, 0, .. Number((ulong)count, 2), 0]), Method.BasicQosOk);
        await connection.CallAsync(
            Of(Method.BasicConsume, [.. _subject, .. tag, 0, .. LongString([])]), Method.BasicConsumeOk);
        List<SourceMessage> taken = [];
        while (taken.Count < count && await connection.TryReceiveAsync(IdleTimeout) is { } delivery)
            taken.Add(MessageOf(delivery, Method.BasicDeliver));
        await connection.SendAsync(Of(Method.BasicCancel, [.. tag, 0]));
        while (await connection.ReceiveAsync() is { Method: not Method.BasicCancelOk } late)
            taken.Add(MessageOf(late, Method.BasicDeliver));
        return taken;
    }

    public Task AcknowledgeAsync(SourceMessage message, bool andEarlier = false) =>
        connection.SendAsync(Of(Method.BasicAck, [.. Number(message.Tag, 8), andEarlier ? (byte)1 : (byte)0]));

    /// <summary>Completes once the queue has stored the copy. The connection must not be used again.</summary>
    public async Task AppendCopyAsync(SourceMessage message)
    {
        connection.Timeout = ConfirmTimeout;
        await connection.CallAsync(Of(Method.ConfirmSelect, 0), Method.ConfirmSelectOk);
        byte[] frames =
        [
            .. Of(Method.BasicPublish, [0, 0, .. ShortString(""), .. ShortString(name), Mandatory]),
            .. Content(message.Head.ToCopy(), message.Body, connection.MaxFrameBytes),
        ];
        await connection.CallAsync(frames, Method.BasicAck);
    }

    private static SourceMessage MessageOf(SourceReply reply, Method expected) => reply.Method == expected
        ? reply.Message!
        : throw new SourceException($"it sent {reply.Method}, not {expected}");

    private Task<SourceReply> DeclareAsync(byte flags) => connection.CallAsync(
        Of(Method.QueueDeclare, [.. _subject, flags, .. LongString([])]), Method.QueueDeclareOk);
}
