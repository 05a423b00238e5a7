using Broker.Client.Connections;
using Broker.Model;
using Broker.Protocol;
using Broker.Protocol.Messages;
using Broker.Protocol.Records;

namespace Broker.Client.Consuming;

/// <summary>
/// One partition's part of a fetch response, decoded as it is read. Skips records before the fetch offset, transaction
/// markers, aborted transactions and an incomplete last batch.
/// </summary>
internal sealed class FetchedBatches : IDisposable
{
    private readonly RecordBatchReader _reader = new();
    private readonly Offset _from;
    private readonly Queue<FetchResponse.AbortedTransaction>? _aborted;
    private HashSet<ProducerId>? _abortedProducers;
    private ReadOnlyMemory<byte> _rest;
    private RecordBatchHeader _header;
    private bool _isOpen;

    public FetchedBatches(
        Offset from, ReadOnlyMemory<byte> batches, IReadOnlyList<FetchResponse.AbortedTransaction>? aborted = null)
    {
        (_from, _rest, NextOffset) = (from, batches, from);
        _aborted = aborted is { Count: > 0 } ? new(aborted.OrderBy(transaction => transaction.FirstOffset)) : null;
        while (TryTake(ref batches, out _, out RecordBatchHeader header))
            (NextOffset, LastEpoch) = (Offset.Max(NextOffset, header.NextOffset), header.LeaderEpoch);
    }

    /// <summary>The offset after the last complete batch.</summary>
    public Offset NextOffset { get; }

    /// <summary>The leader epoch of the last complete batch.</summary>
    public int LastEpoch { get; }

    /// <summary>The leader epoch of the record that was read last.</summary>
    public int Epoch => _header.LeaderEpoch;

    /// <summary>Owns the bytes; released on disposal.</summary>
    public ResponseBuffer? Buffer { get; set; }

    /// <exception cref="ProtocolException">A batch is corrupt.</exception>
    public bool TryRead(out FetchedRecord record)
    {
        record = default;
        while (_isOpen || OpenNext())
        {
            _isOpen = _reader.TryRead(out record.View);
            record.Offset = _header.BaseOffset + record.View.OffsetDelta;
            if (_isOpen && record.Offset >= _from)
            {
                record.Timestamp = _header.Attributes.IsLogAppendTime
                    ? _header.MaxTimestamp
                    : _header.BaseTimestamp + record.View.TimestampDelta;
                return true;
            }
        }

        return false;
    }

    public void Dispose()
    {
        _reader.Dispose();
        Buffer?.Release();
        Buffer = null;
    }

    private static bool TryTake(
        ref ReadOnlyMemory<byte> bytes, out ReadOnlyMemory<byte> batch, out RecordBatchHeader header)
    {
        batch = default;
        header = bytes.Length < RecordBatchLayout.HeaderSize ? default : RecordBatchHeader.Read(bytes.Span);
        if (header.SizeInBytes < RecordBatchLayout.HeaderSize || header.SizeInBytes > bytes.Length)
            return false;
        batch = bytes[..(int)header.SizeInBytes];
        bytes = bytes[batch.Length..];
        return true;
    }

    private bool OpenNext()
    {
        while (TryTake(ref _rest, out ReadOnlyMemory<byte> batch, out _header))
        {
            if (Crc32C.Compute(batch.Span[RecordBatchLayout.Attributes..]) != _header.Crc)
                throw new ProtocolException($"the batch at offset {_header.BaseOffset} has a wrong checksum");
            if (_header.RecordCount != 0 && !IsAborted(batch) && !_header.Attributes.IsControl)
            {
                _reader.Open(batch);
                return true;
            }
        }

        return false;
    }

    /// <summary>An aborted transaction lasts from its first offset to its producer's next abort marker.</summary>
    private bool IsAborted(ReadOnlyMemory<byte> batch)
    {
        if (_aborted is null || !_header.Attributes.IsTransactional)
            return false;
        _abortedProducers ??= [];
        while (_aborted.TryPeek(out var next) && next.FirstOffset <= _header.LastOffset.Value)
            _abortedProducers.Add(_aborted.Dequeue().ProducerId);
        if (_header.Attributes.IsControl && TransactionMarker.Read(batch) is { IsCommit: false })
            _abortedProducers.Remove(_header.ProducerId);
        return _abortedProducers.Contains(_header.ProducerId);
    }
}
