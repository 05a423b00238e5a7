using Broker.Storage;

namespace Broker.Replication;

/// <content>The steps that make an idle log compactable.</content>
internal sealed partial class GroupOwner
{
    public void CheckpointForCompaction() => _ = TakeCheckpoint();

    /// <summary>Appends a no-op. Each replica that writes it first rolls its active segment, if that is due.</summary>
    public void RollAgedSegments()
    {
        if (_stopped || _room.IsFull || !_core.IsLeaderReady || _core.BeginProposal() is null)
            return;

        Log.AppendOwn(EntryKind.NoOp, _core.CurrentTerm, default);
        _core.Appended(Log.Log.LastIndex);
    }
}
