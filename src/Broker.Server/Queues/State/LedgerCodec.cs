using Broker.Storage;

namespace Broker.Server.Queues.State;

/// <summary>
/// The stored form of a change to a ledger, in log entries and checkpoints: an operation byte, the group, the start
/// offset, the config index, the number of runs, and for each run its distance from the previous one, its length and
/// its state. Numbers are unsigned varints. A deletion ends after the group.
/// </summary>
internal static class LedgerCodec
{
    private const byte UpdateCode = 1;
    private const byte ReplaceCode = 2;
    private const byte DeleteCode = 3;

    public static byte[] Update(string group, ShareLedger ledger, RangeMap<RecordState> changes) =>
        Encode(UpdateCode, group, ledger, changes);

    /// <param name="ledger">Null deletes the group's state.</param>
    public static byte[] Replace(string group, ShareLedger? ledger) =>
        Encode(ledger is null ? DeleteCode : ReplaceCode, group, ledger, ledger?.Runs);

    /// <returns>The change in the number of runs.</returns>
    public static int Apply(byte[] change, IDictionary<string, ShareLedger> ledgers)
    {
        using var reader = new BinaryReader(new MemoryStream(change));
        byte operation = reader.ReadByte();
        if (operation is < UpdateCode or > DeleteCode)
            throw new StorageException($"Share state operation {operation} is unsupported: upgrade this broker.");

        string group = reader.ReadString();
        int before = ledgers.TryGetValue(group, out ShareLedger? ledger) ? ledger.Runs.Count : 0;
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

        long end = 0;
        for (int left = reader.Read7BitEncodedInt(); left > 0; left--)
        {
            long first = end + reader.Read7BitEncodedInt64();
            end = first + reader.Read7BitEncodedInt64();
            ledger.Set(first, end, new RecordState(reader.Read7BitEncodedInt64()));
        }

        ledger.Set(0, start, RecordState.Finished);
        return ledger.Runs.Count - before;
    }

    private static byte[] Encode(byte operation, string group, ShareLedger? ledger, RangeMap<RecordState>? runs)
    {
        var bytes = new MemoryStream();
        using var writer = new BinaryWriter(bytes);
        writer.Write(operation);
        writer.Write(group);
        if (ledger is null || runs is null)
            return bytes.ToArray();

        writer.Write7BitEncodedInt64(ledger.Start);
        writer.Write7BitEncodedInt64(ledger.ConfigIndex);
        writer.Write7BitEncodedInt(runs.Count);
        long end = 0;
        foreach (OffsetRun<RecordState> run in runs)
        {
            writer.Write7BitEncodedInt64(run.First - end);
            writer.Write7BitEncodedInt64(run.Length);
            writer.Write7BitEncodedInt64(run.Value.Bits);
            end = run.End;
        }

        return bytes.ToArray();
    }
}
