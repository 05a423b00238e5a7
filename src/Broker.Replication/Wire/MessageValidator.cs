using Broker.Model;
using Broker.Raft;
using Broker.Storage;

namespace Broker.Replication;

/// <summary>Validates the entries of appends, and reports the invalid messages of peers. Any thread.</summary>
/// <param name="isValidPayload">See <see cref="ReplicaHostEnvironment.IsValidPayload"/>.</param>
internal sealed class MessageValidator(PeerMesh mesh, Func<LogEntry, bool> isValidPayload)
{
    /// <summary>Reads a frame. Returns false if its checksum or its content is invalid.</summary>
    public bool TryRead(SharedBuffer buffer, int start, int available, out LogEntry entry) =>
        EntryFrame.TryRead(buffer, start, available, out entry) == FrameStatus.Ok
        && (entry.Kind == EntryKind.Data ? entry.OffsetSpan > 0 : entry.OffsetSpan == 0)
        && entry.Kind switch
        {
            EntryKind.Hole => false,
            EntryKind.Configuration => ConfigurationCodec.TryDecode(entry.Payload.Span, out _),
            EntryKind.LogStart => entry.Payload.Length == LogStartPayload.Size,
            _ => isValidPayload(entry),
        };

    /// <summary>
    /// Checks the entries of a leader's probe. Each refused append leads to a probe, so a leader with a corrupt entry
    /// fails instead of sending it forever, and other appends need no second checksum.
    /// </summary>
    /// <exception cref="InvalidDataException">A follower would refuse an entry.</exception>
    public void CheckProbe(PartitionId group, LogSlices slices)
    {
        foreach (LogEntry entry in slices.Frames)
        {
            if (!TryRead(entry.Buffer, entry.Start, entry.Length, out _))
                throw new InvalidDataException($"The leader's own entry {entry.Index} of {group} is corrupt.");
        }
    }

    /// <summary>Logs an invalid message once, and returns the exception that closes its connection.</summary>
    public PeerConnectionException Report(PartitionId group, in RaftMessage message, string rule)
    {
        var failure = new PeerConnectionException(
            PeerConnectionError.Protocol, $"{message.Kind} of broker {message.From} for {group} breaks a rule: {rule}");
        if (mesh.Context.Refusals.IsNews(mesh.SessionWith(message.From)?.Process ?? default, failure.Message))
            mesh.Context.Log.InvalidMessage(group, message.From, failure);
        return failure;
    }
}
