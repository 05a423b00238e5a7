using Broker.Model;
using Broker.Storage;

namespace Broker.Server.Queues.State;

/// <summary>
/// The stored form of a change to a ledger, in log entries and checkpoints: an operation byte, the group, the start
/// offset, the config index, the number of runs, and for each run its distance from the previous one, its length and
/// its state. Numbers are unsigned varints. A deletion ends after the group. With <see cref="HoldsFlag"/>, the number
/// of producers follows, and for each its id and its runs of holds. With <see cref="ExtensionFlag"/>, the rest is:
/// a byte of flags, the sole consumer if they name one, all sent runs, the errors of the changed records, and an
/// optional lock transfer. A replacement with <see cref="DenseFlag"/> has no finished runs, but an
/// <see cref="OffsetSet"/> of them after the config index.
/// </summary>
internal static class LedgerCodec
{
    private const byte UpdateCode = 1;
    private const byte ReplaceCode = 2;
    private const byte DeleteCode = 3;

    /// <summary>Set in the operation byte, so that a broker that does not support holds rejects the change.</summary>
    private const byte HoldsFlag = 0x10;

    /// <summary>From feature level 10.</summary>
    private const byte ExtensionFlag = 0x20;

    /// <summary>From feature level 11.</summary>
    private const byte DenseFlag = 0x40;

    private const byte ProvisionalBit = 1;
    private const byte TakesDeadLettersBit = 2;

    // From feature level 11.
    private const byte SoleBit = 0x20;
    private const byte ExclusiveBit = 0x40;
    private const byte AwaitedBit = 0x80;

    public static byte[] Update(string group, ShareLedger ledger, RangeMap<RecordState> changes) =>
        Encode(UpdateCode, group, ledger, changes, []);

    /// <param name="holds">Only the new ones.</param>
    public static byte[] Update(
        string group, ShareLedger ledger, RangeMap<RecordState> changes, ProducerId producer, RangeMap<Hold> holds) =>
        Encode(UpdateCode, group, ledger, changes, [KeyValuePair.Create(producer, holds)]);

    /// <param name="ledger">Null deletes the group's state.</param>
    public static byte[] Replace(string group, ShareLedger? ledger) => ledger is null
        ? Encode(DeleteCode, group, null, null, [])
        : Encode(ReplaceCode, group, ledger, ledger.IsDense ? ledger.Runs : AllRuns(ledger), ledger.Holds);

    /// <returns>The change in <see cref="ShareLedger.Entries"/>.</returns>
    public static int Apply(byte[] change, IDictionary<string, ShareLedger> ledgers)
    {
        using var reader = new BinaryReader(new MemoryStream(change));
        byte code = reader.ReadByte();
        int operation = code & ~(HoldsFlag | ExtensionFlag | DenseFlag);
        if (operation is < UpdateCode or > DeleteCode)
            throw new StorageException($"Share state operation {code} is unsupported: upgrade this broker.");

        string group = reader.ReadString();
        int before = ledgers.TryGetValue(group, out ShareLedger? ledger) ? ledger.Entries : 0;
        if (operation == DeleteCode)
        {
            ledgers.Remove(group);
            return -before;
        }

        // An update finds no ledger only on a replica that lost its checkpoint.
        long start = reader.Read7BitEncodedInt64();
        if (operation == ReplaceCode || ledger is null)
            ledgers[group] = ledger = new ShareLedger(start);
        ledger.ConfigIndex = reader.Read7BitEncodedInt64();
        (ledger.IsDense, ledger.SoleConsumer) = ((code & DenseFlag) != 0, null);
        if (ledger.IsDense && operation == ReplaceCode)
            ledger.Restore(OffsetSet.Read(reader));
        foreach (OffsetRun<RecordState> run in ReadRuns(reader, ReadState))
            ledger.Set(run.First, run.End, run.Value);
        for (int left = (code & HoldsFlag) == 0 ? 0 : reader.Read7BitEncodedInt(); left > 0; left--)
        {
            var producer = new ProducerId(reader.Read7BitEncodedInt64());
            foreach (OffsetRun<Hold> run in ReadRuns(reader, ReadHold))
                ledger.AddHold(producer, run.First, run.End, run.Value);
        }

        (ledger.IsProvisional, ledger.TakesDeadLetters, ledger.Sent, ledger.Transfer) = (false, false, new(), null);
        if ((code & ExtensionFlag) != 0)
            ReadExtension(reader, ledger);
        ledger.Set(0, start, RecordState.Finished);
        return ledger.Entries - before;
    }

    private static RangeMap<RecordState> AllRuns(ShareLedger ledger)
    {
        RangeMap<RecordState> all = ledger.Runs.Clone();
        foreach (OffsetRun<bool> run in ledger.FinishedOffsets.Within(0, long.MaxValue))
            all.Set(run.First, run.End, RecordState.Finished);
        return all;
    }

    private static byte[] Encode(
        byte operation,
        string group,
        ShareLedger? ledger,
        RangeMap<RecordState>? runs,
        IReadOnlyCollection<KeyValuePair<ProducerId, RangeMap<Hold>>> holds)
    {
        var bytes = new MemoryStream();
        using var writer = new BinaryWriter(bytes);
        bool isExtended = ledger is not (null
            or { IsProvisional: false, TakesDeadLetters: false, Sent.Count: 0, Errors.Count: 0, SoleConsumer: null });
        writer.Write((byte)(operation | (holds.Count > 0 ? HoldsFlag : 0) | (isExtended ? ExtensionFlag : 0)
            | (ledger is { IsDense: true } ? DenseFlag : 0)));
        writer.Write(group);
        if (ledger is null || runs is null)
            return bytes.ToArray();

        writer.Write7BitEncodedInt64(ledger.Start);
        writer.Write7BitEncodedInt64(ledger.ConfigIndex);
        if (ledger.IsDense && operation == ReplaceCode)
            ledger.FinishedOffsets.Write(writer);
        WriteRuns(writer, runs, WriteState);
        if (holds.Count > 0)
            writer.Write7BitEncodedInt(holds.Count);
        RangeMap<WorkerError> errors = new();
        CopyErrors(ledger, runs, errors);
        foreach ((ProducerId producer, RangeMap<Hold> held) in holds)
        {
            writer.Write7BitEncodedInt64(producer.Value);
            WriteRuns(writer, held, WriteHold);
            CopyErrors(ledger, held, errors);
        }

        if (isExtended)
            WriteExtension(writer, ledger, errors);
        return bytes.ToArray();
    }

    private static void CopyErrors<T>(ShareLedger ledger, RangeMap<T> changed, RangeMap<WorkerError> into)
        where T : struct, IEquatable<T>
    {
        if (ledger.Errors.Count == 0)
            return;
        foreach (OffsetRun<T> run in changed)
        {
            foreach (OffsetRun<WorkerError> error in ledger.Errors.Within(run.First, run.End))
                into.Set(error.First, error.End, error.Value);
        }
    }

    private static void WriteExtension(BinaryWriter writer, ShareLedger ledger, RangeMap<WorkerError> errors)
    {
        SoleConsumer? sole = ledger.SoleConsumer;
        writer.Write((byte)((ledger.IsProvisional ? ProvisionalBit : 0)
            | (ledger.TakesDeadLetters ? TakesDeadLettersBit : 0) | (sole is null ? 0 : SoleBit)
            | (sole is { IsExclusive: true } ? ExclusiveBit : 0) | (sole is { IsAwaited: true } ? AwaitedBit : 0)));
        if (sole is not null)
            writer.Write(sole.Member);
        WriteRuns(writer, ledger.Sent, static (_, _) => { });
        WriteRuns(writer, errors, static (to, error) => to.Write(error.Text));
        writer.Write(ledger.Transfer is not null);
        if (ledger.Transfer is not { } transfer)
            return;
        WriteRuns(writer, transfer.Locks, WriteLock);
        WriteRuns(writer, transfer.Repeats, static (_, _) => { });
    }

    private static void ReadExtension(BinaryReader reader, ShareLedger ledger)
    {
        byte flags = reader.ReadByte();
        ledger.IsProvisional = (flags & ProvisionalBit) != 0;
        ledger.TakesDeadLetters = (flags & TakesDeadLettersBit) != 0;
        if ((flags & SoleBit) != 0)
            ledger.SoleConsumer = new(reader.ReadString(), (flags & ExclusiveBit) != 0, (flags & AwaitedBit) != 0);
        ReadInto(ledger.Sent, reader, static _ => true);
        ReadInto(ledger.Errors, reader, static from => new WorkerError(from.ReadString()));
        if (!reader.ReadBoolean())
            return;
        ledger.Transfer = new LockTransfer(new(), new());
        ReadInto(ledger.Transfer.Locks, reader, ReadLock);
        ReadInto(ledger.Transfer.Repeats, reader, static _ => true);
    }

    private static void ReadInto<T>(RangeMap<T> map, BinaryReader reader, Func<BinaryReader, T> read)
        where T : struct, IEquatable<T>
    {
        foreach (OffsetRun<T> run in ReadRuns(reader, read))
            map.Set(run.First, run.End, run.Value);
    }

    private static void WriteLock(BinaryWriter writer, RecordLock held)
    {
        writer.Write(held.Member);
        writer.Write7BitEncodedInt(held.Deliveries);
        writer.Write7BitEncodedInt64(held.Expiry);
        writer.Write((byte)held.Kind);
    }

    private static RecordLock ReadLock(BinaryReader reader) => new(
        reader.ReadString(), reader.Read7BitEncodedInt(), reader.Read7BitEncodedInt64(), (LockKind)reader.ReadByte());

    private static void WriteRuns<T>(BinaryWriter writer, RangeMap<T> runs, Action<BinaryWriter, T> write)
        where T : struct, IEquatable<T>
    {
        writer.Write7BitEncodedInt(runs.Count);
        long end = 0;
        foreach (OffsetRun<T> run in runs)
        {
            writer.Write7BitEncodedInt64(run.First - end);
            writer.Write7BitEncodedInt64(run.Length);
            write(writer, run.Value);
            end = run.End;
        }
    }

    private static IEnumerable<OffsetRun<T>> ReadRuns<T>(BinaryReader reader, Func<BinaryReader, T> read)
    {
        long end = 0;
        for (int left = reader.Read7BitEncodedInt(); left > 0; left--)
        {
            long first = end + reader.Read7BitEncodedInt64();
            end = first + reader.Read7BitEncodedInt64();
            yield return new OffsetRun<T>(first, end, read(reader));
        }
    }

    private static void WriteState(BinaryWriter writer, RecordState state) => writer.Write7BitEncodedInt64(state.Bits);

    private static RecordState ReadState(BinaryReader reader) => new(reader.Read7BitEncodedInt64());

    private static void WriteHold(BinaryWriter writer, Hold hold)
    {
        WriteState(writer, hold.OnCommit);
        WriteState(writer, hold.OnAbort);
        writer.Write(hold.Discards);
    }

    private static Hold ReadHold(BinaryReader reader) =>
        new(ReadState(reader), ReadState(reader), reader.ReadBoolean());
}
