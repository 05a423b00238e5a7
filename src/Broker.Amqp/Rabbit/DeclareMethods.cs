using Broker.Metadata.Exchanges;
using Broker.Metadata.Fields;
using Broker.Server.Exchanges.Messaging;
using Broker.Server.Exchanges.Services;
using Broker.Server.Queues.Messaging;

namespace Broker.Amqp.Rabbit;

/// <summary>Translates the classes exchange and queue of an open channel.</summary>
internal sealed class DeclareMethods(RabbitChannel channel)
{
    private readonly TopologySession _topology = channel.Connection.Messages.Topology;
    private readonly MessageConnection _queues = channel.Connection.Messages;
    private string? _lastQueue;

    /// <summary>An empty name means the queue that the channel declared last.</summary>
    public string OrLastQueue(string name) => name != "" ? name
        : _lastQueue ?? throw new ReplyException(ReplyCode.NotFound, "no previously declared queue");

    public Task HandleAsync(Method method, FieldReader fields) => method switch
    {
        Method.ExchangeDeclare =>
            DeclareExchangeAsync(fields.Subject(), fields.ShortString(), fields.Bits(), fields.Table()),
        Method.ExchangeDelete => DeleteExchangeAsync(fields.Subject(), fields.Bits()),
        Method.ExchangeBind => BindAsync(fields, BindingKind.Exchange, Method.ExchangeBindOk),
        Method.ExchangeUnbind => BindAsync(fields, BindingKind.Exchange, Method.ExchangeUnbindOk),
        Method.QueueBind => BindAsync(fields, BindingKind.Queue, Method.QueueBindOk),
        Method.QueueUnbind => BindAsync(fields, BindingKind.Queue, Method.QueueUnbindOk),
        Method.QueueDeclare => DeclareQueueAsync(fields.Subject(), fields.Bits(), fields.Table()),
        Method.QueuePurge => PurgeAsync(OrLastQueue(fields.Subject()), noWait: fields.Bits()[0]),
        Method.QueueDelete => DeleteQueueAsync(OrLastQueue(fields.Subject()), fields.Bits()),
        _ => throw new ReplyException(
            ReplyCode.CommandInvalid, $"unimplemented method {(uint)method >> 16}.{(ushort)method}"),
    };

    private Task DeclareExchangeAsync(string name, string type, Bits bits, FieldTable arguments) =>
        ChangeAsync(Method.ExchangeDeclareOk, noWait: bits[4], () => bits[0]
            ? _topology.FindExchangeAsync(name)
            : _topology.DeclareExchangeAsync(
                name, type, isDurable: bits[1], isAutoDelete: bits[2], isInternal: bits[3], arguments));

    private Task DeleteExchangeAsync(string name, Bits bits) => ChangeAsync(
        Method.ExchangeDeleteOk, noWait: bits[1], () => _topology.DeleteExchangeAsync(name, ifUnused: bits[0]));

    private Task BindAsync(FieldReader fields, BindingKind kind, Method reply)
    {
        (string destination, string source, string key) =
            (fields.Subject(), fields.ShortString(), fields.ShortString());
        bool noWait = reply != Method.QueueUnbindOk && fields.Bits()[0];
        FieldTable arguments = fields.Table();
        if (kind == BindingKind.Queue && destination == "")
            (destination, key) = (OrLastQueue(destination), OrLastQueue(key));
        return ChangeAsync(reply, noWait, () => reply is Method.QueueBindOk or Method.ExchangeBindOk
            ? _topology.BindAsync(source, kind, destination, key, arguments)
            : _topology.UnbindAsync(source, kind, destination, key, arguments));
    }

    private async Task ChangeAsync(Method reply, bool noWait, Func<Task> change)
    {
        await Serial.Outside(change);
        channel.Reply(reply, noWait);
    }

    private async Task DeclareQueueAsync(string name, Bits bits, FieldTable arguments)
    {
        (bool isPassive, bool noWait) = (bits[0], bits[4]);
        QueueStatus queue = isPassive ? await _queues.InspectQueueAsync(name) : await _queues.DeclareQueueAsync(
            new QueueSpec(name, IsDurable: bits[1], IsExclusive: bits[2], IsAutoDelete: bits[3], arguments));
        _lastQueue = queue.Name;
        if (!noWait)
        {
            channel.Write(Method.QueueDeclareOk).ShortString(queue.Name).UInt32(queue.Messages).UInt32(queue.Consumers)
                .Send();
        }
    }

    private async Task PurgeAsync(string name, bool noWait)
    {
        long purged = await _queues.PurgeAsync(name);
        if (!noWait)
            channel.Write(Method.QueuePurgeOk).UInt32(purged).Send();
    }

    private async Task DeleteQueueAsync(string name, Bits bits)
    {
        (bool ifUnused, bool ifEmpty, bool noWait) = (bits[0], bits[1], bits[2]);
        long deleted = await _queues.DeleteQueueAsync(name, ifUnused, ifEmpty);
        if (!noWait)
            channel.Write(Method.QueueDeleteOk).UInt32(deleted).Send();
    }
}
