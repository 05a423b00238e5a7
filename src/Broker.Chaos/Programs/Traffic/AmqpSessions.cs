using System.Buffers.Binary;
using System.Text;
using Broker.Amqp.Wire;
using Broker.Chaos.Programs.Traces;

namespace Broker.Chaos.Programs.Traffic;

/// <summary>
/// Finds the transfers and dispositions of an AMQP 1.0 connection. The last frame of a delivery stands for all of it.
/// </summary>
internal sealed class AmqpSessions(int instance, RecordTrail trail) : IAmqpVersion
{
    /// <summary>Faults also act on a larger message, but its id is not read.</summary>
    private const int MaxPayloadBytes = 4 << 20;

    // Each side numbers its channels.
    private readonly Dictionary<long, SessionState> _ofProgram = [];
    private readonly Dictionary<long, SessionState> _ofBroker = [];
    private readonly OpenTransactions _transactions = new();

    public ClientLibrary Library => ClientLibrary.Amqp10;

    public long SizeOf(ReadOnlySpan<byte> header) => BinaryPrimitives.ReadUInt32BigEndian(header);

    public AmqpMessage? FromProgram(byte[] frame)
    {
        Encoded command = AmqpFrames.PerformativeOf(frame, out ReadOnlySpan<byte> payload);
        (AmqpType type, ushort channel) = (AmqpFrames.TypeOf(command), AmqpFrames.ChannelOf(frame));
        if (type == AmqpType.Begin)
            _ofProgram[channel] = new();
        if (type == AmqpType.Attach && command.Described[2].Boolean == true)
            return new(frame, new(instance, "attach", Moment.Read));
        if (!_ofProgram.TryGetValue(channel, out SessionState? session))
            return new(frame);
        if (type == AmqpType.Attach && command.Described[6] is { IsDescribed: true } target)
            session.Addresses[command.Described[1].Integer ?? 0] = Encoding.UTF8.GetString(AddressOf(target));
        if (type == AmqpType.Transfer && Assemble(session.FromProgram, command.Described, payload) is { } transfer)
            return Send(session, transfer, frame);
        return new(frame, DispositionOf(command) is { } disposition ? Settle(session, disposition) : null);
    }

    public AmqpMessage? FromBroker(byte[] frame)
    {
        Encoded command = AmqpFrames.PerformativeOf(frame, out ReadOnlySpan<byte> payload);
        (AmqpType type, ushort channel) = (AmqpFrames.TypeOf(command), AmqpFrames.ChannelOf(frame));
        if (type == AmqpType.Begin && _ofProgram.TryGetValue(command.Described[0].Integer ?? -1, out var begun))
            (_ofBroker[channel], begun.BrokerChannel) = (begun, channel);
        if (!_ofBroker.TryGetValue(channel, out SessionState? session))
            return new(frame);
        if (type == AmqpType.Transfer && Assemble(session.FromBroker, command.Described, payload) is { } transfer)
            return new(frame, Deliver(session, transfer));
        return new(frame, DispositionOf(command) is { } disposition ? Confirm(session, disposition) : null);
    }

    /// <returns>The delivery, if this frame completes it.</returns>
    private static Transfer? Assemble(Dictionary<long, Transfer> partial, Encoded fields, ReadOnlySpan<byte> payload)
    {
        (long handle, long id) = (fields[0].Integer ?? 0, fields[1].Integer ?? 0);
        (bool hasMore, bool isAborted) = (fields[5].Boolean == true, fields[9].Boolean == true);
        Transfer transfer = partial.Remove(handle, out Transfer? begun) ? begun : new(handle, id);
        transfer.IsSettled |= fields[4].Boolean == true;
        transfer.Transaction ??= TransactionOf(fields[7]);
        transfer.Payload = transfer.Payload?.Count > MaxPayloadBytes ? null : transfer.Payload;
        transfer.Payload?.AddRange(payload);
        if (hasMore && !isAborted)
            partial[handle] = transfer;
        return hasMore || isAborted ? null : transfer;
    }

    private static ReadOnlySpan<byte> AddressOf(Encoded target) =>
        target.Described[0] is { IsText: true } address ? address.Content : [];

    private static string? TransactionOf(Encoded state) => AmqpFrames.TypeOf(state) == AmqpType.TransactionalState
        ? Convert.ToHexString(state.Described[0].Content)
        : null;

    /// <summary>Null unless the command is a receiver's disposition with an outcome.</summary>
    private static Disposition? DispositionOf(Encoded command)
    {
        if (AmqpFrames.TypeOf(command) != AmqpType.Disposition || command.Described[0].Boolean != true)
            return null;
        Encoded fields = command.Described, state = fields[4];
        (long first, string? transaction) = (fields[1].Integer ?? 0, TransactionOf(state));
        AmqpType outcome = AmqpFrames.TypeOf(transaction is null ? state : state.Described[1]);
        return outcome >= AmqpType.Accepted ? new(first, fields[2].Integer ?? first, outcome, transaction) : null;
    }

    private AmqpMessage Send(SessionState session, Transfer transfer, byte[] frame)
    {
        byte[] message = [.. transfer.Payload ?? []];
        Encoded body = AmqpFrames.SectionOf(message, AmqpType.AmqpValue);
        if (AmqpFrames.TypeOf(body) == AmqpType.Declare)
            return new(frame);
        if (AmqpFrames.TypeOf(body) == AmqpType.Discharge)
        {
            string ending = Convert.ToHexString(body.Described[0].Content);
            bool rollsBack = body.Described[1].Boolean == true;
            if (rollsBack)
                return new(frame, _transactions.End(ending, isCommitted: false, new(instance)));
            session.Discharges.Add(transfer.Id, ending);
            return new(frame, new(instance, "discharge", Moment.TransactionCommit));
        }

        long[] ids = trail.FindOutputId(AmqpFrames.RecordOf(message)) is { } id ? [id] : [];
        Exchange write = new(instance, "transfer", Moment.Output);
        if (session.Addresses.GetValueOrDefault(transfer.Handle) is { Length: > 0 } address)
            write.Targets.Add(address);
        if (transfer.Transaction is { } transaction)
        {
            _transactions.Add(transaction, RecordStep.WriteStored, ids);
            return new(frame, write.Mark(RecordStep.WriteSent, ids));
        }

        if (!transfer.IsSettled)
            session.Unconfirmed.Add(transfer.Id, ids);
        write.Mark(transfer.IsSettled ? RecordStep.WriteUnconfirmed : RecordStep.WriteSent, ids);
        return new(frame, write, () =>
        {
            session.Unconfirmed.Find(transfer.Id, transfer.Id, removes: true);
            return (
                AmqpFrames.Abort(AmqpFrames.ChannelOf(frame), transfer.Handle, transfer.Id),
                transfer.IsSettled ? [] : AmqpFrames.Rejection(session.BrokerChannel, transfer.Id));
        });
    }

    private Exchange Confirm(SessionState session, Disposition disposition)
    {
        (long first, long last, AmqpType outcome, _) = disposition;
        bool isStored = outcome == AmqpType.Accepted;
        if (session.Discharges.Find(first, last, removes: true) is [var transaction, ..])
        {
            Moment moment = isStored ? Moment.TransactionStored : Moment.None;
            return _transactions.End(transaction, isStored, new(instance, "discharge outcome", moment));
        }

        long[][] writes = session.Unconfirmed.Find(first, last, removes: true);
        return new Exchange(instance, "send outcome", isStored && writes is not [] ? Moment.OutputStored : Moment.None)
            .Mark(isStored ? RecordStep.WriteStored : RecordStep.WriteFailed, writes.SelectMany(ids => ids));
    }

    private Exchange Deliver(SessionState session, Transfer transfer)
    {
        long? id = trail.FindId(AmqpFrames.RecordOf([.. transfer.Payload ?? []]));
        if (id is { } known && !transfer.IsSettled)
            session.Delivered.Add(transfer.Id, known);
        Moment moment = transfer.IsSettled ? Moment.SettledDelivery : Moment.Delivery;
        return new Exchange(instance, "delivery", moment) { Records = 1 }
            .Mark(transfer.IsSettled ? RecordStep.DeliveredSettled : RecordStep.Delivered, id);
    }

    private Exchange Settle(SessionState session, Disposition disposition)
    {
        (long first, long last, AmqpType outcome, string? transaction) = disposition;
        long[] ids = session.Delivered.Find(first, last, removes: true);
        if (outcome != AmqpType.Accepted)
        {
            return new Exchange(instance)
                .Mark(outcome == AmqpType.Rejected ? RecordStep.Discarded : RecordStep.Released, ids);
        }

        if (transaction is null)
            return new Exchange(instance, "disposition", Moment.Acknowledgement).Mark(RecordStep.Acknowledged, ids);
        _transactions.Add(transaction, RecordStep.Committed, ids);
        return new Exchange(instance, "disposition", Moment.TransactionOffsets).Mark(RecordStep.CommitSent, ids);
    }

    private sealed record Disposition(long First, long Last, AmqpType Outcome, string? Transaction);

    private sealed record Transfer(long Handle, long Id)
    {
        public bool IsSettled { get; set; }

        public string? Transaction { get; set; }

        public List<byte>? Payload { get; set; } = [];
    }

    private sealed class SessionState
    {
        public ushort BrokerChannel { get; set; }

        /// <summary>The target of each of the program's sending links.</summary>
        public Dictionary<long, string> Addresses { get; } = [];

        /// <summary>The incomplete delivery of each link.</summary>
        public Dictionary<long, Transfer> FromProgram { get; } = [];

        public Dictionary<long, Transfer> FromBroker { get; } = [];

        public Unsettled<long[]> Unconfirmed { get; } = new();

        public Unsettled<string> Discharges { get; } = new();

        public Unsettled<long> Delivered { get; } = new();
    }
}
