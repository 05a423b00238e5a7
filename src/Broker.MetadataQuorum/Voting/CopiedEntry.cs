using System.Buffers;
using DotNext.IO;
using DotNext.Net.Cluster.Consensus.Raft;
using DotNext.Net.Cluster.Consensus.Raft.StateMachine;

namespace Broker.MetadataQuorum;

/// <summary>A log entry that stays valid after the log's read lock is released.</summary>
internal sealed class CopiedEntry(LogEntry entry) : IRaftLogEntry
{
    private readonly byte[] _payload = entry.TryGetPayload(out ReadOnlySequence<byte> payload) ? payload.ToArray() : [];

    public long Term { get; } = entry.Term;

    public int? CommandId { get; } = entry.CommandId;

    public bool IsConfiguration { get; } = entry.IsConfiguration;

    bool IDataTransferObject.IsReusable => true;

    long? IDataTransferObject.Length => _payload.Length;

    bool IDataTransferObject.TryGetMemory(out ReadOnlyMemory<byte> memory)
    {
        memory = _payload;
        return true;
    }

    ValueTask IDataTransferObject.WriteToAsync<TWriter>(TWriter writer, CancellationToken token) =>
        writer.Invoke(_payload, token);
}
