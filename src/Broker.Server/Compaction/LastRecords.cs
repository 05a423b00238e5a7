using System.Security.Cryptography;
using Broker.Model;
using Broker.Protocol;
using Broker.Protocol.Records;
using Broker.Storage;
using Broker.Storage.Inspection;

namespace Broker.Server.Compaction;

/// <summary>
/// The last record of every key as a read_committed consumer sees it, for comparing replicas. A deleted key equals an
/// absent one, because one replica may still have a tombstone that another has removed.
/// </summary>
internal sealed class LastRecords : IKeyedView
{
    private readonly SortedDictionary<UInt128, Seen> _last = [];
    private readonly Dictionary<ProducerId, List<(UInt128 Key, Seen Record)>> _open = [];
    private readonly RecordBatchReader _reader = new();

    /// <param name="Value">A hash; zero marks a deleted key.</param>
    private readonly record struct Seen(long Offset, UInt128 Value);

    public void Take(in LogEntry entry)
    {
        RecordBatchHeader header = RecordBatchHeader.Read(entry.Payload.Span);
        if (header.Attributes.IsControl)
        {
            if (TransactionMarker.Read(entry.Payload) is { } marker)
                End(header.ProducerId, marker.IsCommit);
            return;
        }

        List<(UInt128, Seen)>? into = null;
        if (header.Attributes.IsTransactional && !_open.TryGetValue(header.ProducerId, out into))
            _open.Add(header.ProducerId, into = []);
        try
        {
            _reader.Open(entry.Payload);
            while (_reader.TryRead(out RecordView record))
            {
                if (!record.HasKey)
                    continue;
                var seen = new Seen(
                    entry.Offset.Value + record.OffsetDelta, record.HasValue ? HashOf(record.Value) : UInt128.Zero);
                if (into is null)
                    Put(HashOf(record.Key), seen);
                else
                    into.Add((HashOf(record.Key), seen));
            }
        }
        catch (ProtocolException)
        {
            // No client can read it, and compaction leaves it as it is.
        }
    }

    public string? DifferenceFrom(IKeyedView other)
    {
        var others = (LastRecords)other;
        foreach (UInt128 key in _last.Keys.Concat(others._last.Keys))
        {
            Seen? here = Find(key), there = others.Find(key);
            if (here != there)
                return $"a key's latest record is at offset {Text(here)} on one replica and {Text(there)} on the other";
        }

        return null;

        static string Text(Seen? seen) => seen is { } found ? $"{found.Offset} (value {found.Value:x8})" : "none";
    }

    private static UInt128 HashOf(ReadOnlySpan<byte> bytes)
    {
        Span<byte> hash = stackalloc byte[SHA256.HashSizeInBytes];
        SHA256.HashData(bytes, hash);
        return System.Buffers.Binary.BinaryPrimitives.ReadUInt128LittleEndian(hash);
    }

    private Seen? Find(UInt128 key) =>
        _last.TryGetValue(key, out Seen seen) && seen.Value != UInt128.Zero ? seen : null;

    private void End(ProducerId producer, bool isCommit)
    {
        if (!_open.Remove(producer, out List<(UInt128 Key, Seen Record)>? records) || !isCommit)
            return;
        foreach ((UInt128 key, Seen record) in records)
            Put(key, record);
    }

    private void Put(UInt128 key, Seen seen)
    {
        if (!_last.TryGetValue(key, out Seen known) || known.Offset < seen.Offset)
            _last[key] = seen;
    }
}
