using System.Buffers.Binary;
using Broker.Amqp.Rabbit;
using Broker.Chaos.Programs.Traces;

namespace Broker.Chaos.Programs.Traffic;

/// <summary>Finds the publishes, confirms, deliveries and acknowledgements of an AMQP 0-9-1 connection.</summary>
internal sealed class RabbitChannels(int instance, RecordTrail trail) : IAmqpVersion
{
    private readonly Dictionary<ushort, ChannelState> _channels = [];
    private readonly Dictionary<ushort, RabbitCommand> _fromProgram = [];
    private readonly Dictionary<ushort, RabbitCommand> _fromBroker = [];
    private readonly OpenTransactions _transactions = new();
    private string? _product;

    public ClientLibrary Library { get; private set; } = ClientLibrary.Amqp091;

    public long SizeOf(ReadOnlySpan<byte> header) =>
        (long)BinaryPrimitives.ReadUInt32BigEndian(header[3..]) + RabbitCommand.Overhead;

    public AmqpMessage? FromProgram(byte[] frame)
    {
        if (Assemble(_fromProgram, frame) is not { } command)
            return null;
        ChannelState channel = ChannelOf(command);
        switch (command.Method)
        {
            case Method.ConnectionStartOk:
                _product = command.FindProperty("product");
                if (_product?.StartsWith("Pika", StringComparison.Ordinal) == true)
                    Library = ClientLibrary.Pika;
                break;
            case Method.ChannelOpen or Method.ChannelCloseOk:
                Close(command.Channel);
                break;
            case Method.ConfirmSelect:
                channel.HasConfirms = true;
                break;
            case Method.TxSelect:
                channel.Transaction = $"{command.Channel}";
                break;
            case Method.BasicConsume:
                (string queue, string tag, byte bits) = (command.ReadSubject(), command.ReadName(), command.ReadBits());
                Source source = new(queue, IsAutoAck: (bits & 2) != 0);
                bool expectsReply = (bits & 8) == 0;
                if (expectsReply)
                    channel.Requested.Enqueue(source);
                else
                    channel.Consumers[tag] = source;
                return new(frame, new(instance, "basic.consume", Moment.Read));
            case Method.BasicGet:
                channel.Requested.Enqueue(new(command.ReadSubject(), IsAutoAck: (command.ReadBits() & 1) != 0));
                return new(frame, new(instance, "basic.get", Moment.Read));
            case Method.BasicPublish:
                return Publish(channel, command);
            case Method.BasicAck or Method.BasicNack or Method.BasicReject:
                return new(frame, Settle(channel, command));
            case Method.TxCommit:
                return new(frame, new(instance, "tx.commit", Moment.TransactionCommit));
        }

        return new(command.Bytes);
    }

    public AmqpMessage? FromBroker(byte[] frame)
    {
        if (Assemble(_fromBroker, frame) is not { } command)
            return null;
        ChannelState channel = ChannelOf(command);
        switch (command.Method)
        {
            case Method.ChannelCloseOk:
                Close(command.Channel);
                break;
            case Method.BasicConsumeOk when channel.Requested.TryDequeue(out Source? source):
                channel.Consumers[command.ReadName()] = source;
                break;
            case Method.BasicCancel or Method.BasicCancelOk:
                channel.Consumers.Remove(command.ReadName());
                break;
            case Method.BasicGetEmpty:
                channel.Requested.TryDequeue(out _);
                break;
            case Method.BasicGetOk when channel.Requested.TryDequeue(out Source? source):
                return new(command.Bytes, Deliver(channel, command, source, "basic.get-ok"));
            case Method.BasicDeliver when channel.Consumers.TryGetValue(command.ReadName(), out Source? source):
                return new(command.Bytes, Deliver(channel, command, source, "basic.deliver"));
            case Method.BasicAck or Method.BasicNack:
                return Confirm(channel, command);
            case Method.TxCommitOk:
                Exchange commit = new(instance, "tx.commit-ok", Moment.TransactionStored);
                return new(frame, _transactions.End($"{command.Channel}", isCommitted: true, commit));
            case Method.TxRollbackOk:
                return new(frame, _transactions.End($"{command.Channel}", isCommitted: false, new(instance)));
        }

        return new(command.Bytes);
    }

    private static RabbitCommand? Assemble(Dictionary<ushort, RabbitCommand> partial, byte[] frame)
    {
        bool isPartial = partial.Remove(RabbitCommand.ChannelOf(frame), out RabbitCommand? command)
            ? command.Add(frame)
            : (command = new(frame)).HasContent;
        if (isPartial)
            partial[command.Channel] = command;
        return isPartial ? null : command;
    }

    /// <summary>An idle Celery worker exchanges heartbeats and commands through these, which is not work.</summary>
    private static bool IsControl(string exchange) =>
        exchange == "celeryev" || exchange.EndsWith(".pidbox", StringComparison.Ordinal);

    /// <summary>Other programs use Celery's AMQP library too, but their messages are not tasks.</summary>
    private DeliveredRecord RecordOf(RabbitCommand command)
    {
        DeliveredRecord record = command.Record;
        if (_product == "py-amqp" && record.Header("task") is not null)
            Library = ClientLibrary.Celery;
        return record;
    }

    private ChannelState ChannelOf(RabbitCommand command) =>
        _channels.GetValueOrDefault(command.Channel) ?? (_channels[command.Channel] = new());

    private void Close(ushort channel)
    {
        _channels.Remove(channel);
        _transactions.End($"{channel}", isCommitted: false, new(instance));
    }

    // The broker does not count a rejected publish, so its confirms must be renumbered afterwards.
    private AmqpMessage Publish(ChannelState channel, RabbitCommand command)
    {
        string? exchange = command.IsWhole ? command.ReadSubject() : null;
        bool isOutput = exchange is not null && !IsControl(exchange);
        long[] ids = isOutput && trail.FindOutputId(RecordOf(command)) is { } id ? [id] : [];
        if (channel.HasConfirms)
            channel.Unconfirmed.Add(++channel.Forwarded, new(channel.Forwarded + channel.Rejected, ids, isOutput));
        if (!isOutput)
            return new(command.Bytes);
        Exchange write = new(instance, "basic.publish", Moment.Output);
        write.Targets.Add(exchange is { Length: > 0 } ? exchange : command.ReadName());
        if (channel.Transaction is { } transaction)
        {
            _transactions.Add(transaction, RecordStep.WriteStored, ids);
            return new(command.Bytes, write.Mark(RecordStep.WriteSent, ids));
        }

        if (!channel.HasConfirms)
            return new(command.Bytes, write.Mark(RecordStep.WriteUnconfirmed, ids), () => ([], []));
        return new(command.Bytes, write.Mark(RecordStep.WriteSent, ids), () =>
        {
            long sequence = --channel.Forwarded + ++channel.Rejected;
            return ([], RabbitCommand.Confirm(command.Channel, Method.BasicNack, sequence, isMultiple: false));
        });
    }

    private AmqpMessage Confirm(ChannelState channel, RabbitCommand command)
    {
        (long tag, bool isMultiple) = (command.ReadTag(), (command.ReadBits() & 1) != 0);
        Publication[] writes = channel.Unconfirmed.Find(isMultiple ? 0 : tag, tag, removes: true);
        bool isStored = command.Method == Method.BasicAck;
        Moment moment = isStored && writes.Any(each => each.IsOutput) ? Moment.OutputStored : Moment.None;
        long sequence = writes is [.., var last] ? last.Sequence : tag + channel.Rejected;
        return new(
            RabbitCommand.Confirm(command.Channel, command.Method, sequence, isMultiple),
            new Exchange(instance, "publisher confirm", moment)
                .Mark(isStored ? RecordStep.WriteStored : RecordStep.WriteFailed, writes.SelectMany(each => each.Ids)));
    }

    private Exchange? Deliver(ChannelState channel, RabbitCommand command, Source source, string name)
    {
        (long tag, _, string exchange) = (command.ReadTag(), command.ReadBits(), command.ReadName());
        if (IsControl(exchange))
            return null;
        long? id = trail.FindId(RecordOf(command));
        if (id is { } known && !source.IsAutoAck)
            channel.Delivered.Add(tag, known);
        return new Exchange(instance, name, source.IsAutoAck ? Moment.SettledDelivery : Moment.Delivery) { Records = 1 }
            .Mark(source.IsAutoAck ? RecordStep.DeliveredSettled : RecordStep.Delivered, id, source.Queue);
    }

    private Exchange Settle(ChannelState channel, RabbitCommand command)
    {
        (long tag, byte bits) = (command.ReadTag(), command.ReadBits());
        bool isReject = command.Method == Method.BasicReject;
        bool isMultiple = !isReject && (bits & 1) != 0;
        long[] ids = channel.Delivered.Find(isMultiple ? 0 : tag, tag == 0 ? long.MaxValue : tag, removes: true);
        if (command.Method != Method.BasicAck)
        {
            bool requeues = (bits & (isReject ? 1 : 2)) != 0;
            return new Exchange(instance).Mark(requeues ? RecordStep.Released : RecordStep.Discarded, ids);
        }

        if (channel.Transaction is not { } transaction)
            return new Exchange(instance, "basic.ack", Moment.Acknowledgement).Mark(RecordStep.Acknowledged, ids);
        _transactions.Add(transaction, RecordStep.Committed, ids);
        return new Exchange(instance, "basic.ack", Moment.TransactionOffsets).Mark(RecordStep.CommitSent, ids);
    }

    private sealed record Source(string Queue, bool IsAutoAck);

    /// <param name="Sequence">As the program counts.</param>
    private sealed record Publication(long Sequence, long[] Ids, bool IsOutput);

    private sealed class ChannelState
    {
        public bool HasConfirms { get; set; }

        public string? Transaction { get; set; }

        public long Forwarded { get; set; }

        public long Rejected { get; set; }

        /// <summary>By the broker's sequence numbers.</summary>
        public Unsettled<Publication> Unconfirmed { get; } = new();

        public Unsettled<long> Delivered { get; } = new();

        /// <summary>The basic.consume and basic.get requests that have no reply yet.</summary>
        public Queue<Source> Requested { get; } = [];

        public Dictionary<string, Source> Consumers { get; } = [];
    }
}
