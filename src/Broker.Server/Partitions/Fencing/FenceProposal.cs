using System.Buffers.Binary;
using Broker.Model;
using Broker.Replication;
using Broker.Storage;

namespace Broker.Server.Partitions.Fencing;

/// <summary>Appends a <see cref="WriteFence"/>.</summary>
/// <param name="deletion">The metadata index of the deletion.</param>
internal sealed class FenceProposal(long deletion) : Proposal
{
    private readonly TaskCompletionSource<bool> _committed = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private SharedBuffer? _frame;

    public override int RequiredReplicas => 1;

    public override int Bytes => EntryFrame.HeaderSize + sizeof(long);

    /// <summary>A queue can be deleted on a full disk.</summary>
    public override bool TakesRoomOfRecords => false;

    /// <summary>True once the fence is committed, and with it every record that the partition has accepted.</summary>
    public Task<bool> ProposeAsync(IPartitionReplica replica) =>
        replica.TryPropose(this) ? _committed.Task : Task.FromResult(false);

    protected internal override ProposalStep Prepare(in AppendPoint point)
    {
        Span<byte> payload = stackalloc byte[sizeof(long)];
        BinaryPrimitives.WriteInt64LittleEndian(payload, deletion);
        LogEntry entry = point.Seal(EntryKind.WriteFence, payload);
        _frame = entry.Buffer;
        return ProposalStep.Append(entry);
    }

    protected internal override void Completed(LogIndex index) => End(true);

    protected internal override void Failed(ProposalFailure failure) => End(false);

    private void End(bool isCommitted)
    {
        _frame?.Release();
        _committed.SetResult(isCommitted);
    }
}
