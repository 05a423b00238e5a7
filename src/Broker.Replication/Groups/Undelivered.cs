namespace Broker.Replication;

/// <summary>
/// Disposes of events that reach a stopped group, so that no caller hangs and their resources are released.
/// </summary>
internal static class Undelivered
{
    public static void GiveBack(in ReplicaEvent item, GroupOwner ended, PeerMemory memory)
    {
        if (item.Item is Proposal proposal)
        {
            ended.Replica.Quota.Give(proposal.Bytes);
            proposal.Failed(ProposalFailure.Stopping);
        }
        else if (item.Item is EntryBatch batch)
        {
            memory.Give(batch.Bytes);
            batch.Release();
        }
        else if (item.Item is Action<GroupOwner> command)
        {
            command(ended);
        }
        else if (item.Item is GroupRequest request)
        {
            request.Run(ended);
        }
    }
}
