using Broker.Model;
using Broker.Storage;

namespace Broker.Server.Queues.State;

/// <summary>
/// The stored form of a change to a ledger, in log entries and checkpoints: an operation byte, the group, the start
/// offset, the config index, the number of runs, and for each run its distance from the previous one, its length and
/// its state. Numbers are unsigned varints. A deletion ends after the group. With <see cref="HoldsFlag"/>, the number
/// of producers follows, and for each its id and its runs of holds.
/// </summary>
internal static class LedgerCodec
{
    private const byte UpdateCode = 1;
    private const byte ReplaceCode = 2;
    private const byte DeleteCode = 3;

    /// <summary>Set in the operation byte, so that a broker that does not support holds rejects the change.</summary>
    private const byte HoldsFlag = 0x10;

    public static byte[] Update(string group, ShareLedger ledger, RangeMap<RecordState> changes) =>
        Encode(UpdateCode, group, ledger, changes, []);

    /// <param name="holds">Only the new ones.</param>
    public static byte[] Update(
        string group, ShareLedger ledger, RangeMap<RecordState> changes, ProducerId producer, RangeMap<Hold> holds) =>
        Encode(UpdateCode, group, ledger, changes, [KeyValuePair.Create(producer, holds)]);

    /// <param name="ledger">Null deletes the group's state.</param>
    public static byte[] Replace(string group, ShareLedger? ledger) => ledger is null
        ? Encode(DeleteCode, group, null, null, [])
        : Encode(ReplaceCode, group, ledger, ledger.Runs, ledger.Holds);

    /// <returns>The change in <see cref="ShareLedger.Entries"/>.</returns>
    public static int Apply(byte[] change, IDictionary<string, ShareLedger> ledgers)
    {
        using var reader = new BinaryReader(new MemoryStream(change));
        byte code = reader.ReadByte();
        int operation = code & ~HoldsFlag;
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
        foreach (OffsetRun<RecordState> run in ReadRuns(reader, ReadState))
            ledger.Set(run.First, run.End, run.Value);
        for (int left = code == operation ? 0 : reader.Read7BitEncodedInt(); left > 0; left--)
        {
            var producer = new ProducerId(reader.Read7BitEncodedInt64());
            foreach (OffsetRun<Hold> run in ReadRuns(reader, ReadHold))
                ledger.AddHold(producer, run.First, run.End, run.Value);
        }

        ledger.Set(0, start, RecordState.Finished);
        return ledger.Entries - before;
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
        writer.Write(holds.Count == 0 ? operation : (byte)(operation | HoldsFlag));
        writer.Write(group);
        if (ledger is null || runs is null)
            return bytes.ToArray();

        writer.Write7BitEncodedInt64(ledger.Start);
        writer.Write7BitEncodedInt64(ledger.ConfigIndex);
        WriteRuns(writer, runs, WriteState);
        if (holds.Count > 0)
            writer.Write7BitEncodedInt(holds.Count);
        foreach ((ProducerId producer, RangeMap<Hold> held) in holds)
        {
            writer.Write7BitEncodedInt64(producer.Value);
            WriteRuns(writer, held, WriteHold);
        }

        return bytes.ToArray();
    }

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
