using Broker.Model;
using Broker.Replication;
using Broker.Server.Partitions.Remote;
using Broker.Storage;

namespace Broker.Tiering.Manifests;

/// <summary>Appends a manifest, unless the term or the latest manifest has changed since it was drafted.</summary>
internal sealed class ManifestProposal(RemoteLog log, RemoteManifest? basis, byte[] manifest, Term term) : Proposal
{
    private readonly TaskCompletionSource<bool> _result = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private SharedBuffer? _frame;

    /// <summary>True once it is committed and applied here. After false, it may still be committed.</summary>
    public Task<bool> Result => _result.Task;

    public override int RequiredReplicas => 1;

    public override int Bytes => EntryFrame.HeaderSize + manifest.Length;

    /// <summary>It lets a full disk evict segments, so it may use the reserve.</summary>
    public override bool TakesRoomOfRecords => false;

    protected internal override ProposalStep Prepare(in AppendPoint point)
    {
        if (point.Term != term || !ReferenceEquals(log.Latest, basis))
        {
            _result.SetResult(false);
            return ProposalStep.Done;
        }

        LogEntry entry = point.Seal(EntryKind.RemoteManifest, manifest);
        _frame = entry.Buffer;
        return ProposalStep.Append(entry);
    }

    protected internal override void Completed(LogIndex index) => End(true);

    protected internal override void Failed(ProposalFailure failure) => End(false);

    private void End(bool isCommitted)
    {
        _frame?.Release();
        _frame = null;
        _result.SetResult(isCommitted);
    }
}
