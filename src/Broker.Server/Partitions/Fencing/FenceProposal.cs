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
        _frame = SharedBuffer.Rent(Bytes);
        BinaryPrimitives.WriteInt64LittleEndian(_frame.Span[EntryFrame.HeaderSize..], deletion);
        var header = new EntryHeader
        {
            Index = point.Index,
            Term = point.Term,
            Kind = EntryKind.WriteFence,
            Offset = point.NextOffset,
            MaxTimestamp = -1,
            Mark = point.Mark,
        };
        return ProposalStep.Append(EntryFrame.Seal(_frame, 0, sizeof(long), header));
    }

    protected internal override void Completed(LogIndex index) => End(true);

    protected internal override void Failed(ProposalFailure failure) => End(false);

    private void End(bool isCommitted)
    {
        _frame?.Release();
        _committed.SetResult(isCommitted);
    }
}
