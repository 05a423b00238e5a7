using Broker.Metadata;
using Broker.Model;
using Broker.Replication;
using Broker.Server.Coordination;
using Broker.Server.Groups.Log;
using Broker.Server.Groups.State;
using Broker.Server.Partitions.Fencing;
using Broker.Server.Partitions.Producers;
using Broker.Server.Partitions.Remote;
using Broker.Server.Partitions.Transactions;
using Broker.Storage;
using Broker.Tiering.Backups;

namespace Broker.Tiering.Restoring;

/// <summary>The parts of a partition's checkpoint that a restore interprets.</summary>
/// <param name="Aborted">In the order of their markers. Those that end below <paramref name="OmittedBelow"/> may be
/// missing.</param>
/// <param name="Open">The open transactions, as aborted ones without an end.</param>
/// <param name="Enclosing">The values of the queue or coordinator around the partition.</param>
internal sealed record StoredState(
    List<AbortedTransaction> Aborted, Offset OmittedBelow, AbortedTransaction[] Open, List<byte[]> Enclosing)
{
    /// <param name="snapshot">Null if it is lost. All aborted transactions are then omitted.</param>
    public static StoredState Of(PartitionBackup backup, PartitionSnapshot? snapshot) =>
        snapshot is null ? new([], backup.EndOffset, [], []) : Read(backup.Id, snapshot.Base.Checkpoint);

    public static StoredState Read(PartitionId id, LogCheckpoint checkpoint)
    {
        List<byte[]> enclosing = [];
        ReadOnlySpan<byte> state = CheckpointHead.StateOf(checkpoint.State.Span), rest = state[1..];
        return Parse(state) ?? Parse(CoordinatorCheckpoint.Read(ref rest, (_, value) => enclosing.Add(value)))
            ?? throw new BackupException($"The snapshot of {id} has an unsupported format: upgrade.");

        StoredState? Parse(ReadOnlySpan<byte> bytes)
        {
            bytes = new WriteFence(id.Topic, () => ClusterImage.Empty).Restore(new RemoteLog().Restore(bytes));
            bytes = ProducerCheckpoint.ReadOmittedBelow(bytes, out Offset omitted);
            if (!ProducerCheckpoint.TryDecode(bytes, out var producers, out _, out List<AbortedTransaction> aborted))
                return null;

            IEnumerable<AbortedTransaction> open = producers.Where(each => each.Value.IsOpen)
                .Select(each => new AbortedTransaction(each.Key, each.Value.OpenSince, new(long.MaxValue), default));
            return new StoredState(aborted, omitted, [.. open], enclosing);
        }
    }

    /// <summary>The committed offsets in the checkpoint of a group coordinator.</summary>
    public static IEnumerable<OffsetRecord> OffsetsIn(LogCheckpoint checkpoint)
    {
        var table = new GroupTable();
        GroupCheckpoint.Read(CheckpointHead.StateOf(checkpoint.State.Span), table);
        return table.Records().OfType<OffsetRecord>();
    }
}
