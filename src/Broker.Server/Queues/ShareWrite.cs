using Broker.Model;
using Broker.Replication;
using Broker.Storage;

namespace Broker.Server.Queues;

/// <summary>
/// Appends a share-partition's changes to the partition's log. It collects them only in the step that appends, so all
/// acknowledgements that arrive until then share one entry. It can fail only when the leadership has ended.
/// </summary>
/// <param name="takeChanges">Runs on the group's loop. Null abandons the write.</param>
internal sealed class ShareWrite(Term term, Func<byte[]?> takeChanges) : Proposal
{
    private readonly TaskCompletionSource<bool> _committed = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private SharedBuffer? _buffer;

    /// <summary>True once this write and all earlier ones are committed; false if that is not known.</summary>
    public Task<bool> Committed => _committed.Task;

    public override int RequiredReplicas => 1;

    public override bool IsProgress => true;

    public override int Bytes => 0;

    /// <summary>Consumers can drain a queue on a full disk.</summary>
    public override bool TakesRoomOfRecords => false;

    public void Abandon() => _committed.TrySetResult(false);

    protected internal override ProposalStep Prepare(in AppendPoint point)
    {
        if (point.Term != term || takeChanges() is not { } changes)
        {
            Abandon();
            return ProposalStep.Done;
        }

        LogEntry entry = point.Seal(EntryKind.ShareState, changes);
        _buffer = entry.Buffer;
        return ProposalStep.Append(entry);
    }

    protected internal override void Completed(LogIndex index) => End(true);

    protected internal override void Failed(ProposalFailure failure) => End(false);

    private void End(bool isCommitted)
    {
        _buffer?.Release();
        _committed.TrySetResult(isCommitted);
    }
}
